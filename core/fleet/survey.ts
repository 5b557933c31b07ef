import type { ValidatorConfig } from '../config/config.ts';
import { hasDistinctKeys } from '../failover/readiness/distinct-keys.ts';
import type { NodeId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import { dayMs, durationMs, type EpochMs } from '../safety/time.ts';
import type { VerdictState } from '../watch/verdict.ts';

/**
 * What follows from polling the guards' reports. The check for two signers depends on nothing else,
 * neither on the survey's notes nor on a validator's list of problems.
 */

/** The reports of one validator's nodes. They are read in quick succession, not atomically. */
export type ReportSnapshot = Readonly<Record<string, NodeReport | undefined>>;

/**
 * Survey polls four times, so that a handover is never mistaken for two signers:
 *
 *     poll ── 12 s ── poll ── 12 s ── poll ── 12 s ── poll
 *
 * Two nodes are suspected only if both report signing in all four polls, and both sequences advance
 * between each pair of polls.
 *
 * Proof: suppose that A hands over to B and all four polls show both signing. The first shows B, so
 * B opened its gate before that poll ended. A report is delayed by at most a read timeout and the
 * previous write in the guard's queue, which is less than 12 s. Only the final report of a dead
 * guard can arrive later, because another report would need its acknowledgement. A's sequence
 * advanced between the second and third polls, and again afterwards. So that report was not final,
 * and was made after the first poll ended. A therefore signed after B opened, which is not a
 * handover.
 *
 * A holder reports more often than every 12 s. A standby reports at least once by the fourth poll.
 */
export const maxSurveyPolls = 4;
export const surveyPollIntervalMs = durationMs(12_000);

/** Represents "never" in a metric, which needs a number. */
export const neverDays = 9_999;

const hasAdvanced = (node: NodeId, before: ReportSnapshot, after: ReportSnapshot): boolean =>
  (after[node]?.sequence ?? 0) > (before[node]?.sequence ?? 0);

/** The nodes whose sequence did not advance while they were polled. A single poll shows nothing. */
export const findSilentNodes = (
  nodes: readonly NodeId[],
  polls: readonly ReportSnapshot[],
): readonly NodeId[] => {
  const [first, ...more] = polls;
  const last = more.at(-1);
  return first && last ? nodes.filter((node) => !hasAdvanced(node, first, last)) : [];
};

/** The nodes that reported signing in every poll, each time in a newer report. */
export const findContinuousSigners = (
  nodes: readonly NodeId[],
  polls: readonly ReportSnapshot[],
): readonly NodeId[] =>
  nodes.filter((node) =>
    polls.every((poll, index) => {
      const before = polls[index - 1];
      return poll[node]?.signing === true && (!before || hasAdvanced(node, before, poll));
    }),
  );

/** True while a second signer is not ruled out. */
export const shouldPollAgain = (
  nodes: readonly NodeId[],
  polls: readonly ReportSnapshot[],
): boolean => polls.length < maxSurveyPolls && findContinuousSigners(nodes, polls).length > 1;

/** The nodes that appear to sign concurrently. Empty unless there are at least two. */
export const findSuspectedSigners = (
  nodes: readonly NodeId[],
  polls: readonly ReportSnapshot[],
): readonly NodeId[] => {
  const signing = findContinuousSigners(nodes, polls);
  return polls.length < maxSurveyPolls || signing.length < 2 ? [] : signing;
};

/** Whole days since `atMs`. Never negative, although the two times come from different clocks. */
export const daysSince = (atMs: number, nowMs: EpochMs): number =>
  Math.max(0, Math.floor((nowMs - atMs) / dayMs));

/** When the validator was enrolled. The lease shows that only until its first move. */
export const getEnrolledMs = ({ term, evidence }: Lease): number | undefined =>
  term === 1 ? evidence?.atMs : undefined;

interface DrillFacts {
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly history: readonly { readonly atMs: number }[];
  readonly verdict: VerdictState | null;
}

/**
 * A validator with one node or distinct keys cannot be moved at will, and one without duties could
 * not show that it was.
 */
export const getDrillAgeDays = (
  { config, lease, history, verdict }: DrillFacts,
  nowMs: EpochMs,
): number => {
  if (config.nodes.length < 2 || hasDistinctKeys(config) || verdict === 'inactive') return 0;
  const [newest = getEnrolledMs(lease)] = history.map(({ atMs }) => atMs).sort((a, b) => b - a);
  return newest === undefined ? neverDays : Math.min(neverDays, daysSince(newest, nowMs));
};
