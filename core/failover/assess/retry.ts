import type { ExecutionName, NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import { isMidMove } from '../../safety/resumption.ts';
import { reportsFailure } from '../../watch/halted-chain.ts';
import {
  type Attempt,
  countTries,
  getEndReason,
  hasYielded,
  isByWatch,
  isDenied,
} from '../attempts.ts';
import { isPlacementKnown } from '../placement/placement.ts';
import { getLimitEndMs } from './validator-limits.ts';
import { getReadiness, moveKinds, type StandbyFacts } from '../readiness/standby.ts';

/**
 * When Watch tries again after an execution that did not restore the validator. Watch acts on this
 * plan and `baton status` prints it, so the two cannot disagree.
 */

export interface RetryFacts extends StandbyFacts {
  readonly lease: Lease;
  /** Newest first. */
  readonly attempts: readonly Attempt[];
  /** The settled failovers. */
  readonly history: readonly { readonly execution: string; readonly atMs: number }[];
  /**
   * The current outage, or null while the validator signs. `first` names its first execution, if
   * the caller knows it.
   */
  readonly outage: { readonly beganMs: number; readonly first?: ExecutionName } | null;
}

export type RetryPlan =
  | { readonly state: 'first' }
  | { readonly state: 'retry'; readonly atMs: number; readonly after: Attempt }
  /** Nothing starts until the next outage, unless an operator starts it. */
  | { readonly state: 'denied' | 'dry-run'; readonly after: Attempt };

interface Backoff {
  readonly initialMs: number;
  readonly maxMs: number;
}

/** Fast at first, because the validator is down. Also applies to every unknown ending. */
const temporary: Backoff = { initialMs: 2_000, maxMs: 120_000 };
/** The cause lasts until an operator changes something. */
const lasting: Backoff = { initialMs: 60_000, maxMs: 600_000 };
/** Each try pages the approvers again. */
const unanswered: Backoff = { initialMs: 60_000, maxMs: 1_800_000 };

/** The validators of a lost machine that is back need time to catch up, and each would page alone. */
const catchingUp: Backoff = { initialMs: 30_000, maxMs: 120_000 };

/** A holder that kept failing, and signed whenever Assess looked, is now down for good. */
const relapsed: Backoff = { initialMs: 2_000, maxMs: 4_000 };

const backoffByReason: Readonly<Record<string, Backoff>> = {
  Expired: unanswered,
  AttestationExpired: unanswered,
  Denied: lasting,
  AttestationDeclined: lasting,
  CircuitBreaker: lasting,
  DryRun: lasting,
  EvidenceImpossible: lasting,
  KeyMissing: lasting,
  NeedsOperator: lasting,
  NoCandidate: lasting,
  TableReplaced: lasting,
  Watching: lasting,
};

/**
 * The back-off shrinks by this factor once its cause has visibly gone. It does not drop to zero,
 * because Assess may see more than Watch does.
 */
const clearedSpeedUp = 16;

/**
 * An end is stamped by another clock than the outage, which each watcher also notices in its own
 * round. A denial that is this much older than the outage still belongs to it, unless an operator
 * made the request: that may have been about a validator that still signed.
 */
export const denialMarginMs = 10_000;

const isDeniedInOutage = (attempt: Attempt, outage: RetryFacts['outage']): boolean =>
  outage !== null &&
  isByWatch(attempt) &&
  isDenied(attempt) &&
  (attempt.end?.atMs ?? 0) >= outage.beganMs - denialMarginMs;

/** The attempts at the current outage or unfinished term, newest first. */
export const listCurrentAttempts = (
  facts: Pick<RetryFacts, 'lease' | 'attempts' | 'history' | 'outage'>,
): Attempt[] => {
  const { lease, attempts, history, outage } = facts;
  const indexOf = (name: string | undefined): number =>
    attempts.findIndex(({ execution }) => execution === name);
  const claimIndex = indexOf(lease.claim);
  const isSettled = lease.phase === 'HELD';
  const settledMs = Math.max(-Infinity, ...history.map(({ atMs }) => atMs));
  const firstIndex = indexOf(outage?.first);
  // If this watcher's first execution joined another request, that request began the outage.
  const joinedIndex =
    attempts[firstIndex]?.end?.name === 'Joined'
      ? attempts.findIndex(
          (attempt, index) => index > firstIndex && attempt.move && !hasYielded(attempt),
        )
      : -1;
  const oldestIndex = Math.max(firstIndex, joinedIndex, isSettled ? -1 : claimIndex);
  return attempts.filter((attempt, index) => {
    const wasSettled = (claimIndex >= 0 && index >= claimIndex) || attempt.startedMs < settledMs;
    if (isSettled && wasSettled) return false;
    // An operator's refused request says nothing about what Watch should do.
    if (!isByWatch(attempt) && !attempt.move && index !== claimIndex) return false;
    const lastSeenMs = attempt.end?.atMs ?? attempt.move?.answerByMs ?? attempt.startedMs;
    const isInOutage =
      lastSeenMs >= (outage?.beganMs ?? Infinity) || isDeniedInOutage(attempt, outage);
    return index <= oldestIndex || isInOutage;
  });
};

/**
 * A denial or a dry run ends the retries for one outage. An unfinished move is still retried,
 * because its holder may come back: Assess then allows only what was not denied.
 */
const findHold = (
  { lease, outage }: RetryFacts,
  current: readonly Attempt[],
): RetryPlan | undefined => {
  if (isMidMove(lease) || !outage) return undefined;
  const after = current.find(
    (attempt) =>
      !hasYielded(attempt) &&
      (attempt.move !== undefined || ['Denied', 'DryRun'].includes(getEndReason(attempt))),
  );
  if (!after) return undefined;
  const isOfThisOutage =
    lease.phase === 'HELD' ||
    (after.end?.atMs ?? -Infinity) >= outage.beganMs ||
    isDeniedInOutage(after, outage);
  if (!isOfThisOutage) return undefined;
  if (isDenied(after)) return { state: 'denied', after };
  return getEndReason(after) === 'DryRun' ? { state: 'dry-run', after } : undefined;
};

/** Whether the node is known to be able to take the key. */
export const isNodeReady = (facts: Omit<RetryFacts, 'outage'>, node: NodeId): boolean =>
  (node === facts.lease.holder ? isMidMove(facts.lease) : isPlacementKnown(facts)) &&
  getReadiness(facts, node, moveKinds.outage).reason === null;

/** True if what stopped the last attempt has visibly gone. */
const isCleared = (facts: RetryFacts, after: Attempt): boolean => {
  const reason = getEndReason(after);
  const { lease, outage, reports, silent } = facts;
  if (reason === 'CandidateNotReady' || after.move?.askedFor?.includes('drain'))
    return facts.config.nodes.some(({ id }) => isNodeReady(facts, id));
  // Watch starts nothing during a pause or a freeze, so it tries again only once that has ended.
  if (reason === 'Paused' || reason === 'FleetFrozen') return true;
  if (reason === 'Watching') return facts.config.policy.mode !== 'watch';
  if (reason === 'Unfenceable' && facts.config.policy.evidence.includes('attested')) return true;
  // The holder signs after all, so only the lease remains to be settled.
  if (lease.phase === 'RELEASED') return outage === null && reason !== 'DryRun';
  // The holder that could not be fenced is back, and has given the proof itself.
  return (
    lease.phase === 'FENCING' &&
    reports[lease.holder]?.relinquished?.term === lease.term &&
    !silent.includes(lease.holder)
  );
};

/** True if a try before the end of the limits would only be refused. */
const waitsForLimits = ({ config, outage }: RetryFacts, reason: string): boolean =>
  outage !== null &&
  (reason === 'CoolDown' ||
    reason === 'CircuitBreaker' ||
    (reason === 'NotSigning' && config.policy.approvers.length === 0));

const getBackoff = ({ lease, silent, reports }: RetryFacts, after: Attempt): Backoff => {
  const reason = getEndReason(after);
  const isHolderBack = lease.phase === 'HELD' && !silent.includes(lease.holder);
  if (reason === 'Withdrawn' && isHolderBack && !after.move?.askedFor) return catchingUp;
  if (reason === 'Recovered' && (!isHolderBack || reportsFailure(reports[lease.holder])))
    return relapsed;
  return backoffByReason[reason] ?? temporary;
};

/** The caller must have checked that no execution is working on the validator. */
export const planRetry = (facts: RetryFacts): RetryPlan => {
  const current = listCurrentAttempts(facts);
  const hold = findHold(facts, current);
  if (hold) return hold;
  const [newest] = current;
  if (!newest) return { state: 'first' };
  const after = current.find((attempt) => !hasYielded(attempt)) ?? newest;
  const reason = getEndReason(after);
  const endMs = Math.max(...current.map(({ end, startedMs }) => end?.atMs ?? startedMs));
  const limitEndMs = getLimitEndMs(facts, endMs);
  const isLimited = limitEndMs > endMs && limitEndMs < Infinity;
  if (isLimited && waitsForLimits(facts, reason))
    return { state: 'retry', atMs: limitEndMs, after };

  const { initialMs, maxMs } = getBackoff(facts, after);
  const tries = current
    .filter((attempt) => getEndReason(attempt) === reason)
    .reduce((sum, attempt) => sum + countTries(attempt), 0);
  const backoffMs = Math.min(maxMs, initialMs * 2 ** (tries - 1));
  const delayMs = isCleared(facts, after) ? backoffMs / clearedSpeedUp : backoffMs;
  // A request that nobody answered must not outlast the limit that called for it.
  const latestMs = isLimited && after.move?.askedFor ? limitEndMs : Infinity;
  return { state: 'retry', atMs: Math.min(latestMs, endMs + Math.ceil(delayMs)), after };
};
