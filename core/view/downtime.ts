import * as z from 'zod';
import type { Attempt } from '../failover/attempts.ts';
import { findStateExits, type HistoryEvent } from '../failover/history.ts';
import { formatDuration } from '../format.ts';
import { tryParseJson } from '../parse.ts';
import type { ValidatorSnapshot } from './snapshot.ts';

/**
 * Downtime is the time without a signature. Conclude measures it once for each execution, and
 * records it in the journal and in its own output. Every interface shows that figure.
 */

export const downtimeLabel = 'Downtime';

export const formatDowntime = (downMs: number): string =>
  `${downtimeLabel}: ${formatDuration(downMs)}.`;

type DowntimeFacts = Pick<ValidatorSnapshot, 'outage' | 'lease' | 'history' | 'attempts' | 'atMs'>;

/**
 * Counts from the first missed duty that Watch saw, or from the fence proof if that came first, as
 * in a switchover. It ends when Watch or Verify sees a signature again, or else now.
 * @returns null if the validator never stopped signing.
 */
export const measureDowntimeMs = (
  { outage, lease, history, attempts, atMs }: DowntimeFacts,
  execution: string,
): number | null => {
  const startedMs = attempts.find((attempt) => attempt.execution === execution)?.startedMs ?? atMs;
  const settledMs = history.find((entry) => entry.execution === execution)?.atMs;
  const untilMs = settledMs ?? atMs;
  const fencedMs = lease?.claim === execution ? lease.evidence?.atMs : undefined;
  const sinceFenceMs = fencedMs === undefined ? null : Math.max(0, untilMs - fencedMs);
  const backMs = outage?.backMs ?? Infinity;
  if (!outage?.sinceMs || outage.sinceMs > untilMs || backMs < startedMs) return sinceFenceMs;
  const endMs = Math.min(backMs, untilMs);
  if (fencedMs === undefined || settledMs === undefined) return endMs - outage.sinceMs;
  // The holder signed again before it was fenced, so there were two gaps.
  if (backMs < fencedMs) return endMs - outage.sinceMs + (sinceFenceMs ?? 0);
  return endMs - Math.min(outage.sinceMs, fencedMs);
};

/** The endings at which the validator signs again. */
const signingEnds: readonly string[] = [
  'Done',
  'Lowered',
  'Reinstated',
  'RejoinFailed',
  'WentBack',
  'Withdrawn',
];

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
