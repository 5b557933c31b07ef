import * as z from 'zod';
import { longVerifyMs } from '../failover/assess/unsettled.ts';
import type { Attempt } from '../failover/attempts.ts';
import { findStateExits, type HistoryEvent } from '../failover/history.ts';
import { formatDuration } from '../format.ts';
import { tryParseJson } from '../parse.ts';
import { measureEnded, measureSoFar } from '../watch/gap.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';

/**
 * Downtime is the time without a signature. Conclude measures it once for each execution, and
 * records it in the journal and in its own output. Every interface shows that figure.
 */

export const downtimeLabel = 'Downtime';

export const formatDowntime = (downMs: number): string =>
  `${downtimeLabel}: ${formatDuration(downMs)}.`;

type DowntimeFacts = Pick<ValidatorSnapshot, 'outage' | 'lease' | 'history' | 'attempts' | 'atMs'>;

/** The endings at which the validator signs again. */
const signingEnds: readonly string[] = [
  'Done',
  'Lowered',
  'Reinstated',
  'RejoinFailed',
  'WentBack',
  'Withdrawn',
];

/**
 * The downtime of the outage that Watch saw during this execution.
 * @param ending its name, once the execution has one. It tells whether the outage goes on.
 * @returns null if Watch saw no missed duty, or the figure might be wrong by over two duties.
 */
export const measureDowntimeMs = (
  { outage, lease, history, attempts, atMs }: DowntimeFacts,
  execution: string,
  ending = 'Done',
): number | null => {
  const startedMs = attempts.find((attempt) => attempt.execution === execution)?.startedMs ?? atMs;
  const settledMs = history.find((entry) => entry.execution === execution)?.atMs;
  const gap = outage?.gap;
  if (!gap || gap.stop.atMs > (settledMs ?? atMs)) return null;
  if (gap.resume && gap.resume.atMs < startedMs) return null;
  if (settledMs === undefined) {
    return signingEnds.includes(ending) ? measureEnded(gap) : measureSoFar(gap, atMs);
  }
  // A holder that got its key back has no proof, so the start of the execution bounds Verify's wait.
  const fencedMs = lease?.claim === execution ? lease.evidence?.atMs : undefined;
  const wasPolling = settledMs - (fencedMs ?? startedMs) < longVerifyMs;
  return measureEnded(gap, wasPolling ? settledMs : undefined);
};

/** The downtime of an attempt that restored signing, or null for any other. */
export const getAttemptDowntimeMs = (attempt: Attempt | undefined): number | null =>
  attempt?.end && signingEnds.includes(attempt.end.name) ? attempt.end.downMs : null;

const concluded = z.object({ downMs: z.number() });

/**
 * The downtime of an execution that restored signing, or null for any other.
 * @param attempt its entry in the journal, because earlier releases recorded the figure only there.
 */
export const findDowntimeMs = (events: readonly HistoryEvent[], attempt?: Attempt): number | null =>
  tryParseJson(concluded, findStateExits(events, 'Conclude').at(-1)?.output)?.downMs ??
  getAttemptDowntimeMs(attempt);

/**
 * The downtime of a settled move. Its execution runs on through the quarantine, and until it ends
 * the figure is measured in the same way in which Conclude will.
 */
export const getMoveDowntimeMs = (facts: DowntimeFacts, execution: string): number | null => {
  const attempt = facts.attempts.find((entry) => entry.execution === execution);
  if (!attempt || attempt.end) return getAttemptDowntimeMs(attempt);
  const isSettled = facts.lease?.claim === execution && facts.lease.phase === 'HELD';
  return isSettled ? measureDowntimeMs(facts, execution) : null;
};
