import { formatRunbookLine } from '../../../core/approvals/runbook.ts';
import { omittedAlarms, validatorAlarms } from '../../../core/fleet/alarms.ts';
import type { ConditionName } from '../conditions.ts';
import { define, prefixed, ref, stackName, when, type Resource, sub } from './cloudformation.ts';
import type { FunctionId } from './logical-ids.ts';
import type { Intrinsic, Properties, Text } from './values.ts';

type Statistic = 'Sum' | 'Average' | 'Minimum' | 'Maximum';

export type Metric = {
  readonly Namespace: string;
  readonly MetricName: Text;
  readonly Dimensions: readonly Properties[];
  readonly Statistic: Statistic;
};

const periodSeconds = 60;

export const metric = (
  namespace: string,
  name: Text,
  dimensions: Readonly<Record<string, Intrinsic>>,
  statistic: Statistic,
): Metric => ({
  Namespace: namespace,
  MetricName: name,
  Dimensions: Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value })),
  Statistic: statistic,
});

/** A metric that Baton's functions write. */
export const batonMetric = (name: string, statistic: Statistic = 'Maximum'): Metric =>
  metric('Baton', name, { service: stackName }, statistic);

export const lambdaMetrics = (name: 'Errors' | 'Throttles', ids: readonly FunctionId[]): Metric[] =>
  ids.map((id) => metric('AWS/Lambda', name, { FunctionName: ref(`${id}Function`) }, 'Sum'));

/** A metric math expression, in which the inputs are called m1, m2 and so on. */
export const metricMath = (
  label: string,
  expression: Text,
  inputs: readonly Metric[],
): Properties[] => [
  ...inputs.map(({ Statistic, ...Metric }, index) => ({
    Id: `m${index + 1}`,
    ReturnData: false,
    MetricStat: { Metric, Period: periodSeconds, Stat: Statistic },
  })),
  { Id: 'e1', Expression: expression, Label: label, ReturnData: true },
];

export const sumMetrics = (label: string, inputs: readonly Metric[]): Properties[] =>
  metricMath(label, 'SUM(METRICS())', inputs);

type Notify = 'onAlarm' | 'onAlarmAndOk';

export const alarmActions = (notify: Notify | undefined): Properties => ({
  AlarmActions: notify && [ref('Topic')],
  OKActions: notify === 'onAlarmAndOk' ? [ref('Topic')] : undefined,
});

type AlarmOptions = (
  { readonly metric: Metric } | { readonly math: readonly Properties[] | Intrinsic }
) & {
  /** Without a condition, the alarm also exists in vantage stacks. */
  readonly condition?: ConditionName;
  readonly description: string;
  /** The length of the evaluation window. */
  readonly minutes: number;
  /** How many minutes of the window must breach the threshold. By default, all of them. */
  readonly breachingMinutes?: number;
  /** By default the alarm fires at 1 or more. */
  readonly threshold?: Intrinsic;
  readonly comparison?: 'LessThanThreshold';
  /**
   * With `ignore` the alarm keeps its state, so a silent function never clears it. Essential
   * monitoring writes no healthy values, so there it means `notBreaching`.
   */
  readonly missingData: 'ignore' | 'breaching' | 'notBreaching';
  /** Left out for the children of a composite alarm, which notifies for them. */
  readonly notify?: Notify;
};

/**
 * An alarm on missing data is created minutes before the function that writes its metric. It waits
 * the whole period, because values from FILL might count as data and end it early.
 */
const warmUp = {
  WarmUpPeriodDurationInMinutes: 15,
  OnlyStartEvaluatingAfterWarmUpPeriodEnds: true,
};

const notifyWithoutComposite = {
  AlarmActions: when('EssentialAtHome', [ref('Topic')]),
  OKActions: when('EssentialAtHome', [ref('Topic')]),
};

const isFullOnly = (id: string): boolean => omittedAlarms.essential.includes(id);

export const withRunbook = (id: string, description: string): Intrinsic => {
  const linked = sub(formatRunbookLine(id, '${RunbooksUrl}'));
  return { 'Fn::Join': [' ', [description, when('HasRunbooks', linked, formatRunbookLine(id))]] };
};

/**
 * Every alarm needs a runbook of the same name in docs/runbooks. Its group in core/fleet/alarms.ts
 * decides what becomes of it with essential monitoring.
 */
export const alarm = <Id extends string>(id: Id, options: AlarmOptions): Record<Id, Resource> =>
  define(id, {
    Type: 'AWS::CloudWatch::Alarm',
    Condition: isFullOnly(id) ? 'FullAtHome' : options.condition,
    Properties: {
      AlarmName: prefixed(id),
      AlarmDescription: withRunbook(id, options.description),
      ...('metric' in options
        ? { ...options.metric, Period: periodSeconds }
        : { Metrics: options.math }),
      EvaluationPeriods: options.minutes,
      DatapointsToAlarm: options.breachingMinutes ?? options.minutes,
      Threshold: options.threshold ?? 1,
      ComparisonOperator: options.comparison ?? 'GreaterThanOrEqualToThreshold',
      TreatMissingData:
        options.missingData === 'ignore' && !isFullOnly(id)
          ? when('FullMonitoring', 'ignore', 'notBreaching')
          : options.missingData,
      WarmUpConfiguration: options.missingData === 'breaching' ? warmUp : undefined,
      ...(validatorAlarms.includes(id) ? notifyWithoutComposite : alarmActions(options.notify)),
    },
  });

/**
 * Options for an alarm that fires after three minutes without a heartbeat. It uses FILL because AWS
 * does not document how far CloudWatch looks back when data is missing.
 */
export const missingHeartbeat = (metricName: string, label: string) =>
  ({
    math: metricMath(label, 'FILL(m1, 0)', [batonMetric(metricName, 'Sum')]),
    minutes: 3,
    comparison: 'LessThanThreshold',
    missingData: 'breaching',
    notify: 'onAlarmAndOk',
  }) as const;
