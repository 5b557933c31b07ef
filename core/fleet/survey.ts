import type { ValidatorConfig } from '../config/config.ts';
import type { ExcludedNodes } from '../drain/record.ts';
import type { PlacementFacts } from '../failover/placement/placement.ts';
import { describeActiveStandby, hasDistinctKeys } from '../failover/readiness/distinct-keys.ts';
import { getReadiness, moveKinds } from '../failover/readiness/standby.ts';
import { maxReportIntervalMs } from '../guard/pace.ts';
import type { WaitingRecord } from '../safety/approval.ts';
import type { NodeId, ValidatorId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import { findReleaseObstacle } from '../failover/readiness/own-key.ts';
import type { NodeReport } from '../safety/report.ts';
import { dayMs, durationMs, type EpochMs } from '../safety/time.ts';
import type { VerdictState } from '../watch/verdict.ts';
import type { ReportNotes } from '../guard/report-age.ts';

/**
 * Evaluates the fleet from what is in the table. The Survey function reads, and this file
 * interprets.
 */

/** The reports of one validator's nodes. They are read in quick succession, not atomically. */
export type ReportSnapshot = Readonly<Record<string, NodeReport | undefined>>;

/** The part of those reports that one survey stores for the next. */
export type ReportMarks = Readonly<
  Record<string, Pick<NodeReport, 'sequence' | 'height'> | undefined>
>;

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

const hasAdvanced = (node: NodeId, before: ReportMarks, after: ReportMarks): boolean =>
  (after[node]?.sequence ?? 0) > (before[node]?.sequence ?? 0);

/** The nodes whose sequence did not advance while they were polled. A single poll shows nothing. */
export const findSilentNodes = (
  nodes: readonly NodeId[],
  polls: readonly ReportMarks[],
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

/** The reports that one survey read. */
export interface ReportSnapshots {
  /**
   * The previous survey's snapshot, old enough that a live guard has reported since. Undefined if
   * there is none.
   */
  readonly before?: ReportMarks | undefined;
  /** Oldest first. */
  readonly polls: readonly ReportSnapshot[];
}

/** By then every live guard has reported again. */
const minNoteAgeMs = maxReportIntervalMs + 2_000;
/** Allows for one failed survey. After that, a newer report no longer shows that a guard is alive. */
const maxNoteAgeMs = 150_000;

/** What the previous survey saw, so that this one need not wait for the guards to report. */
export const recallReports = (
  note: { readonly reports: ReportNotes; readonly heads: readonly (number | null)[] } | undefined,
  nowMs: number,
): ReportMarks | undefined => {
  if (!note) return undefined;
  const ageMs = nowMs - note.reports.atMs;
  if (ageMs < minNoteAgeMs || ageMs > maxNoteAgeMs) return undefined;
  // Only the holder's height is stored, and only that is compared.
  const height = note.heads[0] ?? null;
  return Object.fromEntries(
    Object.entries(note.reports.nodes).map(([node, { sequence }]) => [node, { sequence, height }]),
  );
};

/**
 * The previous survey's snapshot counts for liveness. It does not count for detecting two signers,
 * because several handovers may have happened since.
 */
export const listAllSnapshots = ({ before, polls }: ReportSnapshots): readonly ReportMarks[] =>
  before === undefined ? polls : [before, ...polls];

/**
 * True while it is not yet known whether every guard is alive. A standby may be silent for almost
 * as long as all polls take.
 */
export const isLivenessUnknown = (
  nodes: readonly NodeId[],
  { before, polls }: ReportSnapshots,
): boolean =>
  before === undefined &&
  polls.length < maxSurveyPolls &&
  (polls.length < 2 || findSilentNodes(nodes, polls).length > 0);

/**
 * True if another poll could add information: a guard has not been polled for long enough, or a
 * second signer is not ruled out.
 * @param activeActive several signers are expected.
 */
export const shouldPollAgain = (
  nodes: readonly NodeId[],
  snapshots: ReportSnapshots,
  activeActive = false,
): boolean =>
  snapshots.polls.length < maxSurveyPolls &&
  (isLivenessUnknown(nodes, snapshots) ||
    (!activeActive && findContinuousSigners(nodes, snapshots.polls).length > 1));

/** Everything that the survey read about one validator. */
export interface SurveyedValidator extends ReportSnapshots, Pick<PlacementFacts, 'loads'> {
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly verdict?: VerdictState;
  /** False only if Step Functions reports that the execution in the lease's `claim` has ended. */
  readonly claimRunning: boolean;
  /** Nodes that were fenced and have not been readmitted. */
  readonly quarantined: readonly NodeId[];
  /** The newest approval or attestation record, in any state. */
  readonly open: WaitingRecord | undefined;
  readonly history: readonly { readonly atMs: number }[];
  /** The drained machines, which are expected to be down. */
  readonly excluded?: ExcludedNodes;
}

export interface SurveyResult {
  readonly validator: ValidatorId;
  readonly paused: boolean;
  readonly guardsSilent: readonly NodeId[];
  readonly guardUnarmed: boolean;
  readonly standbyNotReady: boolean;
  /** The nodes that appear to sign concurrently. Empty unless there are at least two. */
  readonly signers: readonly NodeId[];
  /** Why Baton cannot proceed without an operator, or null. */
  readonly needsPerson: string | null;
  readonly approvalWaitingSeconds: number;
  readonly drillAgeDays: number;
}

const noFindings = {
  guardsSilent: [],
  guardUnarmed: false,
  standbyNotReady: false,
  needsPerson: null,
  approvalWaitingSeconds: 0,
  drillAgeDays: 0,
} as const;

/** Whole days since `atMs`. Never negative, although the two times come from different clocks. */
export const daysSince = (atMs: number, nowMs: EpochMs): number =>
  Math.max(0, Math.floor((nowMs - atMs) / dayMs));

export const findSuspectedSigners = (
  nodes: readonly NodeId[],
  polls: readonly ReportSnapshot[],
): readonly NodeId[] => {
  const signing = findContinuousSigners(nodes, polls);
  return polls.length < maxSurveyPolls || signing.length < 2 ? [] : signing;
};

// Records from older versions have no creation time.
const waitingSeconds = ({ config, open }: SurveyedValidator, nowMs: EpochMs): number => {
  if (open?.state !== 'pending' || nowMs >= open.expiresAtMs) return 0;
  const sinceMs = open.createdAtMs ?? open.expiresAtMs - config.policy.approvalMs;
  return Math.max(0, Math.floor((nowMs - sinceMs) / 1_000));
};

const hasNoReadyStandby = (surveyed: SurveyedValidator, silent: readonly NodeId[]): boolean => {
  const { config, lease, excluded = {} } = surveyed;
  const polls = listAllSnapshots(surveyed);
  const reports = surveyed.polls.at(-1) ?? {};
  // Reports differ in age. A standby's last report was made after the first poll, so it must have
  // reached the height that the holder had before that poll.
  const head = polls[0]?.[lease.holder]?.height ?? null;
  const standbys = config.nodes.filter(({ id }) => id !== lease.holder && !excluded[id]);
  const state = { ...surveyed, reports, silent, head, drains: excluded, obstacle: null };
  const ready = standbys.filter(
    ({ id }) => getReadiness(state, id, { ...moveKinds.outage, ignoresKeys: true }).reason === null,
  );
  return standbys.length > 0 && ready.length === 0;
};

export const isUnarmed = ({
  config,
  lease,
  polls,
}: Pick<SurveyedValidator, 'config' | 'lease' | 'polls'>): boolean => {
  const report = polls.at(-1)?.[lease.holder];
  if (!report || lease.phase !== 'HELD' || config.policy.onControlPlaneLoss === 'hold') {
    return false;
  }
  return !report.armed || report.armedTerm !== lease.releasedTerm;
};

/** When the validator was enrolled. The lease shows that only until its first move. */
export const getEnrolledMs = ({ term, evidence }: Lease): number | undefined =>
  term === 1 ? evidence?.atMs : undefined;

// A validator with one node or distinct keys cannot be moved at will, and one without duties could
// not show that it was.
const drillAge = (
  { config, lease, history, verdict }: SurveyedValidator,
  nowMs: EpochMs,
): number => {
  if (config.nodes.length < 2 || hasDistinctKeys(config) || verdict === 'inactive') return 0;
  const [newest = getEnrolledMs(lease)] = history.map(({ atMs }) => atMs).sort((a, b) => b - a);
  return newest === undefined ? neverDays : Math.min(neverDays, daysSince(newest, nowMs));
};

/**
 * A standby's distress only disqualifies it as a candidate, which is counted separately. The
 * holder's distress needs an operator, and so does a key of its own on any node.
 */
const findOperatorNeed = (surveyed: SurveyedValidator): string | null => {
  const { config, lease, polls, claimRunning, verdict } = surveyed;
  // No signature can settle that term before the validator has duties again.
  const awaitsDuties = lease.phase === 'RELEASED' && verdict === 'inactive';
  if (lease.phase !== 'HELD' && !claimRunning && !awaitsDuties) {
    return `term ${lease.term} is ${lease.phase} and ${lease.claim} has ended`;
  }
  const last = polls.at(-1) ?? {};
  const active = config.nodes
    .filter(({ id }) => id !== lease.holder && lease.phase === 'HELD')
    .map(({ id, name }) =>
      describeActiveStandby(config, { name, report: last[id] }, last[lease.holder]),
    )
    .find(Boolean);
  if (active) return `${active.text} Next: ${active.command}`;
  const distress = last[lease.holder]?.distress ?? null;
  if (distress !== null) return `${lease.holder} reports a fault: ${distress}`;
  const reports = Object.values(last);
  return findReleaseObstacle({ config, lease, reports })?.message ?? null;
};

/**
 * Evaluates a validator that could be read. A pause silences every finding except two signers,
 * which can cost the stake even during maintenance.
 */
export const evaluateValidator = (
  surveyed: SurveyedValidator,
  options: { readonly paused: boolean; readonly nowMs: EpochMs },
): SurveyResult => {
  const { config, polls, lease, excluded = {} } = surveyed;
  const nodes = config.nodes.map(({ id }) => id);
  const base = {
    ...noFindings,
    validator: config.id,
    paused: options.paused,
    signers: findSuspectedSigners(nodes, polls),
  };
  if (options.paused) return base;
  const silent = findSilentNodes(nodes, listAllSnapshots(surveyed));
  return {
    ...base,
    guardsSilent: silent.filter((id) => id === lease.holder || !excluded[id]),
    guardUnarmed: isUnarmed(surveyed),
    standbyNotReady: hasNoReadyStandby(surveyed, silent),
    needsPerson: findOperatorNeed(surveyed),
    approvalWaitingSeconds: waitingSeconds(surveyed, options.nowMs),
    drillAgeDays: drillAge(surveyed, options.nowMs),
  };
};

/** With fewer signers than this, one more failure stops the validator. */
const minSigners = 2;

interface MemberFacts {
  readonly reports: ReportSnapshot;
  readonly silent: readonly string[];
  readonly excluded: ExcludedNodes;
}

/** The members that should sign but do not. Empty while enough others do. */
export const listMissingMembers = (
  config: ValidatorConfig,
  { reports, silent, excluded }: MemberFacts,
): NodeId[] => {
  const nodes = config.nodes.map(({ id }) => id);
  const signing = nodes.filter((id) => !silent.includes(id) && reports[id]?.signing === true);
  const inService = nodes.filter((id) => !excluded[id]);
  if (inService.length === 0) return signing.length > 0 ? [] : nodes;
  if (signing.length >= Math.min(minSigners, inService.length)) return [];
  return inService.filter((id) => !signing.includes(id));
};

/** The distress of the first member that reports any. */
const findMemberDistress = (
  config: ValidatorConfig,
  last: ReportSnapshot | undefined,
  ignored: readonly NodeId[],
): string | null => {
  const problems = config.nodes.flatMap(({ id, name }) => {
    const distress = ignored.includes(id) ? null : (last?.[id]?.distress ?? null);
    return distress === null ? [] : [`${name} (${id}) reports a fault: ${distress}`];
  });
  return problems[0] ?? null;
};

/**
 * Evaluates an active-active validator. Several signers are expected, and a member that does not
 * sign needs fixing.
 */
export const evaluateActiveActive = (
  surveyed: ReportSnapshots & Pick<SurveyedValidator, 'config' | 'excluded'>,
  { paused }: { readonly paused: boolean },
): SurveyResult => {
  const { config, polls, excluded = {} } = surveyed;
  const base = { ...noFindings, validator: config.id, paused, signers: [] };
  if (paused) return base;
  const nodes = config.nodes.map(({ id }) => id);
  const silent = findSilentNodes(nodes, listAllSnapshots(surveyed));
  const last = polls.at(-1);
  const drained = nodes.filter((id) => excluded[id]);
  return {
    ...base,
    guardsSilent: silent.filter((id) => !drained.includes(id)),
    standbyNotReady:
      listMissingMembers(config, { reports: last ?? {}, silent, excluded }).length > 0,
    needsPerson: findMemberDistress(config, last, [...silent, ...drained]),
  };
};

/**
 * Evaluates a validator with an unusable item. It needs an operator, and its reports are still
 * checked for two signers.
 */
export const evaluateBroken = (options: {
  readonly validator: ValidatorId;
  readonly paused: boolean;
  readonly reason: string;
  readonly nodes: readonly NodeId[];
  readonly polls: readonly ReportSnapshot[];
}): SurveyResult => ({
  ...noFindings,
  validator: options.validator,
  paused: options.paused,
  signers: findSuspectedSigners(options.nodes, options.polls),
  needsPerson: options.paused ? null : options.reason,
});
