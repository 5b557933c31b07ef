import { edit, quick, type Bug } from '../bug.ts';

const kernel = 'core/safety/batch-approval.ts';

/** The kernel with one condition never met. */
const withoutCheck = (name: string, story: string, condition: string): Bug => ({
  name,
  story,
  edits: [edit(kernel, `if (${condition})`, 'if (false as boolean)')],
  catchers: [quick('list')],
});

/** One approval for a list of moves. */
export const batchBugs: readonly Bug[] = [
  withoutCheck(
    'list-moves-to-any-node',
    'A listed validator may move to another node than the approvers saw.',
    'move.to !== plan.candidate',
  ),
  withoutCheck(
    'list-moves-twice',
    'A listed move is not bound to its term, so it is made again after the validator has returned.',
    'move.term !== plan.term',
  ),
  withoutCheck(
    'list-outlives-the-configuration',
    'A listed move stays approved after the configuration has changed.',
    'move.config !== plan.config',
  ),
  withoutCheck(
    'drain-approves-a-failover',
    'The approval of a drain also covers a failover, which skips the checks of a planned move.',
    'getMoveKind(batch) !== plan.kind',
  ),
  withoutCheck(
    'cancelled-list-goes-on',
    'A list that has ended still covers its moves.',
    'hasEnded',
  ),
  withoutCheck(
    'approval-of-another-list',
    'An approval is not bound to its list, so it covers the moves of any other.',
    'record.batch?.hash !== hash',
  ),
  {
    name: 'list-covers-the-whole-machine',
    story: 'A validator that is not on the list is checked against the first move.',
    edits: [
      edit(
        kernel,
        'validator === plan.validator);',
        'validator === plan.validator) ?? batch.moves[0];',
      ),
      edit(
        kernel,
        'if (move.config !== plan.config)',
        'if (move.validator === plan.validator && move.config !== plan.config)',
      ),
    ],
    catchers: [quick('list')],
  },
  {
    name: 'requester-approves-their-list',
    story: "A list's approvals are counted without excluding its requester.",
    edits: [edit(kernel, 'policy, batch.requester,', "policy, 'nobody',")],
    catchers: [quick('list')],
  },
  {
    name: 'one-policy-approves-a-list',
    story: "The approvers of a list's first validator approve for all the others.",
    edits: [edit(kernel, 'of policies)', 'of batch.policies.slice(0, 1))')],
    catchers: [quick('list')],
  },
];
