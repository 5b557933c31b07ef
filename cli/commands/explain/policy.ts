import { getChain } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Assessment } from '../../../core/failover/assess/assess.ts';
import type { Precondition } from '../../../core/failover/assess/check-result.ts';
import { getLimits } from '../../../core/failover/assess/validator-limits.ts';
import { getReadiness, moveKinds } from '../../../core/failover/readiness/standby.ts';
import { nodeLabel, type Context } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import { explain } from './explain.ts';
import { formatPrecondition, verdictLabels } from './preconditions.ts';
import type { explainJson } from './json.ts';
import { observeNamedValidator } from '../../operations/validator-state.ts';
import {
  predictFailover,
  simulateAssess,
  hypotheticalCause,
  type FailoverPrediction,
  type PredictionState,
} from '../../../core/failover/assess/predict.ts';
import { uncheckedFences } from '../../../core/failover/readiness/proof-outlook.ts';
import type { ValidatorStatus } from '../../../core/view/status.ts';
import { readValidatorStatus } from '../../operations/read-snapshots.ts';
import { formatNext } from '../../../core/format.ts';

export const scenarios = [
  {
    when: 'the watch finds it failing',
    kind: 'failover',
    cause: { kind: 'verdict', by: 'watch', reason: '' },
  },
  {
    when: 'a person asks for a failover',
    kind: 'failover',
    cause: hypotheticalCause,
  },
  {
    when: 'a person asks for a switchover',
    kind: 'switchover',
    cause: hypotheticalCause,
  },
] as const;

/** A switchover is requested while the validator is healthy. */
const assessScenario = (
  state: PredictionState,
  { kind, cause }: (typeof scenarios)[number],
): Assessment =>
  simulateAssess(
    { ...state, verdict: kind === 'switchover' ? 'healthy' : 'failing' },
    { kind, cause },
  );

const describeOutcome = (state: PredictionState, scenario: (typeof scenarios)[number]) => {
  const { when } = scenario;
  const assessment = assessScenario(state, scenario);
  return assessment.decision === 'proceed'
    ? {
        when,
        decision: assessment.decision,
        code: null,
        sentence: assessment.sentence,
        next: null,
        asksPeople: assessment.approvalRequired,
      }
    : {
        when,
        decision: assessment.decision,
        code: assessment.code,
        sentence: assessment.sentence,
        next: assessment.next,
        asksPeople: false,
      };
};

const formatPolicy = ({ policy, timing }: ValidatorConfig): string[] => {
  const { lapsed, attested, slack } = policy.assumptions;
  return [
    `  mode ${policy.mode}; ${policy.quorum} of ${policy.approvers.join(', ') || 'nobody'} must approve within ${policy.approvalMs / 1_000} s`,
    `  evidence that is accepted: ${policy.evidence.join(', ')}`,
    ...(lapsed === undefined ? [] : [`    lapsed assumes: ${lapsed}`]),
    ...(attested === undefined ? [] : [`    attested assumes: ${attested}`]),
    ...(slack === undefined ? [] : [`    attested in Slack assumes: ${slack}`]),
    `  at most ${policy.maxPerDay} automatic failovers a day, ${timing.coolDownMs / 1_000} s apart`,
  ];
};

const describeRisk = (config: ValidatorConfig) => {
  const { kind, risk, guardSigns } = getChain(config);
  const { downtime, equivocation, sources } = risk;
  return { chain: kind, downtime, equivocation, sources, guardSigns: guardSigns(config.chain) };
};

const formatRisk = ({
  chain,
  downtime,
  equivocation,
  sources,
  guardSigns,
}: ReturnType<typeof describeRisk>): string[] => [
  `  at stake on ${chain}, when it does not sign: ${downtime}`,
  `    when it signs twice: ${equivocation}`,
  ...(sources.length === 0 ? [] : [`    sources: ${sources.join(' and ')}`]),
  guardSigns
    ? '  the guard is the signer: an expired lease (lapsed) can be accepted as proof that it has stopped'
    : '  the client signs, and the guard stops it: an expired lease (lapsed) never proves that it has stopped',
];

const describeNodes = (state: PredictionState) =>
  state.config.nodes.map(({ id, name }) => ({
    name,
    id,
    holder: id === state.lease?.holder,
    notReady: getReadiness(state, id, moveKinds.manual).reason,
  }));

/** Assess would accept the request, but the status knows why the failover could not succeed. */
const withBlocker = (
  predicted: FailoverPrediction,
  { obstacles }: ValidatorStatus,
): Omit<FailoverPrediction, 'code'> & { readonly code: string | null } => {
  const blocker = obstacles.find(({ blocks }) => blocks);
  if (!blocker || predicted.answer === 'no') return predicted;
  const { code, text: message, command: next } = blocker;
  return { answer: 'no', to: null, proofs: [], code, message, next };
};

const formatObstacles = ({ obstacles }: ValidatorStatus): string[] =>
  obstacles.flatMap(({ text, command }) => [text, formatNext(command)]);

/**
 * `baton explain policy`: shows a validator's policy, its current state, and what Assess would
 * decide now. Changes nothing.
 */
