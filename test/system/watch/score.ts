import type { Notice } from '../../../core/approvals/notice.ts';
import { conditionTypes, type ConditionType } from '../../../core/config/health.ts';
import { conditionTitles } from '../../../core/view/health-notices.ts';
import type { ScriptedFault } from './network.ts';

/** Compares the alerts of a simulated day with its script of faults. */

export interface SentAlert {
  readonly atMs: number;
  readonly notice: Notice;
}

export interface DayScore {
  /** Each expected alert that fired in time, with its delay. */
  readonly found: readonly string[];
  readonly missed: readonly string[];
  /** Alerts that no fault explains. */
  readonly falseAlerts: readonly string[];
  /** An alert that fired more than once for one fault, other than to raise its severity. */
  readonly repeated: readonly string[];
  /** Alerts that are still open, although their fault is over. */
  readonly unresolved: readonly string[];
}

/** How long after a fault its alert may still be open. */
const resolveWithinMs = 10 * 60_000;

const formatTime = (atMs: number): string => new Date(atMs).toISOString().slice(11, 19);
const describe = ({ atMs, notice }: SentAlert): string => `${formatTime(atMs)} ${notice.message}`;

const getType = ({ subject }: Notice): ConditionType | undefined =>
  conditionTypes.find((type) => subject.endsWith(`: ${conditionTitles[type]}`));

const explains = (fault: ScriptedFault, { atMs, notice }: SentAlert): boolean => {
  const type = getType(notice);
  if (type === undefined || !(type in fault.expected || fault.allowed?.includes(type)))
    return false;
  const isAffected =
    fault.validator === null ||
    notice.validator === undefined ||
    fault.validator === notice.validator;
  return isAffected && atMs >= fault.fromMs && atMs <= (fault.untilMs ?? Infinity);
};

/** The alerts that open an incident, as a pager sees them, and those that only repeat one. */
const replay = (
  alerts: readonly SentAlert[],
): { opened: SentAlert[]; duplicates: SentAlert[]; open: SentAlert[] } => {
  const open = new Map<string | undefined, SentAlert>();
  const opened: SentAlert[] = [];
  const duplicates: SentAlert[] = [];
  for (const alert of alerts) {
    const { page, over, severity } = alert.notice;
    const before = open.get(page);
    if (over ? before === undefined : before?.notice.severity === severity) duplicates.push(alert);
    if (!over && before === undefined) opened.push(alert);
    if (over) open.delete(page);
    else open.set(page, alert);
  }
  return { opened, duplicates, open: [...open.values()] };
};

/** The alerts that open an incident again, with no fault that began since it was last opened. */
const listReopened = (
  faults: readonly ScriptedFault[],
  opened: readonly SentAlert[],
): SentAlert[] =>
  opened.filter((alert, index) => {
    const before = opened
      .slice(0, index)
      .findLast(({ notice }) => notice.page === alert.notice.page);
    const causes = faults.filter((fault) => explains(fault, alert));
    return (
      before !== undefined && causes.length > 0 && causes.every((fault) => explains(fault, before))
    );
  });

export const scoreDay = (
  faults: readonly ScriptedFault[],
  alerts: readonly SentAlert[],
  endMs: number,
): DayScore => {
  const { opened, duplicates, open } = replay(alerts);
  const found: string[] = [];
  const missed: string[] = [];
  const repeated = [...duplicates, ...listReopened(faults, opened)].map(describe);
  for (const fault of faults) {
    for (const [type, withinMs] of Object.entries(fault.expected)) {
      const first = opened.find(
        (alert) => getType(alert.notice) === type && explains(fault, alert),
      );
      const delayMs = (first?.atMs ?? Infinity) - fault.fromMs;
      const result = `${fault.name}: ${type} ${first ? `after ${Math.round(delayMs / 1_000)} s` : 'never fired'}`;
      if (delayMs <= withinMs) found.push(result);
      else if (fault.fromMs + withinMs <= endMs) missed.push(result);
    }
  }
  const isOngoing = (fault: ScriptedFault): boolean =>
    (fault.untilMs ?? Infinity) + resolveWithinMs >= endMs;
  return {
    found,
    missed,
    repeated,
    falseAlerts: alerts
      .filter((alert) => !alert.notice.over && !faults.some((fault) => explains(fault, alert)))
      .map(describe),
    unresolved: open
      .filter((alert) => !faults.some((fault) => explains(fault, alert) && isOngoing(fault)))
      .map(describe),
  };
};
