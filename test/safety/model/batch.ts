import { countDecision } from '../../../core/approvals/count-decision.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { Batch } from '../../../core/failover/requests/batch.ts';
import type { ApprovalRecord, Decision } from '../../../core/safety/approval.ts';
import {
  checkBatchApproval,
  checkListed,
  type MoveToApprove,
} from '../../../core/safety/batch-approval.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { makeBatch, makeBatchApproval, proposeMove } from '../../support/batch.ts';
import { alex, amber, birch, cedar, makeConfig, sam } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { replaceAt } from './intern.ts';

/**
 * One approval for a list of moves. Three validators sign on amber. robin lists two of them, which
 * have different approvers, and sam lists one of the two again, to another node. Executions bring
 * TakeTerm any plan, any list and any record, while leases, configurations and the stack change.
 * A term may be taken only for a move that its approvers saw, once, and without the requester.
 */

export interface BatchScope {
  /** The quorum of the second validator. */
  readonly quorum: 1 | 2;
  /**
   * `unlisted`: TakeTerm checks the list's approval, but not that the plan is on the list.
   * `uncounted`: it accepts any approved record of the list.
   */
  readonly broken: 'unlisted' | 'uncounted' | null;
}

const robinAsApprover = 'arn:aws:sts::123456789012:assumed-role/approver/robin';
const alexAsSecurity = 'arn:aws:sts::123456789012:assumed-role/security/alex';
const kim = 'arn:aws:sts::123456789012:assumed-role/security/kim';
/** By ARN, for each validator, because the oracle must not depend on the code that it checks. */
const approverArns: readonly (readonly string[])[] = [
  [alex, sam, robinAsApprover],
  [kim, alexAsSecurity],
  [alex, sam, robinAsApprover],
];
const getSessionName = (arn: string): string => arn.split('/')[2] ?? '';

const changedConfig = 'd'.repeat(64);

/** Each move is atomic here. The fence model covers what happens within a term. */
interface Validator {
  readonly term: number;
  readonly holder: NodeId;
  readonly config: string;
}

interface World {
  readonly validators: readonly Validator[];
  /** The request of each list. */
  readonly records: readonly ApprovalRecord[];
  /** The state of the first list. */
  readonly force: 'in force' | 'ended' | 'expired';
  readonly singleOperator: boolean;
}

const createFixtures = ({ quorum }: BatchScope) => {
  const first = makeConfig();
  const second = makeConfig({
    id: 'hub-2',
    policy: { approvers: ['role/security', 'user/spare'], quorum },
  });
  const configs = [first, second, makeConfig({ id: 'hub-3' })];
  const batches = [
    makeBatch({ moves: [proposeMove(first), proposeMove(second)] }),
    makeBatch({ requester: sam, moves: [proposeMove(first, { to: cedar })] }),
  ];
  return { configs, batches, hashes: batches.map(hashJson) };
};
type Fixtures = ReturnType<typeof createFixtures>;

const decisionSteps = (world: World): Step<World>[] =>
  world.records.flatMap((record, index) => {
    const approvers = index === 0 ? [alex, robinAsApprover, kim, alexAsSecurity] : [alex, sam];
    const decisions: Decision[] = [
      ...approvers.map((by): Decision => ({ by, answer: 'approve', atMs: 0 })),
      { by: sam, answer: 'deny', atMs: 0 },
    ];
    return decisions.flatMap((decision) =>
      // After a rollback, Answer knows no lists, and counts to the record's one quorum.
      [false, true].flatMap((isOldRelease): Step<World>[] => {
        const { batch, ...withoutBatch } = record;
        const seen = isOldRelease ? withoutBatch : record;
        const counted = countDecision(seen, decision, world.singleOperator);
        if (counted.outcome === 'refused') return [];
        const stored = { ...counted.record, batch };
        return [
          {
            describe: () =>
              `${decision.by} answers ${decision.answer} to list ${index + 1}${isOldRelease ? ' at an old endpoint' : ''}: ${stored.state}.`,
            to: { ...world, records: replaceAt(world.records, index, stored) },
          },
        ];
      }),
    );
  });

/** The move that the list was made for, and that move with one thing changed. */
const listPlans = (id: string, current: Validator, batch: Batch): MoveToApprove[] => {
  const plan: MoveToApprove = {
    validator: id,
    kind: 'switchover',
    cause: { by: batch.requester },
    term: current.term,
    phase: 'HELD',
    holder: current.holder,
    candidate: birch,
    config: current.config,
  };
  return [
    plan,
    { ...plan, candidate: cedar },
    { ...plan, kind: 'failover' },
    { ...plan, cause: { by: kim } },
    { ...plan, lower: {} },
  ];
};