export const explainPolicy = async (
  context: Context,
  name: string,
): Promise<CommandResult<typeof explainJson>> => {
  const state = await observeNamedValidator(context, name);
  const { config, lease, verdict, paused, nowMs } = state;
  const risk = describeRisk(config);
  const nodes = describeNodes(state);
  const outcomes = scenarios.map((scenario) => describeOutcome(state, scenario));
  const status = await readValidatorStatus(context, config.id);
  const failover = withBlocker(predictFailover(state, uncheckedFences), status);
  const recent = getLimits(state, nowMs).failoversMs.length;
  return {
    lines: [
      `${config.id}`,
      ...formatRisk(risk),
      ...formatPolicy(config),
      `  lease: ${lease ? `term ${lease.term} is ${lease.phase}, ${nodeLabel(config, lease.holder)} is the holder` : 'none'}`,
      `  pause: ${paused ? `by ${paused.by}: ${paused.reason}` : 'none'}; verdict of the watch: ${verdict}; failovers within a day: ${recent}`,
      ...nodes.map(({ name: node, notReady, holder }) => {
        const readiness = notReady === null ? 'ready' : `not ready, ${notReady}`;
        const role = holder ? ' (the holder)' : '';
        return `  ${node}: ${readiness}${role}`;
      }),
      ...outcomes.flatMap(({ when, code, sentence, next, asksPeople }) => {
        const continuation = asksPeople ? 'it needs approval' : 'it proceeds automatically';
        return [
          `If ${when}: ${code ?? continuation}. ${sentence}`,
          ...(next === null ? [] : [formatNext(next)]),
        ];
      }),
      // The outcomes or the obstacles show a refusal.
      ...(failover.to === null ? [] : [failover.message]),
      ...formatObstacles(status),
      'This does not check the chain, or the stack’s DryRun and ApprovalRequired.',
    ],
    json: {
      validator: config.id,
      risk,
      policy: config.policy,
      lease: lease
        ? { term: lease.term, phase: lease.phase, holder: lease.holder, claim: lease.claim }
        : null,
      paused,
      verdict,
      failoversWithinADay: recent,
      nodes,
      outcomes,
      failover,
    },
  };
};

/**
 * `baton explain gates`: shows every precondition of Assess for each kind of request. Changes
 * nothing.
 */
const explainPreconditions = async (
  context: Context,
  name: string,
): Promise<CommandResult<typeof explainJson>> => {
  const state = await observeNamedValidator(context, name);
  const { verdict } = state;
  const status = await readValidatorStatus(context, state.config.id);
  const assessments = scenarios.map((scenario) => assessScenario(state, scenario));
  // Only a switchover is refused by a drain in progress, and then skips that node's other checks.
  // `required` explains why a precondition was waived.
  const getKey = ({ gate, node }: Precondition): string => `${gate} ${node}`;
  const byKey = Map.groupBy(
    assessments.flatMap(({ gates: all }) => all),
    getKey,
  );
  const gates = [...byKey.values()]
    .flatMap((same) => same.slice(0, 1))
    .map((precondition) => ({
      gate: precondition.gate,
      node: precondition.node,
      seen: precondition.seen,
      required: precondition.required,
      verdicts: assessments.map(
        ({ gates: all }) =>
          all.find((other) => getKey(other) === getKey(precondition))?.verdict ?? 'waived',
      ),
    }));
  return {
    lines: [
      `${state.config.id}: what Assess would see now, and what each kind of request requires`,
      `  ${'watch'.padEnd(8)}${'failover'.padEnd(10)}${'switchover'.padEnd(12)}gate`,
      ...gates.map(({ verdicts, ...precondition }) => {
        const [watch = 'open', failover = 'open', switchover = 'open'] = verdicts.map(
          (result) => verdictLabels[result],
        );
        return `  ${watch.padEnd(8)}${failover.padEnd(10)}${switchover.padEnd(12)}${formatPrecondition(precondition, state)}`;
      }),
      ...formatObstacles(status),
      `For a failover, the verdict is assumed to be failing; Watch now reports ${verdict}. This does not check the chain, or the stack’s DryRun and ApprovalRequired.`,
    ],
    json: {
      validator: state.config.id,
      verdict,
      requests: scenarios.map(({ when, kind }, index) => {
        const assessment = assessments[index];
        return {
          when,
          kind,
          decision: assessment?.decision ?? 'refused',
          code: assessment?.decision === 'refused' ? assessment.code : null,
        };
      }),
      gates,
    },
  };
};

const subcommands: Readonly<Record<string, typeof explainPolicy | undefined>> = {
  policy: explainPolicy,
  gates: explainPreconditions,
};

/**
 * Dispatches `explain EXECUTION`, `explain policy VALIDATOR` and `explain gates VALIDATOR`. No
 * execution can be named `policy` or `gates`.
 */
export const runExplain = (
  context: Context,
  name: string,
  validator: string | undefined,
): Promise<CommandResult<typeof explainJson>> => {
  const subcommand = subcommands[name];
  if (!subcommand && validator === undefined) return explain(context, name);
  if (subcommand && validator !== undefined) return subcommand(context, validator);
  throw new BatonError(
    'InputInvalid',
    subcommand
      ? `explain ${name} needs a validator`
      : `explain takes one execution, not ${validator?.slice(0, 80)} too`,
    {
      field: 'VALIDATOR',
      fix: 'Type `baton explain EXECUTION`, `baton explain policy VALIDATOR` or `baton explain gates VALIDATOR`.',
    },
  );
};
