import type { Notice } from '../approvals/notice.ts';
import { hashJson } from '../canonical.ts';
import type { MonitoredConfig } from '../config/config.ts';
import type { ConditionType } from '../config/health.ts';
import {
  belongsToOutage,
  compareConditions,
  getAftermathMs,
  isExplained,
  isSymptom,
  listMilestones,
  meansDown,
} from '../health/outage-conditions.ts';
import type { Severity } from '../health/reading.ts';
import {
  getSeverityRank,
  isActive,
  isFiring,
  resolveAfterMs,
  type ConditionIncident,
  type HealthRecord,
  type TrackedCondition,
} from '../health/record.ts';
import type { ValidatorHealth } from '../health/summary.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { outageStages } from '../watch/outage.ts';
import { findProbationEndMs } from '../watch/probation.ts';
import { describeEnding, describeFiring, listIds, type Member } from './health-notices.ts';
import { getScope } from './scope.ts';

/**
 * Decides which health alerts to send. Conditions with one cause form one incident, which pages
 * once, again when it gets worse, and is resolved once.
 */

/** These have one cause for all validators of a chain, which therefore share one alert. */
const sharedTypes: ReadonlySet<ConditionType> = new Set([
  'ChainHalted',
  'Unobservable',
  'VantageDown',
  'HealthUnknown',
  'UpgradePlanned',
  'ChainDegraded',
] as const);

export interface PlannedAlert {
  /** The worst of the conditions that it is about. */
  readonly type: ConditionType;
  /** The same for every plan about this problem. */
  readonly page: string;
  /** Null if operators know enough, and only the records change. */
  readonly notice: Notice | null;
  /** What the notice reports besides its severity, so that another watcher does not repeat it. */
  readonly news?: readonly string[];
  readonly validators: readonly ValidatorId[];
  /** To be applied to their records once the notice has been delivered. */
  readonly update: (record: HealthRecord) => HealthRecord;
}

interface PlanOptions {
  /** Those of `listUnreported` that must wait, as during a pause. */
  readonly held?: ReadonlySet<TrackedCondition>;
  /** The key under which the failover reports that a validator with nodes is down. */
  readonly getOutagePage?: ((validator: ValidatorId) => string | undefined) | undefined;
}

interface Context extends PlanOptions {
  readonly fleet: readonly ValidatorHealth[];
  readonly nowMs: number;
}

/** The conditions of one incident, the worst first. */
interface Group {
  readonly key: string;
  readonly isOutage: boolean;
  readonly members: readonly Member[];
  /** Those that operators have been notified of. */
  readonly alerted: readonly Member[];
}

export const isShared = (type: ConditionType): boolean => sharedTypes.has(type);

/** Networks without a chain id, such as Ethereum's, differ in their genesis. */
const getNetwork = ({ chain }: MonitoredConfig): unknown =>
  chain['chainId'] ?? chain['genesisHash'] ?? chain['genesisValidatorsRoot'] ?? chain.kind;

const listMembers = (fleet: readonly ValidatorHealth[]): Member[] =>
  fleet.flatMap(({ config, record }) =>
    record.conditions.map((condition) => ({ config, record, condition })),
  );

/** An outage has the key that earlier releases gave to `NotSigning`, and so closes their incident. */
const getKey = ({ config, condition }: Member): string => {
  const type = belongsToOutage(condition) ? 'NotSigning' : condition.type;
  return JSON.stringify([type, isShared(type) ? [getNetwork(config)] : config.id]);
};

const listGroups = (fleet: readonly ValidatorHealth[]): Group[] =>
  [...Map.groupBy(listMembers(fleet), getKey)].map(([key, unsorted]) => {
    const members = unsorted.toSorted((a, b) => compareConditions(a.condition, b.condition));
    const isOutage = members.some(({ condition }) => belongsToOutage(condition));
    const alerted = members.filter(({ condition }) => condition.notified !== undefined);
    return { key, isOutage, members, alerted };
  });

