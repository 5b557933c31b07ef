import { hashOf } from '../canonical.ts';
import { personOf, type WaitingRecord } from '../safety/approval.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { type Attempt, basisOf } from './attempts.ts';
import type { Plan } from './plan.ts';

/** A validator has one open question at a time. The watch repeats one that nobody answered. */

/**
 * Whether a plan gives way to the question of another running execution. Otherwise it replaces that
 * question: the old plan can no longer be carried out, or a person asks for another move.
 */
export const givesWay = (
  plan: Plan,
  open: Pick<WaitingRecord, 'purpose' | 'state' | 'term'>,
  move: Attempt['move'],
): boolean => {
  if (open.purpose === 'attestation') {
    return open.state === 'pending' && (open.term ?? 0) >= plan.term;
  }
  if (move?.basis !== basisOf(plan)) return false;
  if (plan.cause.kind !== 'operator') return true;
  return move.to === plan.candidate && move.lowersFloor === (plan.lower !== undefined);
};

/** Every watcher gives the repeat of one execution the same name, so it starts once. */
export const episodeAfter = (execution: ExecutionName): string =>
  `again-${hashOf(execution).slice(0, 8)}`;

export const isRepeat = (execution: string): boolean => /\.t\d+\.again-/.test(execution);

const firstPauseMs = 60_000;
const longestPauseMs = 1_800_000;
/** From a question's deadline until its execution has noted the end. */
const endingMs = 30_000;

/** A repeat that fails before it reaches anybody leaves the question unanswered. */
const isUnanswered = ({ execution, end }: Attempt): boolean =>
  [
    'Expired',
    'AttestationExpired',
    ...(isRepeat(execution) ? ['Refused', 'AssessFailed', 'ApprovalFailed'] : []),
  ].includes(end?.name ?? '');

/** These gave way to another execution, which speaks for them. */
export const gaveWay = ({ end }: Attempt): boolean =>
  end?.name === 'Joined' || end?.name === 'Replaced';

export type Asking =
  /** `first`: the watch asks once for this outage, unless it has done so. */
  | { readonly state: 'first' | 'open' | 'denied' }
  | { readonly state: 'again'; readonly atMs: number; readonly after: ExecutionName };

/** What the watch does about a validator that has been unwell since `beganMs`. */
export const askingOf = (
  attempts: readonly Attempt[],
  { beganMs, nowMs }: { readonly beganMs: number; readonly nowMs: number },
): Asking => {
  const tried = attempts.filter(
    (one) =>
      (one.move !== undefined || isRepeat(one.execution)) &&
      !gaveWay(one) &&
      (one.end?.atMs ?? Infinity) >= beganMs,
  );
  const [last] = tried;
  if (!last) return { state: 'first' };
  const { end, move } = last;
  if (!end) return { state: nowMs < (move?.answerByMs ?? -Infinity) + endingMs ? 'open' : 'first' };
  // Whoever denies their own request only withdraws it.
  if (end.name === 'Denied' && end.answeredBy.at(-1) !== personOf(last.askedBy)) {
    return { state: 'denied' };
  }
  if (!isUnanswered(last)) return { state: 'first' };
  const pauseMs = firstPauseMs * 2 ** (tried.filter(isUnanswered).length - 1);
  return {
    state: 'again',
    atMs: end.atMs + Math.min(pauseMs, longestPauseMs),
    after: last.execution,
  };
};
