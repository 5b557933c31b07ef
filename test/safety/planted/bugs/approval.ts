import { edit, full, quick, type Bug } from '../bug.ts';

/** Approvals and attestations. */
export const approvalBugs: readonly Bug[] = [
  {
    name: 'approval-of-another-plan',
    story:
      'An approval is not bound to the plan, so a second Assess can run a plan that was never shown.',
    edits: [
      edit(
        'core/safety/approval.ts',
        "if (record.planHash !== planHash) return reject('it was given to another plan');",
        '',
      ),
    ],
    catchers: [full('approval', 200_000)],
  },
  {
    name: 'approval-reusable',
    story: "An approval also counts for the validator's next failover.",
    edits: [
      edit(
        'core/safety/approval.ts',
        "if (record.planHash !== planHash) return reject('it was given to another plan');",
        '',
      ),
      edit(
        'core/safety/approval.ts',
        "if (record.validator !== plan.validator || record.execution !== plan.execution) {\n    return reject('it was given to another execution');\n  }",
        '',
      ),
    ],
    catchers: [full('approval', 200_000)],
  },
  {
    name: 'expired-approval-counts',
    story: "The record relies on the state machine's timeout, and accepts a late approval.",
    edits: [
      edit(
        'core/approvals/count-decision.ts',
        "if (decision.atMs >= record.expiresAtMs) {\n    return refuse('ApprovalExpired', 'the time to answer has passed');\n  }",
        '',
      ),
    ],
    catchers: [quick('approval')],
  },
  {
    name: 'requester-approves-in-another-role',
    story:
      'Approver and requester are compared by ARN, and the approver role gives the requester another one.',
    edits: [
      edit(
        'core/safety/approval.ts',
        'getPrincipalName(by) === getPrincipalName(requester)',
        'by === requester',
      ),
      edit(
        'core/safety/approval.ts',
        'getPrincipalName(by) !== getPrincipalName(requester)',
        'by !== requester',
      ),
    ],
    catchers: [quick('approval')],
  },
  {
    name: 'self-approval-without-the-parameter',
    story: 'A quorum of one lets the requester approve, whatever SingleOperator is.',
    edits: [
      edit('core/safety/approval.ts', 'singleOperator === true && quorum === 1', 'quorum === 1'),
    ],
    catchers: [quick('approval')],
  },
  {
    name: 'self-approval-lowers-a-quorum',
    story: 'With SingleOperator, the requester also counts towards a quorum of two.',
    edits: [
      edit(
        'core/safety/approval.ts',
        'singleOperator === true && quorum === 1',
        'singleOperator === true',
      ),
    ],
    catchers: [full('approval-alone-of-two', 30_000)],
  },
  {
    name: 'self-approval-outlives-the-parameter',
    story: 'TakeTerm trusts a stored self-approval, although SingleOperator has been switched off.',
    edits: [
      edit('core/safety/approval.ts', 'maySelfApprove(singleOperator,', 'maySelfApprove(true,'),
    ],
    catchers: [quick('approval-alone')],
  },
  {
    name: 'one-person-approves-as-two',
    story: 'The quorum counts ARNs, so one operator with two roles counts twice.',
    edits: [
      edit(
        'core/approvals/count-decision.ts',
        'record.decisions.some(({ by }) => getPrincipalName(by) === getPrincipalName(decision.by))',
        'record.decisions.some(({ by }) => by === decision.by)',
      ),
      edit(
        'core/safety/approval.ts',
        '.map(({ by }) => getPrincipalName(by));',
        '.map(({ by }) => by);',
      ),
    ],
    catchers: [full('approval-of-two', 30_000)],
  },
  {
    name: 'denial-is-outvoted',
    story: 'A denial does not end the request, so other approvers can outvote it.',
    edits: [
      edit(
        'core/approvals/count-decision.ts',
        "decision.answer === 'deny' ? 'denied' : byQuorum",
        'byQuorum',
      ),
    ],
    catchers: [quick('approval')],
  },
];
