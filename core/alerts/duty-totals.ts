import { hasNodes, type MonitoredConfig } from '../config/config.ts';
import { emptyHealthRecord } from '../health/record.ts';
import {
  isHeldByPause,
  isHeldByVerdict,
  maxHealthAgeMs,
  type StoredHealth,
} from '../health/stored.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { summarizeHealth } from '../health/summary.ts';
import type { VerdictState } from '../watch/verdict.ts';
import { listUnreported } from './health-alerts.ts';

/** Summarizes the duty health of the whole fleet, as metrics. */

export interface DutySubject {
  readonly config: MonitoredConfig;
  readonly dutyHealth: StoredHealth | undefined;
  readonly paused: boolean;
  /** For a validator with nodes. */
  readonly verdict?: VerdictState;
  /** For a validator without nodes. */
  readonly appliedMs?: number;
}

/** Keyed by metric name. */
export interface DutyTotals {
  readonly DutyHealthCritical: number;
  readonly DutyHealthWarning: number;
  readonly DutyHealthSilent: number;
  readonly ValidatorsInactive: number;
}

/** A record stops changing while no vantage can be read, and that has its own alert. */
const isOutdated = ({ config, dutyHealth, appliedMs = 0 }: DutySubject, nowMs: number): boolean => {
  const isExpected =
    !hasNodes(config) ||
    (dutyHealth?.record.reading !== undefined &&
      !dutyHealth.record.conditions.some(({ type }) => type === 'HealthUnknown'));
  return isExpected && nowMs - Math.max(dutyHealth?.savedMs ?? 0, appliedMs) >= maxHealthAgeMs;
};

const hasUnsentAlert = (subject: DutySubject, nowMs: number): boolean => {
  const { config, dutyHealth, paused, verdict = 'healthy' } = subject;
  return listUnreported([{ config, record: dutyHealth?.record ?? emptyHealthRecord }], nowMs).some(
    ({ condition: { type, severity, dueMs } }) =>
      severity === 'critical' &&
      nowMs - dueMs >= maxHealthAgeMs &&
      !(paused && isHeldByPause(type)) &&
      !isHeldByVerdict(type, verdict),
  );
};

/** The validators about which Watch would not alert now, or has failed to. */
export const listSilent = (subjects: readonly DutySubject[], nowMs: number): ValidatorId[] =>
  subjects
    .filter((subject) => isOutdated(subject, nowMs) || hasUnsentAlert(subject, nowMs))
    .map(({ config }) => config.id);

/** @param options.silent from `listSilent`, and those whose configuration is malformed. */
export const computeDutyTotals = (
  subjects: readonly DutySubject[],
  { silent, nowMs }: { readonly silent: readonly ValidatorId[]; readonly nowMs: number },
): DutyTotals => {
  const unpaused = subjects.filter(({ paused }) => !paused);
  const levels = unpaused.flatMap(({ config, dutyHealth }) =>
    dutyHealth ? [summarizeHealth({ config, record: dutyHealth.record }, nowMs).level] : [],
  );
  return {
    DutyHealthCritical: levels.filter((level) => level === 'critical').length,
    DutyHealthWarning: levels.filter((level) => level === 'warning').length,
    DutyHealthSilent: silent.length,
    ValidatorsInactive: unpaused.filter(
      ({ verdict, dutyHealth }) => (verdict ?? dutyHealth?.record.probe?.state) === 'inactive',
    ).length,
  };
};
