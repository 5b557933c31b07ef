import type { ExecutionName } from '../../../core/safety/ids.ts';

/** Statistics of downtime and recovery time for `baton report`. Pure. */

export interface FailoverRun {
  readonly execution: ExecutionName;
  /** `failover`: a verdict or an alarm started it. */
  readonly kind: 'failover' | 'by-hand' | 'drill';
  readonly startedMs: number;
  /** SUCCEEDED, RUNNING, or the name of the failure state. */
  readonly end: string;
  /** It took the term, which stops the holder from signing. */
  readonly tookTerm: boolean;
  /** From its start until the new holder was seen signing, or null if that never happened. */
  readonly toSignatureMs: number | null;
  /** The part of that time spent waiting for approvers. */
  readonly askedMs: number;
  /** The downtime, or null unless the validator was down and signed again. */
  readonly downMs: number | null;
}

export interface DowntimeFigures {
  /** The number of executions that recorded a downtime. */
  readonly count: number;
  readonly medianMs: number;
  readonly longestMs: number;
  readonly totalMs: number;
}

export interface Figures {
  readonly runs: number;
  readonly drills: number;
  /** The number of runs by how they ended. */
  readonly ends: Readonly<Record<string, number>>;
  /** Finished runs that took the term. The objective applies to these. */
  readonly recoveries: number;
  /** This and `longestMs` are recovery times: see `recoveryMs`. */
  readonly medianMs: number | null;
  readonly longestMs: number | null;
  readonly downtime: DowntimeFigures | null;
  readonly within: number;
  /** The share of recoveries within the objective, from 0 to 1. Null if there were none. */
  readonly share: number | null;
}

/**
 * The time from the start of an execution to the new signature, which the objective applies to. The
 * holder keeps signing while a drill or a manual move waits for approval, so that wait is left out.
 */
export const recoveryMs = ({ kind, toSignatureMs, askedMs }: FailoverRun): number | null => {
  if (toSignatureMs === null) return null;
  return kind === 'failover' ? toSignatureMs : Math.max(0, toSignatureMs - askedMs);
};

/**
 * For an even count, the greater of the two middle values, so that the result is a time that really
 * occurred.
 */
const median = (sorted: readonly number[]): number | null =>
  sorted[Math.floor(sorted.length / 2)] ?? null;

const countByName = (names: readonly string[]): Record<string, number> =>
  Object.fromEntries(
    [...new Set(names)]
      .sort()
      .map((name) => [name, names.filter((other) => other === name).length]),
  );

const computeDowntime = (runs: readonly FailoverRun[]): DowntimeFigures | null => {
  const times = runs.flatMap(({ downMs }) => downMs ?? []).sort((a, b) => a - b);
  const medianMs = median(times);
  if (medianMs === null) return null;
  const totalMs = times.reduce((sum, ms) => sum + ms, 0);
  return { count: times.length, medianMs, longestMs: Math.max(...times), totalMs };
};

/**
 * @param objectiveMs the target time until a new holder signs. A run that took the term and was
 * never seen signing misses it.
 */
export const computeFigures = (runs: readonly FailoverRun[], objectiveMs: number): Figures => {
  const recoveries = runs.filter(({ tookTerm, end }) => tookTerm && end !== 'RUNNING');
  const times = recoveries.flatMap((run) => recoveryMs(run) ?? []).sort((a, b) => a - b);
  const within = times.filter((ms) => ms <= objectiveMs).length;
  return {
    runs: runs.length,
    drills: runs.filter(({ kind }) => kind === 'drill').length,
    ends: countByName(runs.map(({ end }) => end)),
    recoveries: recoveries.length,
    medianMs: median(times),
    longestMs: times.at(-1) ?? null,
    downtime: computeDowntime(runs),
    within,
    share: recoveries.length === 0 ? null : within / recoveries.length,
  };
};

/** A median that changed by no more than this share counts as the same. */
const trendTolerance = 0.1;

export const computeTrend = (
  now: Figures,
  before: Figures,
): 'faster' | 'slower' | 'same' | null => {
  if (now.medianMs === null || before.medianMs === null) return null;
  if (Math.abs(now.medianMs - before.medianMs) <= before.medianMs * trendTolerance) return 'same';
  return now.medianMs < before.medianMs ? 'faster' : 'slower';
};

const bars = '▁▂▃▄▅▆▇█';

/**
 * One bar for each downtime, oldest first, scaled to the longest. `×` marks a move that took the
 * term and was never seen signing.
 */
export const sparkline = (runs: readonly FailoverRun[]): string => {
  const times = runs
    .filter(
      ({ tookTerm, end, toSignatureMs, downMs }) =>
        downMs !== null || (tookTerm && end !== 'RUNNING' && toSignatureMs === null),
    )
    .toSorted((a, b) => a.startedMs - b.startedMs)
    .map(({ downMs }) => downMs);
  const maxMs = Math.max(1, ...times.map((ms) => ms ?? 0));
  return times
    .map((ms) =>
      ms === null ? '×' : bars[Math.min(bars.length - 1, Math.floor((ms / maxMs) * bars.length))],
    )
    .join('');
};
