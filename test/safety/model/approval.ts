import { hashJson } from '../../../core/canonical.ts';
import type { Plan } from '../../../core/failover/plan.ts';
import { countDecision } from '../../../core/approvals/count-decision.ts';
import {
  checkApproval,
  type ApprovalRecord,
  type Decision,
} from '../../../core/safety/approval.ts';
import { applyWrite, takeTerm, type Lease } from '../../../core/safety/lease.ts';
import {
  alex,
  amber,
  attempt,
  birch,
  makeLease,
  makeApproval,
  robin,
  run,
  sam,
  t,
  v,
} from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { memoize, replaceAt } from './intern.ts';

/**
 * Approvals. Two executions each plan from the current lease. Approvers decide late, twice,
 * concurrently and after the deadline, as do the requester in another role and a stranger. A term
 * may be taken only with the approvals that its plan requires, and each approval is used only once.
 */

export interface ApprovalScope {
  readonly quorum: 1 | 2;
  /** The stack starts with SingleOperator=true, and an administrator may switch that off. */
  readonly singleOperator?: boolean;
  /** The maximum number of decisions in flight. */
  readonly wires: number;
  /**
   * `blind`: TakeTerm checks only the record's state. `unversioned`: a decision is written
   * unconditionally.
   */
  readonly broken: 'blind' | 'unversioned' | null;
}

const robinAsApprover = 'arn:aws:sts::123456789012:assumed-role/approver/robin';
const alexAsAdmin = 'arn:aws:sts::123456789012:assumed-role/admin/alex';
const stranger = 'arn:aws:sts::123456789012:assumed-role/other/mallory';
/**
 * The approvers, listed again by ARN, because the oracle must not depend on the code that it
 * checks.
 */
const approvers: readonly string[] = [alex, alexAsAdmin, sam];
const listDeciders = (scope: ApprovalScope): readonly string[] => [
  alex,
  sam,
  robinAsApprover,
  stranger,
  ...(scope.quorum > 1 ? [alexAsAdmin] : []),
];
const approverRoles = ['role/approver', 'role/admin'];
const getSessionName = (arn: string): string => arn.split('/')[2] ?? '';

interface Click {
  readonly record: number;
  readonly given: Decision;
  /** The record as the approver's request read it. */
  readonly seen: ApprovalRecord;
}

interface World {
  readonly lease: Lease;
  readonly plans: readonly (Plan | null)[];
  readonly records: readonly (ApprovalRecord | null)[];
  readonly clicks: readonly Click[];
  readonly late: boolean;
  /** The record that each taken term used. */
  readonly used: readonly number[];
  /** True once the configuration has changed. */
  readonly changed: boolean;
  readonly singleOperator: boolean;
}

const hashPlan = memoize<object, string>(hashJson);

const configs = ['c'.repeat(64), 'd'.repeat(64)] as const;
const expiresAtMs = 10;

const buildPlan = (index: number, lease: Lease, changed: boolean, scope: ApprovalScope): Plan => ({
  validator: v,
  kind: 'failover',
  execution: run(index === 0 ? 'one' : 'two'),
  cause: { kind: 'operator', by: robin, reason: 'It is down.' },
  term: lease.term,
  phase: lease.phase,
  holder: lease.holder,
  candidate: lease.holder === amber ? birch : amber,
  accepts: ['relinquished'],
  approval: { required: true, quorum: scope.quorum, approvers: approverRoles },
  config: configs[changed ? 1 : 0],
});

const buildRecord = (plan: Plan, index: number, scope: ApprovalScope): ApprovalRecord =>
  makeApproval({
    id: String(index).repeat(32),
    execution: plan.execution,
    planHash: hashPlan(plan),
    requester: plan.cause.by,
    approvers: approverRoles,
    quorum: scope.quorum,
    expiresAtMs,
  });

