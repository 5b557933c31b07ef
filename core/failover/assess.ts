import { hashOf } from '../canonical.ts';
import type { NodeId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import { computeNextTerm } from '../safety/table-identity.ts';
import type { AssessInput, RefusalCode } from './assess-input.ts';
import { chooseCandidate, judgeLowering } from './candidate.ts';
import { riskOfLowering } from './lower-floor.ts';
import type { Plan } from './plan.ts';
import type { Precondition, JudgedPrecondition, Refusal } from './precondition.ts';
import {
  nothingToMove,
  notEnrolled,
  judgeDryRunAndApproval,
  judgeRequest,
} from './preconditions.ts';

/**
 * Whether a failover may be planned at all, and which. Pure: everything it looks at is given to it.
 */
export type Assessment = (
  | {
      readonly decision: 'proceed';
      readonly plan: Plan;
      readonly planHash: string;
      readonly approvalRequired: boolean;
      readonly approvalSeconds: number;
      readonly quarantineSeconds: number;
      readonly sentence: string;
    }
  | {
      readonly decision: 'refused';
      readonly code: RefusalCode;
      readonly sentence: string;
      readonly next: string;
    }
) & {
  /**
   * Everything that was looked at, in this order; the first that is closed and refuses is the
   * reason.
   */
  readonly gates: Precondition[];
};

/** People are asked no longer than the window of a planned move is open. */
const approvalSeconds = ({ config, window, nowMs }: AssessInput): number =>
  Math.ceil(Math.min(config.policy.approvalMs, (window?.notAfterMs ?? Infinity) - nowMs) / 1_000);

const refusedBy = (judged: readonly JudgedPrecondition[]): Refusal | null =>
  judged.find(({ refusal }) => refusal !== null)?.refusal ?? null;

/** What people are asked to approve, in a sentence. */
const planned = (
  { validator, holder, candidate, cause, lower }: Plan,
  { config, lease, reports, here }: AssessInput,
): string => {
  const labelOf = (id: NodeId): string =>
    `${config.nodes.find((node) => node.id === id)?.name ?? id} (${id})`;
  const why = `Reason: ${cause.reason}`;
  if (lower) {
    return `Plan: let ${labelOf(holder)} sign for ${validator} from a lower floor in a new term. ${riskOfLowering(lower)} ${why}`;
  }
  const what =
    candidate === holder
      ? `give ${labelOf(holder)}, which has given up its term, a new one`
      : `fence ${labelOf(holder)}, then let ${labelOf(candidate)} sign`;
  return `Plan: ${what} for ${validator} in term ${computeNextTerm(lease as Lease, here?.reports ?? Object.values(reports))}. ${why}`;
};

/** The plan that people approve and TakeTerm takes, or why there is none. */
export const assessRequest = (of: AssessInput): Assessment => {
  const { config, lease, request } = of;
  const told = (judged: readonly JudgedPrecondition[]): Precondition[] =>
    judged.map(({ precondition }) => precondition);
  if (config.custody === 'gate' || !lease) {
    const only = config.custody === 'gate' ? nothingToMove(of) : notEnrolled(of);
    return { decision: 'refused', ...(only.refusal as Refusal), gates: told([only]) };
  }
  const {
    judged: chosen,
    candidate,
    lower,
  } = request.lowerFloor === true ? judgeLowering(of, lease) : chooseCandidate(of, lease);
  const name = (id: NodeId): string => config.nodes.find((node) => node.id === id)?.name ?? id;
  const dryRun: Refusal | null =
    of.dryRun && candidate !== null
      ? {
          code: 'DryRun',
          sentence: lower
            ? `Dry run: Baton would lower the floor of ${name(lease.holder)} for ${config.id}; nothing was done.`
            : `Dry run: Baton would fence ${name(lease.holder)} and let ${name(candidate)} sign for ${config.id}; nothing was done.`,
          next: 'Deploy the stack with DryRun=false when this is what you want.',
        }
      : null;
  // Whatever the policy is: a floor falls by the word of two people.
  const approvalRequired =
    of.approvalAlways || config.policy.mode !== 'auto' || request.lowerFloor === true;
  const judged = [
    ...judgeRequest(of, lease),
    ...chosen,
    ...judgeDryRunAndApproval(of, dryRun, approvalRequired),
  ];
  const refusal = refusedBy(judged);
  if (refusal) return { decision: 'refused', ...refusal, gates: told(judged) };
  const plan: Plan = {
    validator: config.id,
    kind: request.kind,
    execution: request.execution,
    cause: request.cause,
    term: lease.term,
    phase: lease.phase,
    holder: lease.holder,
    // Without one, the precondition `candidate` refuses.
    candidate: candidate as NodeId,
    accepts: config.policy.evidence,
    approval: {
      required: approvalRequired,
      quorum: config.policy.quorum,
      approvers: config.policy.approvers,
    },
    ...(lower ? { lower } : {}),
    config: of.configHash,
  };
  return {
    decision: 'proceed',
    plan,
    planHash: hashOf(plan),
    approvalRequired,
    approvalSeconds: approvalSeconds(of),
    quarantineSeconds: Math.ceil(config.timing.quarantineMs / 1_000),
    sentence: planned(plan, of),
    gates: told(judged),
  };
};
