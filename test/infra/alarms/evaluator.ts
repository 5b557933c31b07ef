import type { Alarm, CompositeAlarm, Metric, MetricAlarm } from './definition.ts';
import { evaluateExpression, type EmptyFill, type TimeSeries } from './math.ts';
import { stateAfter, type State } from './metric-state.ts';
import { listChildren, evaluateRule } from './rule.ts';
import { aggregate, UnknownToEvaluator, type Datum } from './statistics.ts';
import { suppress, unsuppressed, type Suppression } from './suppression.ts';

/**
 * Replays metrics against alarms, minute by minute, and records each alarm's state and
 * notifications.
 */

/**
 * CloudWatch behaviour that AWS does not specify. Its documented example reads two more points than
 * the evaluation periods.
 */
export interface Assumptions {
  readonly extraPoints: number;
  readonly emptyFill: EmptyFill;
  /** The alarms are created at minute 0. By default, their warm-up periods are over by then. */
  readonly isNewStack?: boolean;
  /** Baton's metrics travel through logs, so each evaluation may lack the newest minute. */
  readonly isLastMinuteLate?: boolean;
}

export const documented: Assumptions = { extraPoints: 2, emptyFill: 'fills' };

/** Samples by metric and minute, starting at minute 0. A metric has no data outside its list. */
export type Feed = ReadonlyMap<string, readonly Datum[]>;

export interface Notification {
  readonly minute: number;
  readonly alarm: string;
  readonly state: State;
  readonly actions: readonly string[];
}

export interface Playback {
  readonly states: ReadonlyMap<string, readonly State[]>;
  readonly notifications: readonly Notification[];
}

/** A metric is identified by its namespace, its name and its exact set of dimensions. */
export const toMetricKey = ({
  namespace,
  name,
  dimensions,
}: Pick<Metric, 'namespace' | 'name' | 'dimensions'>): string =>
  JSON.stringify([
    namespace,
    name,
    Object.entries(dimensions).sort(([a], [b]) => (a < b ? -1 : 1)),
  ]);

const getEvaluationRange = (
  metric: Metric,
  feed: Feed,
  alarm: MetricAlarm,
  minute: number,
  open: Assumptions,
): TimeSeries => {
  const data = feed.get(toMetricKey(metric)) ?? [];
  const each = alarm.periodSeconds / 60;
  const points = alarm.criteria.evaluationPeriods + open.extraPoints;
  // The first minute stands for all earlier ones.
  const isLate = open.isLastMinuteLate && metric.namespace === 'Baton' && minute > 0;
  const arrived = isLate ? minute : minute + 1;
  return Array.from({ length: points }, (_, at) => {
    // The window slides: its last period ends with this minute.
    const from = minute + 1 - (points - at) * each;
    const to = Math.min(arrived, from + each);
    return aggregate(metric.statistic, data.slice(Math.max(0, from), Math.max(0, to)));
  });
};

const metricState = (
  alarm: MetricAlarm,
  feed: Feed,
  minute: number,
  before: State,
  open: Assumptions,
): State => {
  if (open.isNewStack && minute < alarm.warmUpMinutes) return 'INSUFFICIENT_DATA';
  const metrics = alarm.metrics.map((metric) => ({
    id: metric.id,
    points: getEvaluationRange(metric, feed, alarm, minute, open),
  }));
  const points = evaluateExpression(alarm.returned, {
    metrics,
    expressions: alarm.expressions,
    emptyFill: open.emptyFill,
  });
  return stateAfter(alarm.criteria, points, before);
};

/**
 * Sorts composites after their children.
 * @throws UnknownToEvaluator for a cycle, where CloudWatch stops evaluating.
 */
const sortByDependency = (alarms: readonly Alarm[]): Alarm[] => {
  const byName = new Map(alarms.map((alarm) => [alarm.name, alarm]));
  const ordered: Alarm[] = [];
  const visit = (name: string, path: readonly string[]): void => {
    const alarm = byName.get(name);
    if (!alarm) throw new UnknownToEvaluator(`alarm ${name}`);
    if (path.includes(name)) {
      throw new UnknownToEvaluator(`a circle of alarms: ${[...path, name].join(' → ')}`);
    }
    if (ordered.includes(alarm)) return;
    const seen =
      alarm.kind === 'composite'
        ? [...listChildren(alarm.rule), ...(alarm.suppressor ? [alarm.suppressor.alarm] : [])]
        : [];
    for (const child of seen) visit(child, [...path, name]);
    ordered.push(alarm);
  };
  for (const { name } of alarms) visit(name, []);
  return ordered;
};

const getActions = (alarm: Alarm, state: State): readonly string[] => {
  if (!alarm.enabled) return [];
  return state === 'ALARM' ? alarm.alarm : state === 'OK' ? alarm.ok : [];
};

const compositeState = (alarm: CompositeAlarm, now: ReadonlyMap<string, State>): State =>
  evaluateRule(alarm.rule, (name) => now.get(name) ?? 'INSUFFICIENT_DATA') ? 'ALARM' : 'OK';

/** Every alarm starts in INSUFFICIENT_DATA, as a new one does. */
export const play = (
  alarms: readonly Alarm[],
  feed: Feed,
  minutes: number,
  open: Assumptions = documented,
): Playback => {
  const ordered = sortByDependency(alarms);
  const now = new Map<string, State>();
  const states = new Map<string, State[]>(alarms.map(({ name }) => [name, []]));
  const suppressions = new Map<string, Suppression>();
  const notifications: Notification[] = [];
  for (let minute = 0; minute < minutes; minute += 1) {
    for (const alarm of ordered) {
      const before = now.get(alarm.name) ?? 'INSUFFICIENT_DATA';
      const state =
        alarm.kind === 'metric'
          ? metricState(alarm, feed, minute, before, open)
          : compositeState(alarm, now);
      now.set(alarm.name, state);
      states.get(alarm.name)?.push(state);
      let act = state !== before;
      if (alarm.kind === 'composite' && alarm.suppressor) {
        const suppressor = now.get(alarm.suppressor.alarm) as State;
        const observation = { seconds: (minute + 1) * 60, composite: state, suppressor };
        const stepped = suppress(
          suppressions.get(alarm.name) ?? unsuppressed,
          observation,
          alarm.suppressor.periods,
        );
        suppressions.set(alarm.name, stepped.after);
        act = stepped.act;
      }
      const actions = act ? getActions(alarm, state) : [];
      if (actions.length > 0) notifications.push({ minute, alarm: alarm.name, state, actions });
    }
  }
  return { states, notifications };
};