const toPage = ({ key }: Group): string => hashJson(key).slice(0, 32);

const getHighest = (levels: readonly (Severity | undefined)[]): Severity | undefined =>
  levels.toSorted((a, b) => getSeverityRank(b) - getSeverityRank(a))[0];

const getSent = ({ alerted }: Group): Severity | undefined =>
  getHighest(alerted.map(({ condition }) => condition.notified));

const getIncident = ({ alerted }: Group): ConditionIncident =>
  alerted
    .flatMap(({ condition }) => condition.incident ?? [])
    .toSorted((a, b) => b.stage - a.stage)[0] ?? { stage: 0, reported: [] };

const listReported = (condition: TrackedCondition): string[] =>
  condition.incident?.reported ??
  (condition.notified === 'critical' ? listMilestones(condition) : []);

const isUnmuted = ({ config, condition }: Member, nowMs: number): boolean =>
  isFiring(condition, nowMs) && !config.health?.mute.includes(condition.type);

const isUnreported = (member: Member, nowMs: number): boolean => {
  const { condition } = member;
  const isNew =
    getSeverityRank(condition.severity) > getSeverityRank(condition.notified) ||
    listMilestones(condition).some((milestone) => !listReported(condition).includes(milestone));
  return isNew && isUnmuted(member, nowMs) && !isExplained(condition, nowMs);
};

/** The conditions that are due, and that operators have yet to hear of. */
export const listUnreported = (fleet: readonly ValidatorHealth[], nowMs: number): Member[] =>
  listMembers(fleet).filter((member) => isUnreported(member, nowMs));

/** The `page` of each alert that operators have received and that is not resolved yet. */
export const listOpenPages = (fleet: readonly ValidatorHealth[]): Set<string> =>
  new Set(
    listGroups(fleet)
      .filter(({ alerted }) => alerted.length > 0)
      .map(toPage),
  );

/** More validators may join a shared alert in silence, so it is addressed to their whole chain. */
const address = (
  { config, condition }: Member,
  { fleet }: Context,
): Pick<Notice, 'kind' | 'scope'> => {
  const all = isShared(condition.type)
    ? fleet.filter((other) => getNetwork(other.config) === getNetwork(config))
    : [{ config }];
  const ids = all.map((other) => other.config.id);
  return { kind: 'trouble', scope: getScope(config, ids) };
};

/** Replaces these members' conditions in a record, or removes those for which `change` gives null. */
const changeConditions =
  (members: readonly Member[], change: (entry: TrackedCondition) => TrackedCondition | null) =>
  (record: HealthRecord): HealthRecord => ({
    ...record,
    conditions: record.conditions.flatMap((entry) =>
      members.some(({ condition }) => condition.type === entry.type)
        ? (change(entry) ?? [])
        : entry,
    ),
  });

const markExplained = (
  condition: TrackedCondition,
  severity: Severity,
  nowMs: number,
): TrackedCondition => {
  const { notified: _notified, incident: _incident, ...rest } = condition;
  return { ...rest, explained: { severity, untilMs: nowMs + getAftermathMs(condition) } };
};

/** Attributes them to an outage that operators know of, so that they alert only if they outlast it. */
export const explainSymptoms = (
  symptoms: readonly Member[],
  nowMs: number,
): PlannedAlert['update'] =>
  changeConditions(symptoms, (entry) =>
    isSymptom(entry) ? markExplained(entry, entry.severity, nowMs) : entry,
  );

