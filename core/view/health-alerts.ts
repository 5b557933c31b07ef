import type { Notice } from '../approvals/notice.ts';
import { hashJson } from '../canonical.ts';
import { chainLabel, type MonitoredConfig } from '../config/config.ts';
import type { ConditionType } from '../config/health.ts';
import { severities, type Severity } from '../health/reading.ts';
import {
  isActive,
  isFiring,
  resolveAfterMs,
  type HealthRecord,
  type TrackedCondition,
} from '../health/record.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { formatDuration, formatList } from '../format.ts';

/**
 * Decides which health alerts to send. An alert is sent once, again only if its severity rises, and
 * once more when it is resolved.
 */

export const conditionTitles: Readonly<Record<ConditionType, string>> = {
  NotSigning: 'not signing',
  ChainHalted: 'chain halted',
  Unobservable: 'cannot be observed',
  VantageDown: 'vantage down',
  HealthUnknown: 'duty health unknown',
  MissingDuties: 'missing duties',
  PenaltyAhead: 'heading for a penalty',
  Jailed: 'jailed',
  Tombstoned: 'tombstoned',
  Slashed: 'slashed',
  NotInSet: 'not in the active set',
  NearSetEdge: 'near the edge of the active set',
  LeavingSet: 'leaving the active set',
  MissedProposal: 'missed a proposal',
  MissingSyncDuties: 'missing sync committee duties',
  Delinquent: 'delinquent',
  VoteLag: 'votes are lagging',
  LowRewards: 'low rewards',
  HighSkipRate: 'high skip rate',
  LowBalance: 'low balance',
  LowTicket: 'cannot pay the admission ticket',
  UpgradePlanned: 'upgrade planned',
  ChainDegraded: 'chain degraded',
  GovernanceVoteDue: 'governance vote due',
};

/** These have one cause for all validators of a chain, which therefore share one alert. */
const sharedTypes: ReadonlySet<ConditionType> = new Set([
  'ChainHalted',
  'Unobservable',
  'HealthUnknown',
  'UpgradePlanned',
  'ChainDegraded',
] as const);

export interface ValidatorHealth {
  readonly config: MonitoredConfig;
  readonly record: HealthRecord;
}

interface Member {
  readonly config: MonitoredConfig;
  readonly condition: TrackedCondition;
}

export interface PlannedAlert {
  readonly type: ConditionType;
  /** The same for every notice about this problem. */
  readonly page: string;
  /** Null if another validator's alert already covers these. */
  readonly notice: Notice | null;
  readonly validators: readonly ValidatorId[];
  /** To be applied to their records once the notice has been delivered. */
  readonly update: (record: HealthRecord) => HealthRecord;
}

const getRank = (severity: Severity | undefined): number =>
  severity === undefined ? -1 : severities.indexOf(severity);

/** Networks without a chain id, such as Ethereum's, differ in their genesis. */
const getNetwork = ({ chain }: MonitoredConfig): unknown =>
  chain['chainId'] ?? chain['genesisHash'] ?? chain['genesisValidatorsRoot'] ?? chain.kind;

const groupByAlert = (fleet: readonly ValidatorHealth[]): Map<string, Member[]> => {
  const groups = new Map<string, Member[]>();
  for (const { config, record } of fleet) {
    for (const condition of record.conditions) {
      const { type } = condition;
      const key = JSON.stringify([type, sharedTypes.has(type) ? [getNetwork(config)] : config.id]);
      groups.set(key, [...(groups.get(key) ?? []), { config, condition }]);
    }
  }
  return groups;
};

const listIds = (members: readonly Member[]): ValidatorId[] =>
  members.map(({ config }) => config.id);

const toPage = (key: string): string => hashJson(key).slice(0, 32);