/** An independent oracle: it does not use the functions under test. */
const checkTakenTerm = (
  world: World,
  { configs, batches }: Fixtures,
  taken: { readonly plan: MoveToApprove; readonly record: number },
): string | null => {
  const { plan } = taken;
  const shown = batches[taken.record] as Batch;
  const { decisions } = world.records[taken.record] as ApprovalRecord;
  const wanted = [plan.validator, plan.holder, plan.candidate, plan.term, plan.config].join();
  const isShown = shown.moves.some(
    ({ validator, from, to, term, config }) =>
      [validator, from, to, term, config].join() === wanted,
  );
  if (!isShown || plan.kind !== 'switchover' || plan.lower || plan.cause.by !== shown.requester) {
    return 'An approval for one list moved something else.';
  }
  if (taken.record === 0 && world.force !== 'in force') {
    return `A move began although its list had ${world.force}.`;
  }
  if (decisions.some(({ answer }) => answer === 'deny')) return 'A denied list moved a validator.';
  for (const { validator } of shown.moves) {
    const index = configs.findIndex(({ id }) => id === validator);
    const quorum = configs[index]?.policy.quorum ?? Infinity;
    const names = new Set(
      decisions
        .filter(({ by }) => approverArns[index]?.includes(by))
        .map(({ by }) => getSessionName(by)),
    );
    if (names.size < quorum) return `The list moved without the approvers of ${validator}.`;
    if (!world.singleOperator || quorum > 1) names.delete(getSessionName(shown.requester));
    if (names.size < quorum) return 'The requester approved their own list.';
  }
  return null;
};

const takeSteps = (world: World, fixtures: Fixtures, { broken }: BatchScope): Step<World>[] => {
  const steps: Step<World>[] = [];
  for (const [list, batch] of fixtures.batches.entries()) {
    const force = list === 0 ? world.force : 'in force';
    const nowMs = force === 'expired' ? batch.expiresAtMs : 0;
    const hash = fixtures.hashes[list] ?? '';
    for (const [recordIndex, record] of world.records.entries()) {
      const stored = { batch, hash, hasEnded: force === 'ended', record };
      for (const [index, { id, policy }] of fixtures.configs.entries()) {
        const current = world.validators[index] as Validator;
        const isApproved =
          broken === 'uncounted'
            ? record.state === 'approved' && list === recordIndex
            : checkBatchApproval(stored, { policy, singleOperator: world.singleOperator }).ok;
        if (!isApproved) continue;
        for (const plan of listPlans(id, current, batch)) {
          if (broken !== 'unlisted' && !checkListed(stored, plan, nowMs).ok) continue;
          const moved = { ...current, term: plan.term + 1, holder: plan.candidate as NodeId };
          steps.push({
            describe: () =>
              `With list ${list + 1} and the record of list ${recordIndex + 1}, TakeTerm accepts ${JSON.stringify(plan)}.`,
            to: { ...world, validators: replaceAt(world.validators, index, moved) },
            wrong: checkTakenTerm(world, fixtures, { plan, record: recordIndex }),
          });
        }
      }
    }
  }
  return steps;
};

/** What happens to the first validator and the first list outside of the approval. */
const changeSteps = (world: World): Step<World>[] => {
  const current = world.validators[0] as Validator;
  const change = (description: string, fields: Partial<Validator>): Step<World> => ({
    describe: () => description,
    to: { ...world, validators: replaceAt(world.validators, 0, { ...current, ...fields }) },
  });
  return [
    ...(current.term < 3
      ? [change('amber holds hub-1 in a new term.', { term: current.term + 1, holder: amber })]
      : []),
    change('The configuration of hub-1 is changed.', { config: changedConfig }),
    ...(world.force === 'in force' ? (['ended', 'expired'] as const) : []).map((force) => ({
      describe: () => `List 1 has ${force}.`,
      to: { ...world, force },
    })),
    { describe: () => 'SingleOperator is switched off.', to: { ...world, singleOperator: false } },
  ];
};

export const batchModel = (name: string, scope: BatchScope): Model<World> => {
  const fixtures = createFixtures(scope);
  return {
    name,
    initial: {
      validators: fixtures.configs.map((config) => ({
        term: 1,
        holder: amber,
        config: hashJson(config),
      })),
      records: fixtures.batches.map((batch) => makeBatchApproval(batch)),
      force: 'in force',
      singleOperator: true,
    },
    steps: (world) => [
      ...decisionSteps(world),
      ...takeSteps(world, fixtures, scope),
      ...changeSteps(world),
    ],
    wrong: () => null,
    // No rule depends on the order of the decisions.
    encode: ({ validators, records, force, singleOperator }) =>
      [
        ...validators.map(({ term, holder, config }) => `${term}/${holder}/${config.slice(0, 8)}`),
        ...records.map(
          ({ state, quorum, decisions }) =>
            `${state}/${quorum}/${decisions
              .map(({ by, answer }) => by.slice(39) + answer)
              .sort()
              .join()}`,
        ),
        force,
        singleOperator,
      ].join(';'),
  };
};
