import { hashJson } from '../../canonical.ts';
import { nodeName } from '../../config/config.ts';
import type { NodeId } from '../../safety/ids.ts';
import { hasGivenUp } from '../../safety/report.ts';
import type { Lease } from '../../safety/lease.ts';
import { isAlreadyApproved } from '../../safety/resumption.ts';
import { computeNextTerm } from '../../safety/table-identity.ts';
import type { AssessInput, RefusalCode } from './assess-input.ts';
import { chooseCandidate, checkLowering, findOwnKeyRefusal, isWayBack } from './candidate.ts';
import { checkVantages } from './check-vantages.ts';
import { needsOwnFence } from './holder-term.ts';
import {
  isInterrupted,
  isUnproven,
  planRestart,
  planResumption,
  type Restart,
} from './interrupted.ts';
import { describeLoweringRisk } from '../lower-floor.ts';
import { describeSharing } from '../fencing/neighbours.ts';
import { needsProof, type Plan, type NamedNode } from '../plan.ts';
import {
  refuse,
  waiveIf,
  type Precondition,
  type PreconditionResult,
  type Refusal,
} from './check-result.ts';
import { checkSource } from './check-source.ts';
import {
  refuseNothingToMove,
  refuseNotEnrolled,
  checkApprovalNeed,
  checkDryRun,
  checkRequest,
} from './preconditions.ts';
import { needsSettling, planSettlement, type Settlement } from './unsettled.ts';

/** Decides whether a failover may proceed, and plans it. A pure function of `AssessInput`. */
export type Assessment = (
  | {
      readonly decision: 'proceed';
      readonly plan: Plan;
      readonly planHash: string;
      readonly approvalRequired: boolean;
      readonly approvalSeconds: number;
      readonly quarantineSeconds: number;
      readonly nodes: NamedNode[];
      readonly sentence: string;
    }
  | {
      readonly decision: 'refused';
      readonly code: RefusalCode;
      readonly sentence: string;
      readonly next: string;
      /** Set if no move is needed, but the last one must still be settled. */
      readonly settle?: Settlement;
    }
) & {
  readonly restart?: Restart;
  /** Every precondition that was checked, in order. The first one that refuses is the reason. */
  readonly gates: Precondition[];
};

/** An approval request expires when the window of a planned move closes, at the latest. */
const approvalSeconds = ({ config, window, nowMs }: AssessInput): number =>
  Math.ceil(Math.min(config.policy.approvalMs, (window?.notAfterMs ?? Infinity) - nowMs) / 1_000);

const dryRunAdvice = 'To allow real failovers, deploy the stack with DryRun=false.';

const toPreconditions = (results: readonly PreconditionResult[]): Precondition[] =>
  results.map(({ precondition }) => precondition);

const findFirstRefusal = (results: readonly PreconditionResult[]): Refusal | null =>
  results.find(({ refusal }) => refusal !== null)?.refusal ?? null;

/** The description that approvers read. */
const describePlan = (
  {
    validator,
    holder,
    candidate,
    cause,
    neighbours,
    lower,
    resumes,
    fencesHolder,
    lastResort,
    overrides = [],
  }: Plan,
  { config, lease, reports, here }: AssessInput,
): string => {
  const label = (id: NodeId): string => `${nodeName(config, id)} (${id})`;
  const sharing = neighbours ? ` ${describeSharing(nodeName(config, holder), neighbours)}` : '';
  const draining = lastResort
    ? ` The machine of ${nodeName(config, candidate)} is being drained, so it is the last resort.`
    : '';
  const risks = overrides.map(({ message }) => ` ${message}`).join('');
  // A hypothetical request has no reason.
  const reason = `${sharing}${draining}${risks}${cause.reason === '' ? '' : ` Reason: ${cause.reason}`}`;
  if (lower) {
    return `Plan: let ${label(holder)} sign for ${validator} from a lower starting watermark in a new term. ${describeLoweringRisk(lower)}${reason}`;
  }
  if (fencesHolder) {
    return `Plan: ${label(holder)} has restarted, and its guard cannot rule out that the previous one still signs. Fence that node, then give it the key of ${validator} back in a new term.${reason}`;
  }
  if (resumes && candidate === holder) {
    return `Plan: ${resumes.claim} ended before it released the key of ${validator}. Give the key back to ${label(holder)} in a new term.${reason}`;
  }
  if (resumes?.keepsTerm === true) {
    return `Plan: ${resumes.claim} ended before it released the key of ${validator}. ${label(holder)} has stopped, so let ${label(candidate)} sign in term ${(lease as Lease).term}.${reason}`;
  }
  const newTerm = hasGivenUp(reports[holder], lease as Lease)
    ? ', which has given up its term, a new one'
    : ' the key again';
  const action =
    candidate === holder
      ? `give ${label(holder)}${newTerm}`
      : `fence ${label(holder)}, then let ${label(candidate)} sign`;
  return `Plan: ${action} for ${validator} in term ${computeNextTerm(lease as Lease, here?.reports ?? Object.values(reports))}.${reason}`;
};

/**
 * The answer for a holder that signs in a term that is still RELEASED. It is a refusal to move,
 * which a state machine of an earlier release can end with.
 */