/** While a validator with nodes is down, its symptoms belong to the failover's incident. */
const planExplained = (group: Group, context: Context): PlannedAlert | null => {
  const { nowMs, getOutagePage } = context;
  const symptoms = group.members.filter((member) => {
    const { condition } = member;
    const isFresh = isExplained(condition, nowMs + getAftermathMs(condition) / 2);
    return isSymptom(condition) && !condition.notified && isUnmuted(member, nowMs) && !isFresh;
  });
  const [lead] = symptoms;
  const page = lead && getOutagePage?.(lead.config.id);
  if (!lead || page === undefined) return null;
  const deadline = symptoms.find(
    ({ condition }) => condition.type === 'PenaltyAhead' && !condition.explained,
  );
  const notice = deadline && {
    ...address(deadline, context),
    ...describeFiring(deadline, symptoms),
    ...({ page, severity: 'critical', over: false, update: true } as const),
  };
  return {
    type: lead.condition.type,
    page: toPage(group),
    notice: notice ?? null,
    news: [page],
    validators: listIds(symptoms),
    update: explainSymptoms(symptoms, nowMs),
  };
};

/** Each member remembers the incident, so that whichever ends last can resolve it. */
const markReported = (
  marked: readonly TrackedCondition[],
  nowMs: number,
): PlannedAlert['update'] => {
  const byType = new Map(marked.map((condition) => [condition.type, condition]));
  return (record) => {
    const conditions = new Map(record.conditions.map((entry) => [entry.type, entry]));
    for (const [type, condition] of byType) {
      // A condition that ended during the delivery was dropped, but must still be resolved.
      const current = conditions.get(type) ?? { ...condition, clearedMs: nowMs };
      conditions.set(type, {
        ...current,
        notified: condition.notified,
        incident: condition.incident,
      });
    }
    return { ...record, conditions: [...conditions.values()] };
  };
};

const raiseStage = (group: Group, outagePage: string | undefined): ConditionIncident => {
  const before = getIncident(group);
  if (group.alerted.length > 0) return { ...before, stage: before.stage + 1 };
  if (!group.isOutage || outagePage === undefined) return before;
  return { ...before, page: outagePage, stage: outageStages.penalty };
};

/** Of a validator that is known to be down, only the time until the penalty is news. */
const findUpdate = ({ isOutage, alerted }: Group, due: readonly Member[]): Member | undefined => {
  const isDown = alerted.some(({ condition }) => meansDown(condition));
  return due.find(({ condition }) => isOutage && (!isDown || condition.type === 'PenaltyAhead'));
};

const planFiring = (group: Group, context: Context): PlannedAlert | null => {
  const { members, alerted, isOutage } = group;
  const { nowMs, held, getOutagePage } = context;
  const due = members.filter(
    (member) => isUnreported(member, nowMs) && !held?.has(member.condition),
  );
  const [worst] = due;
  if (worst === undefined) return null;

  const sent = getSent(group);
  const known = new Set(alerted.flatMap(({ condition }) => listReported(condition)));
  const worse = due.find(
    ({ condition }) =>
      getSeverityRank(condition.severity) > getSeverityRank(sent) ||
      listMilestones(condition).some((milestone) => !known.has(milestone)),
  );
  const severity = getHighest([sent, worst.condition.severity]) ?? 'info';
  const incident = worse ? raiseStage(group, getOutagePage?.(worst.config.id)) : getIncident(group);
  const { stage, page = toPage(group) } = incident;
  const all = members.filter((member) => member.condition.notified ?? due.includes(member));
  const firing = all.filter((member) => isUnmuted(member, nowMs));
  const lead = worse ?? findUpdate(group, due);
  const notice = lead && {
    ...address(lead, context),
    ...describeFiring(lead, firing),
    ...{ page, stage, severity, over: false },
    ...(!worse && { update: true }),
  };

  // The notice quotes only the lead of a shared alert, so the others' milestones remain due.
  const milestones = worse ? listMilestones(worse.condition) : [];
  const sharedIncident = { ...incident, reported: [...new Set([...known, ...milestones])] };
  const mark = (member: Member): TrackedCondition => {
    const { condition } = member;
    if (!isOutage) return { ...condition, notified: severity, incident: sharedIncident };
    const isDue = due.includes(member);
    const reported = isDue ? listMilestones(condition) : listReported(condition);
    const notified = isDue ? condition.severity : condition.notified;
    return { ...condition, notified, incident: { ...incident, reported, outage: true } };
  };
  const changed = worse ? all : due;
  const { type } = (lead ?? worst).condition;
  return {
    type,
    page: toPage(group),
    notice: notice ?? null,
    news: isOutage ? [`${type} ${stage}`] : milestones,
    validators: listIds(changed),
    update: markReported(changed.map(mark), nowMs),
  };
};