const planSteps = (world: World, scope: ApprovalScope): Step<World>[] =>
  world.plans.flatMap((plan, index): Step<World>[] => {
    const newPlan = buildPlan(index, world.lease, world.changed, scope);
    if (plan !== null) {
      // Step Functions runs a task twice. The approvers were shown the first plan.
      if (!world.changed || plan.config === newPlan.config) return [];
      return [
        {
          describe: () => `Execution ${newPlan.execution} plans once more.`,
          to: { ...world, plans: replaceAt(world.plans, index, newPlan) },
        },
      ];
    }
    const to = {
      ...world,
      plans: replaceAt(world.plans, index, newPlan),
      records: replaceAt(world.records, index, buildRecord(newPlan, index, scope)),
    };
    return [
      {
        describe: () =>
          `Execution ${newPlan.execution} plans from term ${newPlan.term} and asks for approval.`,
        to,
      },
    ];
  });

const decisionSteps = (world: World, scope: ApprovalScope): Step<World>[] => {
  const steps: Step<World>[] = [];
  for (const [index, record] of world.records.entries()) {
    if (record === null || world.clicks.length >= scope.wires) continue;
    for (const by of listDeciders(scope)) {
      for (const answer of ['approve', 'deny'] as const) {
        if (answer === 'deny' && by !== sam) continue;
        const decision: Decision = { by, answer, atMs: world.late ? expiresAtMs : 0 };
        const click = { record: index, given: decision, seen: record };
        steps.push({
          describe: () => `${getSessionName(by)} answers ${answer} to ${record.execution}.`,
          to: { ...world, clicks: [...world.clicks, click] },
        });
      }
    }
  }
  return steps;
};

/**
 * One write, conditional on the version that was read. If another decision came in between, the
 * record is read and evaluated again.
 */
const writeSteps = (world: World, scope: ApprovalScope): Step<World>[] =>
  world.clicks.flatMap((click, clickIndex): Step<World>[] => {
    const stored = world.records[click.record];
    if (!stored) return [];
    const rest = world.clicks.filter((_, other) => other !== clickIndex);
    const name = getSessionName(click.given.by);
    const counted = countDecision(click.seen, click.given, world.singleOperator);
    if (counted.outcome === 'refused') {
      return [
        {
          describe: () => `${name} is refused: ${counted.reason}.`,
          to: { ...world, clicks: rest },
        },
      ];
    }
    if (
      scope.broken !== 'unversioned' &&
      (stored.version !== click.seen.version || stored.state !== 'pending')
    ) {
      return [
        {
          describe: () => `${name} is judged anew.`,
          to: { ...world, clicks: replaceAt(world.clicks, clickIndex, { ...click, seen: stored }) },
        },
      ];
    }
    const written = { ...world, records: replaceAt(world.records, click.record, counted.record) };
    const versionViolation =
      counted.record.version <= stored.version ? 'The version of an approval did not rise.' : null;
    return [
      {
        describe: () => `The answer of ${name} is counted: ${counted.record.state}.`,
        to: { ...written, clicks: rest },
        wrong: versionViolation,
      },
      {
        describe: () =>
          `The answer of ${name} is counted: ${counted.record.state}; its reply is lost, it comes again.`,
        to: written,
        wrong: versionViolation,
      },
    ];
  });

/** An independent oracle: it does not use the functions under test. */
const checkTakenTerm = (
  world: World,
  record: ApprovalRecord,
  plan: Plan,
  index: number,
): string | null => {
  const requesterCounts = world.singleOperator && plan.approval.quorum < 2;
  const approvals = record.decisions.filter(
    (decision) =>
      decision.answer === 'approve' &&
      decision.atMs < expiresAtMs &&
      (approvers.includes(decision.by) || (requesterCounts && decision.by === robinAsApprover)),
  );
  if (
    new Set(approvals.map((decision) => getSessionName(decision.by))).size < plan.approval.quorum
  ) {
    return `Term ${plan.term + 1} was taken with ${approvals.length} valid answers.`;
  }
  if (record.decisions.some((decision) => decision.answer === 'deny')) {
    return 'A term was taken on a plan that a person denied.';
  }
  if (record.execution !== plan.execution || record.planHash !== hashPlan(plan)) {
    return 'A term was taken with the approval of another plan.';
  }
  return world.used.includes(index) ? 'An approval was used twice.' : null;
};

