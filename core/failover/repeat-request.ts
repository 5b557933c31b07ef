import { hashJson } from '../canonical.ts';
import { getPrincipalName, type WaitingRecord } from '../safety/approval.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { type Attempt, hashPlanBasis } from './attempts.ts';
import type { Plan } from './plan.ts';

/**
 * A validator has at most one pending request for operators. Watch repeats a request that expired
 * without a decision.
 */

/**
 * True if a new plan yields to the pending request of another running execution. Otherwise it
 * replaces that request, because the old plan can no longer be carried out or an operator has
 * requested a different move.
 */
export const yieldsToPending = (
  plan: Plan,
  pending: Pick<WaitingRecord, 'purpose' | 'state' | 'term'>,
  move: Attempt['move'],
): boolean => {
  if (pending.purpose === 'attestation') {
    return pending.state === 'pending' && (pending.term ?? 0) >= plan.term;
  }
  if (move?.basis !== hashPlanBasis(plan)) return false;
  if (plan.cause.kind !== 'operator') return true;
  return move.to === plan.candidate && move.lowersFloor === (plan.lower !== undefined);
};

/** Every watcher derives the same name for the repeat of an execution, so it starts only once. */
export const getRepeatEpisode = (execution: ExecutionName): string =>
  `again-${hashJson(execution).slice(0, 8)}`;

export const isRepeat = (execution: string): boolean => /\.t\d+\.again-/.test(execution);

const initialBackoffMs = 60_000;
const maxBackoffMs = 1_800_000;
/** The time from a request's deadline until its execution has recorded its end. */
const concludeGraceMs = 30_000;

/** A repeat that fails before it reaches an approver leaves the request undecided. */
const isUnanswered = ({ execution, end }: Attempt): boolean =>
  [
    'Expired',
    'AttestationExpired',
    ...(isRepeat(execution) ? ['Refused', 'AssessFailed', 'ApprovalFailed'] : []),
  ].includes(end?.name ?? '');

/** True if the attempt yielded to another execution, whose outcome counts instead. */
export const hasYielded = ({ end }: Attempt): boolean =>
  end?.name === 'Joined' || end?.name === 'Replaced';

export type RepeatDecision =
  /** `first`: Watch starts one request for this outage, unless it already has. */
  | { readonly state: 'first' | 'open' | 'denied' }
  | { readonly state: 'again'; readonly atMs: number; readonly after: ExecutionName };

/**
 * Decides whether Watch requests a failover again for a validator that has been unhealthy since
 * `beganMs`.
 */
export const decideRepeat = (
  attempts: readonly Attempt[],
  { beganMs, nowMs }: { readonly beganMs: number; readonly nowMs: number },
): RepeatDecision => {
  const relevant = attempts.filter(
    (attempt) =>
      (attempt.move !== undefined || isRepeat(attempt.execution)) &&
      !hasYielded(attempt) &&
      (attempt.end?.atMs ?? Infinity) >= beganMs,
  );
  const [last] = relevant;
  if (!last) return { state: 'first' };
  const { end, move } = last;
  if (!end)
    return { state: nowMs < (move?.answerByMs ?? -Infinity) + concludeGraceMs ? 'open' : 'first' };
  // An operator who denies their own request only withdraws it.
  if (end.name === 'Denied' && end.answeredBy.at(-1) !== getPrincipalName(last.askedBy)) {
    return { state: 'denied' };
  }
  if (!isUnanswered(last)) return { state: 'first' };
  const backoffMs = initialBackoffMs * 2 ** (relevant.filter(isUnanswered).length - 1);
  return {
    state: 'again',
    atMs: end.atMs + Math.min(backoffMs, maxBackoffMs),
    after: last.execution,
  };
};