/** Counts no time twice, although conditions overlap. */
const addDowntime = (
  before: ConditionIncident['down'],
  ended: readonly Member[],
): ConditionIncident['down'] =>
  ended
    .map(({ condition }) => condition)
    .filter(meansDown)
    .toSorted((a, b) => a.sinceMs - b.sinceMs)
    .reduce((total, { sinceMs, clearedMs = sinceMs }) => {
      const { forMs = 0, untilMs = sinceMs } = total ?? {};
      const addedMs = Math.max(0, clearedMs - Math.max(sinceMs, untilMs));
      return { forMs: forMs + addedMs, untilMs: Math.max(clearedMs, untilMs) };
    }, before);

const planResolved = (group: Group, context: Context): PlannedAlert | null => {
  const { alerted, isOutage } = group;
  const { nowMs } = context;
  const isOver = ({ record, condition: { type, clearedMs } }: Member): boolean =>
    clearedMs !== undefined &&
    nowMs - clearedMs >= resolveAfterMs &&
    (type !== 'NotSigning' || findProbationEndMs(record.probation, nowMs) === null);
  const ended = alerted.filter(isOver);
  const rest = alerted.filter((member) => !isOver(member));
  const lead = ended[0] ?? rest[0];
  // A destination that received the alert also receives its end.
  const severity = getSent(group);
  if (lead === undefined || severity === undefined) return null;

  const incident = getIncident(group);
  const down = addDowntime(incident.down, ended);
  // Lesser symptoms can last for hours after the validator has recovered.
  const staysOpen = rest.some(
    ({ condition }) =>
      !isOutage ||
      !isSymptom(condition) ||
      (down ? condition.severity : condition.notified) === severity,
  );
  // It then pages again if the validator stops a second time.
  const hasStopEnded = ended.some(({ condition }) => meansDown(condition));
  if (staysOpen && !hasStopEnded) return null;
  const plan = { type: lead.condition.type, page: toPage(group), validators: listIds(alerted) };
  if (staysOpen) {
    const update = changeConditions(alerted, (entry) =>
      !isActive(entry) && ended.some(({ condition }) => condition.type === entry.type)
        ? null
        : { ...entry, incident: { ...incident, reported: listReported(entry), down } },
    );
    return { ...plan, notice: null, update };
  }

  const lingering = rest.filter(({ condition }) => isActive(condition));
  const { stage, page = plan.page } = incident;
  const notice = {
    ...address(lead, context),
    ...describeEnding(lead, { members: alerted, lingering, downMs: down?.forMs }),
    ...{ page, stage, severity, over: true },
  };
  const update = changeConditions(alerted, (entry) => {
    const mentioned = lingering.find(({ condition }) => condition.type === entry.type);
    if (!isActive(entry)) return null;
    if (mentioned) return markExplained(entry, mentioned.condition.severity, nowMs);
    // It returned during the delivery, and opens a new incident.
    const { notified: _notified, incident: _incident, ...returned } = entry;
    return returned;
  });
  return { ...plan, notice, update };
};

export const planAlerts = (
  fleet: readonly ValidatorHealth[],
  nowMs: number,
  options: PlanOptions = {},
): PlannedAlert[] => {
  const context = { ...options, fleet, nowMs };
  return listGroups(fleet).flatMap(
    (group) =>
      planExplained(group, context) ??
      planFiring(group, context) ??
      planResolved(group, context) ??
      [],
  );
};
