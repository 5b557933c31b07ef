import type { Notice } from '../../../core/approvals/notice.ts';
import type { ConditionType } from '../../../core/config/health.ts';
import type { ScriptedFault } from './network.ts';

/** Compares the alerts of a simulated day with its script of faults. */

export interface SentAlert {
  readonly atMs: number;
  readonly notice: Notice;
  readonly type: ConditionType;
}

/** A condition that opened an incident, or joined one. */
export interface Raised {
  readonly atMs: number;
  readonly type: ConditionType;
  readonly validator: string;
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

const explains = (fault: ScriptedFault, event: SentAlert | Raised): boolean => {
  const { type, atMs } = event;
  const { validator } = 'notice' in event ? event.notice : event;
  if (!(type in fault.expected || fault.allowed?.includes(type))) return false;
  const isAffected =
    fault.validator === null || validator === undefined || fault.validator === validator;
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
    if (
      over
        ? before === undefined
        : before?.notice.severity === severity &&
          before?.type === alert.type &&
          before.notice.update === alert.notice.update
    )
      duplicates.push(alert);
    if (!over && before === undefined) opened.push(alert);
    if (over) open.delete(page);
    else open.set(page, alert);
  }
  return { opened, duplicates, open: [...open.values()] };
};

/** The end of an outage closes its incident, and a lesser problem that persists then needs its own. */
const outlastsOutage = (alert: SentAlert, alerts: readonly SentAlert[]): boolean =>
  alert.notice.severity === 'warning' &&
  alert.type !== 'NotSigning' &&
  alerts.findLast(({ atMs, notice }) => notice.page === alert.notice.page && atMs < alert.atMs)
    ?.type === 'NotSigning';

/** The alerts that open an incident again, with no fault that began since they last opened it. */
const listReopened = (
  faults: readonly ScriptedFault[],
  opened: readonly SentAlert[],
): SentAlert[] =>
  opened.filter((alert, index) => {
    const before = opened
      .slice(0, index)
      .findLast(({ notice, type }) => notice.page === alert.notice.page && type === alert.type);
    const causes = faults.filter((fault) => explains(fault, alert));
    return (
      before !== undefined && causes.length > 0 && causes.every((fault) => explains(fault, before))
    );
  });

export const scoreDay = (
  faults: readonly ScriptedFault[],
  { alerts, raised }: { readonly alerts: readonly SentAlert[]; readonly raised: readonly Raised[] },
  endMs: number,
): DayScore => {
  const { opened, duplicates, open } = replay(alerts);
  const found: string[] = [];
  const missed: string[] = [];
  const reopened = listReopened(faults, opened).filter((alert) => !outlastsOutage(alert, alerts));
  const repeated = [...duplicates, ...reopened].map(describe);
  for (const fault of faults) {
    for (const [type, withinMs] of Object.entries(fault.expected)) {
      const first = raised.find((event) => event.type === type && explains(fault, event));
      const delayMs = (first?.atMs ?? Infinity) - fault.fromMs;
      const result = `${fault.name}: ${type} ${first ? `after ${Math.round(delayMs / 1_000)} s` : 'never fired'}`;
      if (delayMs <= withinMs) found.push(result);
      else if (fault.fromMs + withinMs <= endMs) missed.push(result);
    }
  }
  const isOngoing = (fault: ScriptedFault): boolean =>
    (fault.untilMs ?? Infinity) + resolveWithinMs >= endMs;
  const isFalse = (event: SentAlert | Raised): boolean =>
    !faults.some((fault) => explains(fault, event));
  return {
    found,
    missed,
    repeated,
    falseAlerts: [
      ...alerts.filter((alert) => !alert.notice.over && isFalse(alert)).map(describe),
      ...raised
        .filter(isFalse)
        .map(({ atMs, validator, type }) => `${formatTime(atMs)} ${validator}: ${type}`),
    ],
    unresolved: open
      .filter((alert) => !faults.some((fault) => explains(fault, alert) && isOngoing(fault)))
      .map(describe),
  };
};