const buildNotice = (
  key: string,
  members: readonly Member[],
  { config, condition }: Member,
): Notice => {
  const { type, severity, notified, message, action, sinceMs, clearedMs } = condition;
  const isShared = members.length > 1;
  const name = isShared ? `${members.length} validators of ${chainLabel(config.chain)}` : config.id;
  const title = `${name}: ${conditionTitles[type]}`;
  const affected = isShared ? [`Affected: ${formatList(listIds(members))}.`] : [];
  const common = {
    kind: 'trouble',
    page: toPage(key),
    ...(!isShared && { validator: config.id }),
  } as const;
  if (clearedMs === undefined) {
    const lines = [`${name}: ${message}`, ...affected, `Next: ${action}`];
    return {
      ...common,
      severity,
      over: false,
      subject: `Baton: ${title}`,
      message: lines.join('\n'),
    };
  }
  const lines = [`Resolved after ${formatDuration(clearedMs - sinceMs)}. ${title}.`, ...affected];
  return {
    ...common,
    // A destination that received the alert also receives its end.
    severity: notified ?? severity,
    over: true,
    subject: `Baton: resolved, ${title}`,
    message: lines.join('\n'),
  };
};

const findMax = (members: readonly Member[], field: 'severity' | 'notified'): Member | undefined =>
  members.toSorted((a, b) => getRank(b.condition[field]) - getRank(a.condition[field]))[0];

/** The `page` of each alert that operators have received and that is not resolved yet. */
export const listOpenPages = (fleet: readonly ValidatorHealth[]): Set<string> =>
  new Set(
    [...groupByAlert(fleet)]
      .filter(([, members]) => members.some(({ condition }) => condition.notified !== undefined))
      .map(([key]) => toPage(key)),
  );

const planFiring = (key: string, members: readonly Member[], nowMs: number): PlannedAlert[] => {
  const firing = members.filter(
    ({ config, condition }) =>
      isFiring(condition, nowMs) && !config.health?.mute.includes(condition.type),
  );
  const worst = findMax(firing, 'severity');
  if (worst === undefined) return [];
  const { type, severity } = worst.condition;
  const sent = findMax(members, 'notified')?.condition.notified;
  const isNew = getRank(severity) > getRank(sent);
  const notified = isNew ? severity : sent;
  // Each member remembers the alert, so that whichever recovers last can resolve it.
  const outdated = members.filter(
    (member) =>
      member.condition.notified !== notified &&
      (firing.includes(member) || member.condition.notified !== undefined),
  );
  if (outdated.length === 0) return [];
  const update = (record: HealthRecord): HealthRecord => ({
    ...record,
    // A condition that ended during the delivery was dropped, but its alert must still be resolved.
    conditions: record.conditions.some((entry) => entry.type === type)
      ? record.conditions.map((entry) => (entry.type === type ? { ...entry, notified } : entry))
      : [...record.conditions, { ...worst.condition, notified, clearedMs: nowMs }],
  });
  const notice = isNew ? buildNotice(key, firing, worst) : null;
  return [{ type, page: toPage(key), notice, validators: listIds(outdated), update }];
};

const planResolved = (key: string, members: readonly Member[], nowMs: number): PlannedAlert[] => {
  const alerted = members.filter(({ condition }) => condition.notified !== undefined);
  const isOver = ({ condition: { clearedMs } }: Member): boolean =>
    clearedMs !== undefined && nowMs - clearedMs >= resolveAfterMs;
  const worst = findMax(alerted, 'notified');
  if (worst === undefined || !alerted.every(isOver)) return [];
  const update = (record: HealthRecord): HealthRecord => ({
    ...record,
    conditions: record.conditions.filter(
      (entry) => entry.type !== worst.condition.type || isActive(entry),
    ),
  });
  const notice = buildNotice(key, alerted, worst);
  const { type } = worst.condition;
  return [{ type, page: toPage(key), notice, validators: listIds(alerted), update }];
};

export const planAlerts = (fleet: readonly ValidatorHealth[], nowMs: number): PlannedAlert[] =>
  [...groupByAlert(fleet)].flatMap(([key, members]) => {
    const firing = planFiring(key, members, nowMs);
    return firing.length > 0 ? firing : planResolved(key, members, nowMs);
  });
