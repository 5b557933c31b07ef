import { reportsDistress } from '../../compat/legacy-text.ts';
import type { ExecutionName, NodeId, Term } from '../../safety/ids.ts';
import { endClaim, type Lease } from '../../safety/lease.ts';
import { acceptsEvidence } from '../../safety/proofs.ts';
import { isAlreadyApproved, isMidMove, mayKeepTerm } from '../../safety/resumption.ts';
import type { AssessInput } from './assess-input.ts';
import { isDenied } from '../attempts.ts';
import { isNearHead } from '../far-watermark.ts';
import { hasDistinctKeys } from '../readiness/distinct-keys.ts';
import type { Plan } from '../plan.ts';
import { refuse, type Refusal } from './check-result.ts';

/**
 * A move is interrupted if its execution ended between TakeTerm and the release. Nobody signs until
 * another execution finishes it.
 */

export const isInterrupted = ({ claimRunning }: AssessInput, lease: Lease): boolean =>
  isMidMove(lease) && !claimRunning;

/** ReleaseKey refuses a proof whose last duty is far above the head (docs/runbooks/FailoverFailed.md#a-record-far-above-the-head). */
const hasFarRecord = ({ config, head, duty }: AssessInput, lease: Lease): boolean => {
  const lastDuty = lease.evidence?.watermark;
  if (!lastDuty || !duty || head === null) return false;
  return !isNearHead({ lastDuty, before: lease.watermark ?? null, head }, duty, config.policy);
};

/** A new term, and so a new proof, is required if something speaks against the old one. */
const isProofInDoubt = (input: AssessInput, lease: Lease): boolean =>
  input.verdict === 'healthy' || input.frozen !== null || hasFarRecord(input, lease);

export const planResumption = (input: AssessInput, lease: Lease): Plan['resumes'] => {
  if (!isInterrupted(input, lease)) return undefined;
  const reports = input.here?.reports ?? Object.values(input.reports);
  return {
    claim: lease.claim,
    keepsTerm: mayKeepTerm(lease, input.config.policy, reports) && !isProofInDoubt(input, lease),
  };
};

/** Operators lower the watermark or fail back then, and a new term would void their plan. */
const isHeldByWatermark = ({ verdict, reports, request }: AssessInput, lease: Lease): boolean =>
  lease.phase === 'RELEASED' &&
  verdict === 'halted' &&
  request.onward === undefined &&
  reportsDistress(reports[lease.holder], 'FloorHolds');

/** Limits the nodes to which Baton may give the key without an operator's request. */
export interface Restriction {
  readonly allows: (node: NodeId) => boolean;
  readonly refusal: Refusal;
}

/** What only an operator may do about an unfinished term, or null if any node may get the key. */
export const findRestriction = (input: AssessInput, lease: Lease): Restriction | null => {
  const { config, request, attempts } = input;
  if (request.cause.kind === 'operator') return null;
  if (isHeldByWatermark(input, lease)) {
    const message = `The starting watermark of term ${lease.term} keeps the holder from signing, and would stop the next holder too.`;
    return {
      allows: () => false,
      refusal: refuse('NeedsOperator', message, `baton status ${config.id}`),
    };
  }
  if (!isInterrupted(input, lease)) return null;
  const next = `baton failover ${config.id}`;
  const needsOperator = (message: string): Refusal => refuse('NeedsOperator', message, next);
  const isApproved = (node: NodeId): boolean => isAlreadyApproved(lease, node);
  const index = attempts.findIndex(({ execution }) => execution === lease.claim);
  const claimAttempt = attempts[index];
  if (claimAttempt?.move?.fencesOnly === true) {
    return {
      allows: () => false,
      refusal: needsOperator(
        `An operator took term ${lease.term} to fence the holder while the fleet was frozen, so only an operator may finish it.`,
      ),
    };
  }
  // Another kind of proof would hide the record, and only an operator may accept that risk.
  if (hasFarRecord(input, lease)) {
    return {
      allows: () => false,
      refusal: needsOperator(
        'The record of the fenced node is far above the head of the chain. Read docs/runbooks/FailoverFailed.md#a-record-far-above-the-head before you fail over again.',
      ),
    };
  }
  if (claimAttempt?.end?.name === 'AttestationDeclined') {
    return {
      allows: (node) => node === lease.holder,
      refusal: needsOperator(
        `The attestation for term ${lease.term} was declined. Baton reinstates the holder when its guard reports again, and moves the key only on request.`,
      ),
    };
  }
  if (config.policy.mode === 'watch') {
    return {
      allows: isApproved,
      refusal: refuse(
        'CandidateNotReady',
        `Neither the candidate of term ${lease.term} nor the holder is ready. In mode watch, Baton chooses no other node.`,
        next,
      ),
    };
  }
  if (!attempts.slice(0, index < 0 ? undefined : index).some(isDenied)) return null;
  return {
    allows: isApproved,
    refusal: needsOperator(
      `A move to another node was denied. Baton finishes term ${lease.term} when its candidate or the holder is ready.`,
    ),
  };
};

/**
 * True if the last fence brought no proof and the holder is still silent. A command can stop its
 * guard and yet prove nothing. That guard could relinquish the term if it ran.
 */
export const isUnproven = (input: AssessInput, lease: Lease): boolean => {
  const end = input.attempts.find(({ execution }) => execution === lease.claim)?.end;
  return (
    lease.phase === 'FENCING' &&
    (end?.name === 'Unfenceable' || end?.name === 'AttestationExpired') &&
    input.request.cause.kind !== 'operator' &&
    input.silent.includes(lease.holder)
  );
};

export interface Restart {
  readonly term: Term;
  readonly claim: ExecutionName;
  readonly node: NodeId;
}

/**
 * A fence command stops and masks the holder's guard, so a healthy machine may look dead. If the
 * move cannot go on, it is worth starting that guard again. A command that arrived late can also
 * have stopped a holder that was reinstated meanwhile, and `baton undo` leaves one as its retirement
 * has fenced it.
 */
export const planRestart = (input: AssessInput, lease: Lease): Restart | undefined => {
  const { config, request, dryRun, frozen } = input;
  const { term, claim, holder, phase } = lease;
  const wasReinstated = phase === 'RELEASED' && !lease.evidence && input.verdict === 'failing';
  // A request for an attestation tells an operator to run the same command.
  const usesFenceCommand =
    acceptsEvidence(config.policy, 'stopped') || acceptsEvidence(config.policy, 'attested');
  // The client starts too, and with distinct keys it could then sign although it is proven fenced.
  const wasRetired = claim === endClaim && !hasDistinctKeys(config);
  const mayBeStopped = usesFenceCommand && (isMidMove(lease) || wasReinstated || wasRetired);
  const wantsHolder =
    (request.to ?? holder) === holder && !request.onward && request.lowerFloor !== true;
  const isAllowed = !dryRun && !frozen && (findRestriction(input, lease)?.allows(holder) ?? true);
  return mayBeStopped && wantsHolder && isAllowed ? { term, claim, node: holder } : undefined;
};
