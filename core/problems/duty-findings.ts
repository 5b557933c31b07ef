import type { ConditionType } from '../config/health.ts';
import { describeUnknownChecks } from '../health/checks.ts';
import type { Severity } from '../health/reading.ts';
import { toOneLine } from '../safety/text.ts';
import { describeInactive, listBlindChecks, type HealthSummary } from '../health/summary.ts';
import type { StatusFinding } from './findings.ts';

/** Duty health as findings of a validator's status. */

const levelBySeverity: Readonly<Record<Severity, StatusFinding['level']>> = {
  critical: 'act',
  warning: 'look',
  info: 'note',
};

const inactiveTypes: readonly ConditionType[] = ['Tombstoned', 'Jailed', 'Slashed', 'NotInSet'];

export const isDutyFinding = ({ concern }: StatusFinding): boolean =>
  concern === 'in poor duty health';

/** Until `HealthUnknown` fires and says the same. */
const listUnknownFindings = ({ checks, conditions }: HealthSummary): StatusFinding[] => {
  const blind = listBlindChecks(checks);
  if (blind.length === 0 || conditions.some(({ type }) => type === 'HealthUnknown')) return [];
  const text = toOneLine(`Some checks cannot run: ${describeUnknownChecks(blind)}.`);
  return [{ level: 'look', concern: 'without duty health', text, command: null }];
};

export const listDutyFindings = (
  duty: HealthSummary | null,
  isInactive: boolean,
): StatusFinding[] => {
  const conditions = duty?.conditions ?? [];
  const findings = conditions.map(({ severity, message, action, muted }): StatusFinding => ({
    level: muted ? 'note' : levelBySeverity[severity],
    concern: 'in poor duty health',
    text: toOneLine(`${message} ${muted ? 'This alert is muted.' : action}`),
    command: null,
  }));
  if (duty) findings.push(...listUnknownFindings(duty));
  if (!isInactive || conditions.some(({ type }) => inactiveTypes.includes(type))) return findings;
  const text = `It is ${describeInactive(duty)}. It has no duties, so a failover would not help.`;
  return [...findings, { level: 'look', concern: 'inactive', text, command: null }];
};
