import type { ConditionType } from '../config/health.ts';
import type { Lease } from '../safety/lease.ts';
import { dayMs } from '../safety/time.ts';
import type { Outage } from '../watch/outage.ts';
import { getSeverityRank, type TrackedCondition } from './record.ts';
import { missedDutyTypes } from './stored.ts';

/** A validator that stops raises several conditions, which together are one outage. */

/** The steps by which an outage gets worse, from first to last. */
const milestones = ['stopped', 'penalty', 'leaving', 'removed'] as const;
type Milestone = (typeof milestones)[number];

const milestoneByType: Partial<Record<ConditionType, Milestone>> = {
  NotSigning: 'stopped',
  Delinquent: 'stopped',
  PenaltyAhead: 'penalty',
  LeavingSet: 'leaving',
  Jailed: 'removed',
  NotInSet: 'removed',
};

const getMilestone = ({ type, severity }: TrackedCondition): Milestone | undefined =>
  severity === 'critical' ? milestoneByType[type] : undefined;

/** Each of these pages once, even if the incident already has that severity. */
export const listMilestones = (condition: TrackedCondition): string[] =>
  condition.endpoints ?? [getMilestone(condition) ?? []].flat();

/** For a sort that puts the worst first. */
export const compareConditions = (a: TrackedCondition, b: TrackedCondition): number => {
  const getStep = (condition: TrackedCondition): number =>
    milestones.findIndex((milestone) => milestone === getMilestone(condition));
  return getSeverityRank(b.severity) - getSeverityRank(a.severity) || getStep(b) - getStep(a);
};

/** The validator does not sign while this holds. */
export const meansDown = (condition: TrackedCondition): boolean => {
  const reached = getMilestone({
    ...condition,
    severity: condition.notified ?? condition.severity,
  });
  return reached === 'stopped' || reached === 'removed';
};

/** To be expected of a validator that is down, and no reason to page again. */
export const isSymptom = ({ type, severity, isVoting }: TrackedCondition): boolean =>
  (missedDutyTypes.includes(type) && !isVoting) ||
  (type === 'PenaltyAhead' && severity !== 'critical');

/** One that has alerted by itself, as all did in earlier releases, keeps its own incident. */
export const belongsToOutage = (condition: TrackedCondition): boolean =>
  condition.notified === undefined || condition.type === 'NotSigning'
    ? isSymptom(condition) || getMilestone(condition) !== undefined
    : condition.incident?.outage === true;

/** These count the misses of a whole epoch or slashing window. */
const lingeringTypes: readonly ConditionType[] = [
  'PenaltyAhead',
  'MissedProposal',
  'LowRewards',
  'HighSkipRate',
];

/** How long a symptom may outlast the outage before it counts as a problem of its own. */
export const getAftermathMs = ({ type }: TrackedCondition): number =>
  lingeringTypes.includes(type) ? dayMs : 20 * 60_000;

export const isExplained = ({ explained, severity }: TrackedCondition, nowMs: number): boolean =>
  explained !== undefined &&
  nowMs < explained.untilMs &&
  getSeverityRank(severity) <= getSeverityRank(explained.severity);

/** Duty health is read at least every three minutes. */
const maxNoticeMs = 4 * 60_000;

/**
 * A short outage can end before duty health has counted its misses. Operators know of one that
 * paged them or ended in a move. Any other is reported only by its symptoms.
 */
export const followsReportedOutage = (
  { sinceMs }: TrackedCondition,
  outage: Outage | undefined,
  lease: Lease | undefined,
): boolean => {
  if (outage?.state !== 'healthy' || outage.backMs === null) return false;
  const hasMoved = (lease?.evidence?.atMs ?? -Infinity) >= outage.beganMs;
  return (hasMoved || outage.page !== undefined) && sinceMs <= outage.backMs + maxNoticeMs;
};