const takeSteps = (world: World, scope: ApprovalScope): Step<World>[] => {
  const steps: Step<World>[] = [];
  for (const plan of world.plans) {
    if (plan === null || plan.config !== configs[world.changed ? 1 : 0]) continue;
    for (const [index, record] of world.records.entries()) {
      if (record === null) continue;
      const verdict = checkApproval({
        record,
        plan,
        planHash: hashPlan(plan),
        singleOperator: world.singleOperator,
      });
      if (scope.broken === 'blind' ? record.state !== 'approved' : !verdict.ok) continue;
      const options = {
        claim: plan.execution,
        candidate: plan.candidate,
        attempt: attempt(`${plan.execution}/TakeTerm/${plan.term}`),
      };
      const outcome = applyWrite(
        world.lease,
        takeTerm({ ...world.lease, term: plan.term, phase: plan.phase }, options),
      );
      if (outcome.outcome !== 'done' || outcome.earlier) continue;
      const violation = checkTakenTerm(world, record, plan, index);
      const to = { ...world, lease: outcome.lease, used: [...world.used, index] };
      steps.push({
        describe: () => `Execution ${plan.execution} takes term ${outcome.lease.term}.`,
        to,
        wrong: violation,
      });
    }
  }
  return steps;
};

const encodeRecord = (record: ApprovalRecord | null): string =>
  record
    ? `${record.planHash.slice(0, 8)}/${record.state}/${record.version}/${record.decisions.map((decision) => `${decision.by}${decision.answer}${decision.atMs}`).join('+')}`
    : '';

export const approvalModel = (name: string, scope: ApprovalScope): Model<World> => ({
  name,
  initial: {
    lease: makeLease({ term: t(1) }),
    plans: [null, null],
    records: [null, null],
    clicks: [],
    late: false,
    used: [],
    changed: false,
    singleOperator: scope.singleOperator ?? false,
  },
  steps: (world) => [
    ...planSteps(world, scope),
    ...decisionSteps(world, scope),
    ...writeSteps(world, scope),
    ...takeSteps(world, scope),
    ...(world.late
      ? []
      : [{ describe: () => 'The time to answer is up.', to: { ...world, late: true } }]),
    ...(world.changed
      ? []
      : [{ describe: () => 'The configuration is changed.', to: { ...world, changed: true } }]),
    ...(world.singleOperator
      ? [
          {
            describe: () => 'SingleOperator is switched off.',
            to: { ...world, singleOperator: false },
          },
        ]
      : []),
  ],
  wrong: ({ records }) => {
    const duplicate = records.find(
      (record) =>
        record &&
        new Set(record.decisions.map(({ by }) => getSessionName(by))).size <
          record.decisions.length,
    );
    return duplicate
      ? `One person is counted twice in the approval of ${duplicate.execution}.`
      : null;
  },
  encode: ({ lease, plans, records, clicks, late, used, changed, singleOperator }) =>
    [
      lease.term,
      lease.phase,
      lease.claim,
      ...plans.map((plan) => (plan ? `${plan.term}/${plan.phase}/${plan.config.slice(0, 1)}` : '')),
      ...records.map(encodeRecord),
      clicks
        .map(
          ({ record, given: decision, seen }) =>
            `${record}/${decision.by}/${decision.answer}/${decision.atMs}/${seen.version}/${encodeRecord(seen)}`,
        )
        .join(' '),
      late,
      used.join('+'),
      changed,
      singleOperator,
    ].join(';'),
});
