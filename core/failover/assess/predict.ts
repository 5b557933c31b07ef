import { nodeName } from '../../config/config.ts';
import { getPrincipalName } from '../../safety/approval.ts';
import type { ExecutionName, NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import {
  canProve,
  explainNoProof,
  predictEvidence,
  type FenceFacts,
  type Prospect,
} from '../readiness/proof-outlook.ts';
import { isPlacementKnown } from '../placement/placement.ts';
import { needsProof, type Cause, type Plan } from '../plan.ts';
import { explainNotReady, getReadiness, moveKinds } from '../readiness/standby.ts';
import { findBlockingError, type ValidatorState } from '../readiness/validator-state.ts';
import { assessRequest, type Assessment } from './assess.ts';
import type { AssessInput, RefusalCode } from './assess-input.ts';
import { findOwnKeyRefusal } from './candidate.ts';
import { isMidMove } from '../../safety/resumption.ts';

/** Answers "can it fail over?" for every command and page, by running the decision of Assess. */

export type PredictionState = ValidatorState &
  Pick<AssessInput, 'verdict' | 'nowMs' | 'duty' | 'standbyNeedsOperator'>;

export const hypotheticalCause: Cause = { kind: 'operator', by: 'you', reason: '' };

/** What Assess would decide, apart from the stack's DryRun and ApprovalRequired. */
export const simulateAssess = (
  state: PredictionState,
  request: Pick<AssessInput['request'], 'kind' | 'cause' | 'to'>,
): Assessment =>
  assessRequest({
    ...state,
    configHash: '',
    request: { ...request, execution: 'supposed' as ExecutionName },
    dryRun: false,
    approvalAlways: false,
    window: null,
  });

export interface FailoverPrediction {
  readonly answer: 'yes' | 'no' | 'unknown';
  /** The node that Assess would choose, or null if it would refuse. */
  readonly to: NodeId | null;
  /** One for each kind of evidence that the policy accepts. Empty if no proof is needed. */
  readonly proofs: readonly Prospect[];
  /** The obstacle, if the answer is `no`. */
  readonly code: RefusalCode | 'EvidenceImpossible' | null;
  readonly message: string;
  /** The command that removes the obstacle, or that shows more. */
  readonly next: string | null;
}

type Refused = Extract<Assessment, { decision: 'refused' }>;

/** Assess sends the requester to `baton status`, which must itself name the remedy. */
const describeObstacle = (
  state: ValidatorState,
  { code, sentence: message, next }: Refused,
): Pick<FailoverPrediction, 'message' | 'next'> => {
  const { config, lease, paused } = state;
  if (code === 'Paused' && paused) {
    return { message: `It is paused by ${getPrincipalName(paused.by)}.`, next };
  }
  if (code === 'ClaimRunning') return { message: 'A failover is already running.', next };
  if (code === 'NoCandidate' && lease && !findOwnKeyRefusal(state, lease)) {
    return { message, next: 'baton recover --help' };
  }
  const standbys = config.nodes
    .filter(({ id }) => id !== lease?.holder)
    .map((node) => ({ ...node, ...getReadiness(state, node.id, moveKinds.manual) }));
  const available = standbys.filter(({ unavailable }) => !unavailable);
  if (code !== 'CandidateNotReady' || available.length === 0) return { message, next };
  // Making room on a machine that works is quicker than repairing another.
  const full = standbys.find(
    ({ id, unavailable }) =>
      unavailable?.code === 'MachineFull' && explainNotReady(state, id, moveKinds.manual) === null,
  )?.unavailable;
  if (full) return { message, next: full.next };
  const fenced = available.find(({ id }) => state.quarantined.includes(id));
  if (!fenced) return { message, next: `baton doctor ${config.id}` };
  return {
    message: `No standby: ${fenced.name} has not been brought back since the last failover.`,
    next: `baton readmit ${config.id} ${fenced.name}`,
  };
};

/**
 * Assess lets a failover start without a proof in sight, because the holder may come back and give
 * one. That failover cannot finish as things stand, so the answer is still `no`.
 */
const predictFence = (
  state: ValidatorState,
  plan: Plan,
  fences: FenceFacts,
): FailoverPrediction => {
  const { config } = state;
  const lease = state.lease as Lease;
  const to = plan.candidate;
  const next = `baton doctor ${config.id}`;
  const target = `It can fail over to ${nodeName(config, to)}`;
  const yes = {
    answer: 'yes',
    to,
    proofs: [],
    code: null,
    message: `${target}.`,
    next: null,
  } as const;
  // A proof that an earlier execution recorded still counts.
  if (!needsProof(plan) || (isMidMove(lease) && lease.evidence)) return yes;
  const proofs = predictEvidence({ ...state, lease, to, fences });
  if (!canProve(proofs)) {
    const message = `At present, ${explainNoProof(config, lease, proofs)}.`;
    return { answer: 'no', to, proofs, code: 'EvidenceImpossible', message, next };
  }
  const best =
    proofs.find(({ outlook }) => outlook === 'expected') ??
    proofs.find(({ outlook }) => outlook === 'people');
  if (best) return { ...yes, proofs, message: `${target}, with the proof ${best.kind}.` };
  const message = `${target}, if a fence reaches ${nodeName(config, lease.holder)}.`;
  return state.silent.includes(lease.holder)
    ? { ...yes, answer: 'unknown', proofs, message, next }
    : { ...yes, proofs, message };
};

/** Whether a failover that an operator requested now would succeed. */
export const predictFailover = (
  state: PredictionState,
  fences: FenceFacts,
  to?: NodeId,
): FailoverPrediction => {
  const unknown = { answer: 'unknown', to: null, proofs: [], code: null, next: null } as const;
  if (findBlockingError(state))
    return { ...unknown, message: 'Part of its state could not be read.' };
  // For a holder that signs in an unsettled term, Assess would not look at the standbys.
  const isSettling = state.verdict === 'healthy' && state.lease?.phase === 'RELEASED';
  const assessment = simulateAssess(
    { ...state, verdict: isSettling ? 'failing' : state.verdict },
    { kind: 'failover', cause: hypotheticalCause, to },
  );
  if (assessment.decision === 'refused') {
    return {
      ...unknown,
      answer: 'no',
      code: assessment.code,
      ...describeObstacle(state, assessment),
    };
  }
  if (!isPlacementKnown(state))
    return { ...unknown, message: 'Its machines may be drained or full.' };
  return predictFence(state, assessment.plan, fences);
};
