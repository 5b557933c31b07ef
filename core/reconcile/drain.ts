import { describePowerCuts, type MoveProgress } from '../drain/moves.ts';
import type { DrainObstacle } from '../drain/obstacles.ts';
import { getDrainProgress, type DrainFacts, type DrainProgress } from '../drain/progress.ts';
import {
  formatMachineNames,
  getRetryCommand,
  getUndoCommand,
  type DrainEnd,
} from '../drain/record.ts';
import { truncateText, type Attempt } from '../failover/attempts.ts';
import type { Frozen } from '../failover/limits/breaker.ts';
import type { Pause } from '../failover/limits/pause.ts';
import { getPrincipalName } from '../safety/approval.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { formatUtc } from '../safety/time.ts';
import { endWithPeriod, pluralize } from '../format.ts';
import { listUnrecordedEnds, type ExecutionStatus } from './executions.ts';

/**
 * The next step of a running drain or return. It depends only on the stored state, so a second or a
 * restarted watcher takes the same step, and the record's version lets only one of them store it.
 *
 *     wave 1 ─▶ wave 2 ─▶ … ─▶ nothing in the way ─▶ exclude strictly ─▶ still nothing ─▶ safe
 */

export interface ObservedDrain extends DrainFacts {
  readonly frozen: Frozen | null;
  /** The pauses of the validators that still wait. Needed only if `isTurnDue`. */
  readonly pauses: ReadonlyMap<string, Pause>;
  /** What the workflow engine reported. An execution that is not here counts as running. */
  readonly executions: ReadonlyMap<ExecutionName, ExecutionStatus | { readonly state: 'missing' }>;
  /**
   * The executions that may be taking a term towards the machines. They must have been looked for
   * after `record` was read, and before the leases in `machines`. Null if they were not.
   */
  readonly contenders: readonly string[] | null;
}

export type DrainStep =
  /** `Settling` waits for something outside the list, and each of its polls reads the fleet. */
  | { readonly kind: 'wait'; readonly reason: 'Moving' | 'Settling' }
  /**
   * Stores `started`, and then starts the moves. `upcoming` is the rest of a wave that begins now.
   * Their guards are woken meanwhile, so that Assess need not wait for them.
   */
  | {
      readonly kind: 'advance';
      readonly started: number;
      readonly moves: readonly MoveProgress[];
      readonly upcoming: readonly MoveProgress[];
    }
  /** Starts the moves whose watcher stopped between those two steps. */
  | { readonly kind: 'start'; readonly moves: readonly MoveProgress[] }
  | { readonly kind: 'record'; readonly move: MoveProgress; readonly attempt: Attempt }
  | { readonly kind: 'begin-check' }
  | { readonly kind: 'exclude-strictly' }
  | { readonly kind: 'end'; readonly end: DrainEnd };

/** Each move rehearses and then creates a grant, and KMS allows 50 such requests a second. */
export const maxStartsPerSecond = 25;
/** How long a drain waits for an unfinished move that is not its own. */
export const maxSettleMs = 120_000;
/**
 * TakeTerm reads the exclusion and writes the lease in one invocation, of at most 30 s. Twice that
 * after the exclusion became strict, no invocation that missed it is left.
 */
export const maxTakeTermMs = 60_000;
const maxListed = 5;
const maxMessageLength = 1_500;

/** True if more moves may start: the rest of this wave, or the next one once this one signs. */
export const isTurnDue = ({ drain, moves }: DrainProgress): boolean => {
  const next = moves[drain.started];
  return (
    next !== undefined &&
    moves.every(({ wave, state }) => wave >= next.wave || state === 'moved' || state === 'skipped')
  );
};

/** Since when every machine of the drain is strictly excluded. Undefined if one is not. */
export const getStrictSinceMs = ({
  record,
  drain,
}: Pick<DrainFacts, 'record' | 'drain'>): number | undefined => {
  const times = drain.machines.map(
    ({ id }) => record.exclusions.find(({ node }) => node === id)?.strictSinceMs,
  );
  return times.every((atMs) => atMs !== undefined) ? Math.max(...times) : undefined;
};

type Ending = Omit<DrainEnd, 'atMs'>;

const toEnd = (
  { drain, batch, nowMs }: ObservedDrain,
  { moves }: DrainProgress,
  ending: Ending,
): DrainStep => {
  const moved = moves.filter(({ state }) => state === 'moved').length;
  const moving = moves.filter(({ state }) => state === 'moving').length;
  const underWay = moving === 0 ? '' : ` so far, with ${moving} more under way`;
  const count =
    moves.length === 0
      ? ''
      : `Moved ${moved} of ${pluralize(moves.length, 'validator')}${underWay}. `;
  const cuts = describePowerCuts(
    drain,
    moves,
    ({ from }) => batch.nodes.find(({ id }) => id === from)?.name ?? from,
  );
  const message = truncateText(
    `${count}${cuts === null ? '' : `${cuts} `}${ending.message}`,
    maxMessageLength,
  );
  return { kind: 'end', end: { ...ending, message, atMs: nowMs } };
};

type Stop = Pick<DrainEnd, 'message' | 'next' | 'failed'>;

const findFailure = ({ batch, drain }: ObservedDrain, { moves }: DrainProgress): Stop | null => {
  const next = getRetryCommand(drain);
  const failed = moves.find(({ state }) => state === 'failed');
  if (failed) {
    const reason = endWithPeriod(failed.message ?? 'no reason was recorded');
    const message = `The move of ${failed.validator} did not succeed: ${reason}`;
    // A retry might meet the same obstacle, and only after another approval.
    return { message, next: failed.next ?? next, failed: failed.validator };
  }
  const [lead] = moves;
  if (lead?.state !== 'skipped' || batch.policies.length === 0) return null;
  const message = `The approval was requested with the move of ${lead.validator}, which is out of date: ${lead.message}`;
  return { message, next };
};