const assessSettlement = (input: AssessInput, lease: Lease): Assessment => {
  const { config } = input;
  const signs = `${nodeName(config, lease.holder)} signs for ${config.id} in term ${lease.term}`;
  const dryRun = input.dryRun
    ? refuse(
        'DryRun',
        `Dry run: ${signs}, and Baton would settle that term; nothing was done.`,
        dryRunAdvice,
      )
    : null;
  const results = [...checkRequest(input, lease), checkDryRun(input, dryRun)];
  const gates = toPreconditions(results);
  const refusal = findFirstRefusal(results);
  if (refusal) return { decision: 'refused', ...refusal, gates };
  return {
    decision: 'refused',
    code: 'Recovered',
    sentence: `${signs}, which ${lease.claim} left unsettled. Baton settles it and moves nothing.`,
    next: `baton status ${config.id}`,
    settle: planSettlement(input, lease),
    gates,
  };
};

const doesPolicyAsk = (input: AssessInput, lease: Lease): boolean => {
  const { config, request } = input;
  // Stopping a holder that is only restarting would turn minutes of downtime into hours.
  const isCostly =
    input.standbyNeedsOperator === true &&
    request.kind === 'failover' &&
    request.cause.kind !== 'operator' &&
    !isInterrupted(input, lease);
  // Lowering the starting watermark takes two operators under every policy.
  return (
    input.approvalAlways || config.policy.mode !== 'auto' || request.lowerFloor === true || isCostly
  );
};

/** Whether the move would need an approval even if it had no override. */
export const needsApproval = (input: AssessInput, lease: Lease, to: NodeId | null): boolean => {
  const isResumed = to !== null && isInterrupted(input, lease) && isAlreadyApproved(lease, to);
  return doesPolicyAsk(input, lease) && !isResumed && !isWayBack(input, lease, to);
};

/** Returns the plan for approvers and TakeTerm, or the reason why there is none. */
export const assessRequest = (input: AssessInput): Assessment => {
  const { config, lease, request } = input;
  if (config.custody === 'gate' || !lease) {
    const result =
      config.custody === 'gate' ? refuseNothingToMove(input) : refuseNotEnrolled(input);
    return {
      decision: 'refused',
      ...(result.refusal as Refusal),
      gates: toPreconditions([result]),
    };
  }
  if (needsSettling(input, lease)) return assessSettlement(input, lease);
  const {
    results: chosen,
    candidate,
    lower,
  } = request.lowerFloor === true ? checkLowering(input, lease) : chooseCandidate(input, lease);
  const name = (id: NodeId): string => config.nodes.find((node) => node.id === id)?.name ?? id;
  const dryRun: Refusal | null =
    input.dryRun && candidate !== null
      ? {
          code: 'DryRun',
          sentence: lower
            ? `Dry run: Baton would lower the starting watermark of ${name(lease.holder)} for ${config.id}; nothing was done.`
            : `Dry run: Baton would fence ${name(lease.holder)} and let ${name(candidate)} sign for ${config.id}; nothing was done.`,
          next: dryRunAdvice,
        }
      : null;
  const resumes = planResumption(input, lease);
  const checks = [
    ...checkRequest(input, lease),
    ...chosen,
    ...checkVantages(input, lease, candidate),
    ...checkSource(input, lease, candidate),
  ];
  const overrides = checks.flatMap(({ override }) => override ?? []);
  const approvalRequired = overrides.length > 0 || needsApproval(input, lease, candidate);
  const isCovered = !approvalRequired && doesPolicyAsk(input, lease);
  const results = [
    ...checks,
    checkDryRun(input, dryRun),
    waiveIf(
      isCovered ? `the move of term ${lease.term} was approved` : null,
      checkApprovalNeed(input, approvalRequired || isCovered),
    ),
  ];
  const refusal = findFirstRefusal(results);
  if (refusal) {
    const mayRestart = refusal === findFirstRefusal(chosen) && !findOwnKeyRefusal(input, lease);
    const restart = mayRestart ? planRestart(input, lease) : undefined;
    const gates = toPreconditions(results);
    return { decision: 'refused', ...refusal, ...(restart && { restart }), gates };
  }
  const fencesHolder = candidate === lease.holder && !lower && needsOwnFence(input, lease);
  const { neighbours = [] } = input;
  const mayCutPower = needsProof({
    holder: lease.holder,
    candidate: candidate as NodeId,
    phase: lease.phase,
    resumes,
    ...(fencesHolder && { fencesHolder }),
  });
  const lastResort =
    candidate !== lease.holder && input.drains?.[candidate as NodeId] === 'draining';
  const plan: Plan = {
    validator: config.id,
    kind: request.kind,
    execution: request.execution,
    cause: request.cause,
    term: lease.term,
    phase: lease.phase,
    holder: lease.holder,
    // Without a candidate, the precondition `candidate` has already refused.
    candidate: candidate as NodeId,
    accepts: config.policy.evidence,
    approval: {
      required: approvalRequired,
      quorum: config.policy.quorum,
      approvers: config.policy.approvers,
    },
    ...(lower ? { lower } : {}),
    ...(resumes && { resumes }),
    ...(fencesHolder && { fencesHolder }),
    ...(lastResort && { lastResort }),
    ...(overrides.length > 0 && { overrides }),
    ...(isCovered && !resumes && { undoes: lease.claim }),
    ...(mayCutPower && neighbours.length > 0 ? { neighbours: [...neighbours] } : {}),
    config: input.configHash,
  };
  const restart = isUnproven(input, lease) ? planRestart(input, lease) : undefined;
  return {
    decision: 'proceed',
    plan,
    planHash: hashJson(plan),
    ...(restart && { restart }),
    approvalRequired,
    approvalSeconds: approvalSeconds(input),
    quarantineSeconds: Math.ceil(config.timing.quarantineMs / 1_000),
    nodes: [plan.holder, plan.candidate].map((id) => ({ id, name: nodeName(config, id) })),
    sentence: describePlan(plan, input),
    gates: toPreconditions(results),
  };
};
