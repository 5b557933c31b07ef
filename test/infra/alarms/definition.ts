import type { Criteria, Missing } from './metric-state.ts';
import { parseRule, type Rule } from './rule.ts';
import { UnknownToEvaluator } from './statistics.ts';
import type { Periods } from './suppression.ts';

/** Parses the alarms of a resolved template, and enforces CloudWatch's limits on them. */

export type Properties = Readonly<Record<string, unknown>>;

export interface Metric {
  readonly id: string;
  readonly namespace: string;
  readonly name: string;
  readonly dimensions: Readonly<Record<string, string>>;
  readonly statistic: string;
}

interface Actions {
  readonly name: string;
  readonly description: string;
  readonly enabled: boolean;
  readonly alarm: readonly string[];
  readonly ok: readonly string[];
}

export interface MetricAlarm extends Actions {
  readonly kind: 'metric';
  readonly criteria: Criteria;
  readonly periodSeconds: number;
  /** How long a new alarm is not evaluated. */
  readonly warmUpMinutes: number;
  readonly metrics: readonly Metric[];
  readonly expressions: ReadonlyMap<string, string>;
  /** The id of the metric or expression that is compared with the threshold. */
  readonly returned: string;
}

export interface CompositeAlarm extends Actions {
  readonly kind: 'composite';
  readonly rule: Rule;
  readonly suppressor: { readonly alarm: string; readonly periods: Periods } | null;
}

export type Alarm = MetricAlarm | CompositeAlarm;

const maxMetrics = 10;
const maxDescription = 1024;
const daySeconds = 86_400;

const reject = (reason: string): never => {
  throw new UnknownToEvaluator(reason);
};
const requireKnownKeys = (value: Properties, keys: readonly string[], where: string): void => {
  const foreign = Object.keys(value).filter((key) => !keys.includes(key));
  if (foreign.length > 0) reject(`${where}: ${foreign.join(', ')}`);
};
const requireString = (value: unknown, where: string): string =>
  typeof value === 'string' && value !== '' ? value : reject(`${where} is no text`);
const requireNumber = (value: unknown, where: string): number => {
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  return typeof number === 'number' && Number.isFinite(number)
    ? number
    : reject(`${where} is no number`);
};
const requireList = (value: unknown, where: string): readonly unknown[] => {
  if (value === undefined) return [];
  return Array.isArray(value) ? (value as unknown[]) : reject(`${where} is no list`);
};
const requireObject = (value: unknown, where: string): Properties =>
  value !== null && typeof value === 'object' && !Array.isArray(value)
    ? (value as Properties)
    : reject(`${where} is no object`);

const actionKeys = [
  'AlarmName',
  'AlarmDescription',
  'ActionsEnabled',
  'AlarmActions',
  'OKActions',
  'Tags',
];
const parseActions = (properties: Properties): Actions => {
  const description = requireString(properties['AlarmDescription'], 'AlarmDescription');
  if (description.length > maxDescription) {
    reject(`a description of ${description.length} characters`);
  }
  return {
    name: requireString(properties['AlarmName'], 'AlarmName'),
    description,
    enabled: properties['ActionsEnabled'] !== false,
    alarm: requireList(properties['AlarmActions'], 'AlarmActions').map((action) =>
      requireString(action, 'AlarmActions'),
    ),
    ok: requireList(properties['OKActions'], 'OKActions').map((action) =>
      requireString(action, 'OKActions'),
    ),
  };
};

const parseDimensions = (value: unknown): Record<string, string> =>
  Object.fromEntries(
    requireList(value, 'Dimensions').map((item) => {
      const { Name, Value, ...more } = requireObject(item, 'Dimensions');
      requireKnownKeys(more, [], 'Dimensions');
      return [requireString(Name, 'Dimensions.Name'), requireString(Value, 'Dimensions.Value')];
    }),
  );

const parsePeriod = (value: unknown): number => {
  const seconds = requireNumber(value, 'Period');
  // High-resolution alarms have a different evaluation range, and periods above an hour are not
  // evaluated every minute.
  return seconds >= 60 && seconds % 60 === 0 && seconds <= 3_600
    ? seconds
    : reject(`Period ${seconds}`);
};

const parseCriteria = (
  properties: Properties,
  namespaces: readonly string[],
  periodSeconds: number,
): Criteria => {
  const evaluationPeriods = requireNumber(properties['EvaluationPeriods'], 'EvaluationPeriods');
  const datapointsToAlarm = requireNumber(
    properties['DatapointsToAlarm'] ?? evaluationPeriods,
    'DatapointsToAlarm',
  );
  if (datapointsToAlarm < 1 || datapointsToAlarm > evaluationPeriods) {
    reject(`${datapointsToAlarm} of ${evaluationPeriods} data points`);
  }
  if (evaluationPeriods * periodSeconds > daySeconds) {
    reject('an alarm that looks back more than a day');
  }
  const missing = requireString(
    properties['TreatMissingData'] ?? (namespaces.includes('AWS/DynamoDB') ? 'ignore' : 'missing'),
    'TreatMissingData',
  );
  if (!['breaching', 'notBreaching', 'ignore', 'missing'].includes(missing)) {
    reject(`TreatMissingData ${missing}`);
  }
  return {
    evaluationPeriods,
    datapointsToAlarm,
    operator: requireString(properties['ComparisonOperator'], 'ComparisonOperator'),
    threshold: requireNumber(properties['Threshold'], 'Threshold'),
    missing: missing as Missing,
  };
};

type Queries = Pick<MetricAlarm, 'metrics' | 'expressions' | 'returned' | 'periodSeconds'>;