/** Why the moves that still wait must not start. */
const findHold = (observed: ObservedDrain, { moves }: DrainProgress): Stop | null => {
  const { batch, drain, record, frozen, pauses, nowMs } = observed;
  const waiting = moves.filter(({ state }) => state === 'waiting');
  if (waiting.length === 0) return null;
  const next = getRetryCommand(drain);
  if (frozen) return { message: frozen.sentence, next: 'baton breaker' };
  if (nowMs >= batch.expiresAtMs) {
    return { message: `The list expired at ${formatUtc(batch.expiresAtMs)}.`, next };
  }
  const drained = new Set(record.exclusions.map(({ node }) => node));
  for (const { validator, to } of waiting) {
    const pause = pauses.get(validator);
    if (pause) {
      const message = `${validator} was paused by ${getPrincipalName(pause.by)}: ${endWithPeriod(pause.reason)}`;
      return { message, next: `baton resume ${validator}` };
    }
    if (drained.has(to)) {
      const name = batch.nodes.find(({ id }) => id === to)?.name ?? to;
      return { message: `${validator} was to move to ${name}, which is now drained too.`, next };
    }
  }
  return null;
};

/** Repairs what a stopped watcher or a stopped execution has left undone. */
const findRepair = (observed: ObservedDrain, { moves }: DrainProgress): DrainStep | null => {
  const { drain, executions, nowMs } = observed;
  const unstarted: MoveProgress[] = [];
  for (const move of moves) {
    const status = executions.get(move.execution);
    if (move.state !== 'moving' || !status) continue;
    const { lease, attempt: known } = observed.moves.get(move.validator) ?? {};
    if (status.state === 'missing' && !known && lease?.claim !== move.execution) {
      unstarted.push(move);
      continue;
    }
    const lost = { state: 'ended', name: 'Lost', atMs: nowMs } as const;
    const ended = new Map([[move.execution, status.state === 'missing' ? lost : status]]);
    const [attempt] = lease
      ? listUnrecordedEnds(
          {
            lease,
            attempts: known ? [known] : [],
          },
          ended,
        )
      : [];
    if (attempt) return { kind: 'record', move, attempt: { ...attempt, askedBy: drain.by } };
  }
  if (unstarted.length === 0) return null;
  return { kind: 'start', moves: unstarted.slice(0, maxStartsPerSecond) };
};

const decideTurn = ({ drain, nowMs }: ObservedDrain, progress: DrainProgress): DrainStep => {
  const rest = progress.moves.slice(drain.started);
  const isSameWave = rest[0]?.wave === progress.wave;
  if (!isTurnDue(progress) || (isSameWave && nowMs - drain.advancedAtMs < 1_000)) {
    return { kind: 'wait', reason: 'Moving' };
  }
  const inWave = rest.filter(({ wave }) => wave === rest[0]?.wave);
  const turn = inWave.slice(0, maxStartsPerSecond);
  return {
    kind: 'advance',
    started: drain.started + turn.length,
    moves: turn.filter(({ state }) => state === 'waiting'),
    upcoming: isSameWave ? [] : inWave.slice(turn.length),
  };
};

const describeObstacles = (obstacles: readonly DrainObstacle[]): string => {
  const listed = obstacles.slice(0, maxListed).map(({ message }) => message);
  const more = obstacles.length - listed.length;
  const rest = `${pluralize(more, 'more obstacle remains', 'more obstacles remain')}.`;
  return [...listed, ...(more > 0 ? [rest] : [])].join(' ');
};

/** True if only the search for contenders stands between the drain and "safe to reboot". */
export const isReadyToConfirm = (facts: DrainFacts): boolean => {
  const { state, obstacles } = getDrainProgress(facts);
  return state === 'checking' && obstacles.length === 0 && getStrictSinceMs(facts) !== undefined;
};

const decideSafety = (observed: ObservedDrain, progress: DrainProgress): DrainStep => {
  const { drain, machines, contenders, nowMs } = observed;
  const { obstacles } = progress;
  const [first] = obstacles;
  if (first) {
    const mayPass = obstacles.every(({ code }) => code === 'MoveUnderWay');
    if (mayPass && drain.checkingSinceMs === undefined) return { kind: 'begin-check' };
    if (mayPass && nowMs - (drain.checkingSinceMs ?? nowMs) < maxSettleMs) {
      return { kind: 'wait', reason: 'Settling' };
    }
    const message = describeObstacles(obstacles);
    return toEnd(observed, progress, { state: 'blocked', message, next: first.next });
  }
  if (machines === null) return { kind: 'wait', reason: 'Moving' };
  if (getStrictSinceMs(observed) === undefined) return { kind: 'exclude-strictly' };
  if (contenders === null || contenders.length > 0) return { kind: 'wait', reason: 'Settling' };
  return toEnd(observed, progress, {
    state: 'safe',
    message: `Baton moves no key to ${formatMachineNames(drain.machines)} until the drain is undone.`,
    next: getUndoCommand(drain.machines),
  });
};

export const decideDrain = (observed: ObservedDrain): DrainStep => {
  const progress = getDrainProgress(observed);
  const stop = findFailure(observed, progress) ?? findHold(observed, progress);
  if (stop) return toEnd(observed, progress, { state: 'stopped', ...stop });
  if (progress.state !== 'checking' || observed.drain.started < progress.moves.length) {
    return findRepair(observed, progress) ?? decideTurn(observed, progress);
  }
  if (observed.drain.kind === 'drain') return decideSafety(observed, progress);
  const message = 'The return is complete.';
  return toEnd(observed, progress, { state: 'done', message, next: 'baton status' });
};