const parseQueries = (value: unknown): Queries => {
  const metrics: Metric[] = [];
  const expressions = new Map<string, string>();
  const periods = new Set<number>();
  const returned: string[] = [];
  for (const item of requireList(value, 'Metrics')) {
    const query = requireObject(item, 'Metrics');
    requireKnownKeys(query, ['Id', 'Expression', 'Label', 'ReturnData', 'MetricStat'], 'Metrics');
    const id = requireString(query['Id'], 'Id');
    if (!/^[a-z][A-Za-z0-9_]*$/.test(id)) reject(`Id ${id}`);
    if (query['ReturnData'] !== false) returned.push(id);
    if (query['Expression'] !== undefined) {
      expressions.set(id, requireString(query['Expression'], 'Expression'));
      continue;
    }
    const stat = requireObject(query['MetricStat'], 'MetricStat');
    requireKnownKeys(stat, ['Metric', 'Period', 'Stat'], 'MetricStat');
    const metric = requireObject(stat['Metric'], 'Metric');
    requireKnownKeys(metric, ['Namespace', 'MetricName', 'Dimensions'], 'Metric');
    periods.add(parsePeriod(stat['Period']));
    metrics.push({
      id,
      namespace: requireString(metric['Namespace'], 'Namespace'),
      name: requireString(metric['MetricName'], 'MetricName'),
      dimensions: parseDimensions(metric['Dimensions']),
      statistic: requireString(stat['Stat'], 'Stat'),
    });
  }
  const ids = [...metrics.map(({ id }) => id), ...expressions.keys()];
  const [item, ...others] = returned;
  const [period, ...otherPeriods] = periods;
  if (new Set(ids).size !== ids.length || metrics.length > maxMetrics) {
    return reject(`Metrics ${ids.join(', ')}`);
  }
  if (item === undefined || others.length > 0 || period === undefined || otherPeriods.length > 0) {
    return reject('Metrics with other than one period and one ReturnData');
  }
  return { metrics, expressions, returned: item, periodSeconds: period };
};

const parseSingleMetric = (properties: Properties): Queries => ({
  metrics: [
    {
      id: 'm1',
      namespace: requireString(properties['Namespace'], 'Namespace'),
      name: requireString(properties['MetricName'], 'MetricName'),
      dimensions: parseDimensions(properties['Dimensions']),
      statistic: requireString(
        properties['Statistic'] ?? properties['ExtendedStatistic'],
        'Statistic',
      ),
    },
  ],
  expressions: new Map(),
  returned: 'm1',
  periodSeconds: parsePeriod(properties['Period']),
});

const criteriaKeys = [
  'EvaluationPeriods',
  'DatapointsToAlarm',
  'Threshold',
  'ComparisonOperator',
  'TreatMissingData',
];
const singleKeys = [
  'Namespace',
  'MetricName',
  'Dimensions',
  'Statistic',
  'ExtendedStatistic',
  'Period',
];

const parseWarmUp = (warmUp: Properties | undefined): number => {
  if (warmUp === undefined) return 0;
  if (warmUp['OnlyStartEvaluatingAfterWarmUpPeriodEnds'] !== true) {
    reject('a warm-up that may end early');
  }
  return requireNumber(warmUp['WarmUpPeriodDurationInMinutes'], 'WarmUpPeriodDurationInMinutes');
};

const parseMetricAlarm = (properties: Properties): MetricAlarm => {
  const byMath = properties['Metrics'] !== undefined;
  requireKnownKeys(
    properties,
    [...actionKeys, ...criteriaKeys, 'WarmUpConfiguration', ...(byMath ? ['Metrics'] : singleKeys)],
    'AWS::CloudWatch::Alarm',
  );
  const queries = byMath ? parseQueries(properties['Metrics']) : parseSingleMetric(properties);
  const namespaces = queries.metrics.map(({ namespace }) => namespace);
  return {
    kind: 'metric',
    ...parseActions(properties),
    ...queries,
    warmUpMinutes: parseWarmUp(properties['WarmUpConfiguration'] as Properties | undefined),
    criteria: parseCriteria(properties, namespaces, queries.periodSeconds),
  };
};

const suppressorKeys = [
  'ActionsSuppressor',
  'ActionsSuppressorWaitPeriod',
  'ActionsSuppressorExtensionPeriod',
];

const parseCompositeAlarm = (properties: Properties): CompositeAlarm => {
  requireKnownKeys(
    properties,
    [...actionKeys, ...suppressorKeys, 'AlarmRule'],
    'AWS::CloudWatch::CompositeAlarm',
  );
  const [alarm, wait, extension] = suppressorKeys.map((key) => properties[key]);
  if (alarm === undefined && (wait !== undefined || extension !== undefined)) {
    reject('a wait or extension period without a suppressor');
  }
  return {
    kind: 'composite',
    ...parseActions(properties),
    rule: parseRule(requireString(properties['AlarmRule'], 'AlarmRule')),
    suppressor:
      alarm === undefined
        ? null
        : {
            alarm: requireString(alarm, 'ActionsSuppressor'),
            periods: {
              waitSeconds: requireNumber(wait, 'ActionsSuppressorWaitPeriod'),
              extensionSeconds: requireNumber(extension, 'ActionsSuppressorExtensionPeriod'),
            },
          },
  };
};

/**
 * @throws UnknownToEvaluator for a property, value or size that CloudWatch or this evaluator does
 * not support.
 */
export const parseAlarm = (type: string, properties: Properties): Alarm => {
  if (type === 'AWS::CloudWatch::Alarm') return parseMetricAlarm(properties);
  return type === 'AWS::CloudWatch::CompositeAlarm'
    ? parseCompositeAlarm(properties)
    : reject(type);
};
