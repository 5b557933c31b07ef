import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import { pluralize } from '../../../core/format.ts';
import { observePeersMs } from '../../../core/watch/shard.ts';
import type { Resolved } from '../../../local/template/index.ts';
import type { Minute } from './minute.ts';
import {
  countScheduledCalls,
  listStackOverhead,
  minutesPerMonth,
  toMonthlyMillions,
} from './overhead.ts';
import type { Line } from './prices.ts';
import { countAlarmMetrics, countSchedules, getMemoryGb, listResources } from './resources.ts';
import { itemizeStackReadiness } from './readiness.ts';

/** The part of the bill that all validators share. */

/** `npm run bench:survey` measures a validator at Lambda’s share of a core. The rest is assumed. */
const surveySeconds = { shard: 0.2, validator: 0.0082 };
/** Lambda replaces a process about every two hours, and a metric is billed by the hour. */
const shareOfHoursWithNewProcess = 0.5;

const listLambdaTime = (resolved: Resolved, validators: number): Line[] => {
  const watchers = Number(resolved.parameters['WatchShards']);
  const surveys = Number(resolved.parameters['SurveyShards']);
  // While an invocation observes its peers, the previous one still runs.
  const watchSeconds = watchers * (60 + (watchers > 1 ? observePeersMs / 1_000 : 0));
  const seconds = surveys * surveySeconds.shard + validators * surveySeconds.validator;
  return [
    {
      what: `Lambda: ${pluralize(watchers, 'watcher')}, running all the time`,
      usage: {
        lambdaGbSecond: minutesPerMonth * watchSeconds * getMemoryGb(resolved, 'WatchFunction'),
      },
    },
    {
      what: `Lambda: the survey, ${seconds.toFixed(1)} s a minute`,
      usage: {
        lambdaGbSecond: minutesPerMonth * seconds * getMemoryGb(resolved, 'SurveyFunction'),
      },
    },
  ];
};

const listMetrics = ({ parameters }: Resolved, minute: Minute, withNodes: number): Line[] => {
  if (parameters['Monitoring'] === 'essential') {
    const { oneWatcher, sharded } = minute.essentialMetrics;
    const metrics = Number(parameters['WatchShards']) > 1 ? sharded : oneWatcher;
    return [{ what: `${metrics} metrics`, usage: { metricMonth: metrics } }];
  }
  const measured = Math.min(withNodes, Number(parameters['ValidatorsMeasured']));
  return [
    { what: `${minute.stackMetrics} metrics`, usage: { metricMonth: minute.stackMetrics } },
    {
      what: `${minute.startupMetrics} metrics that a new process resets to zero`,
      usage: { metricMonth: minute.startupMetrics * shareOfHoursWithNewProcess },
    },
    {
      what: `per-validator metrics for ${pluralize(measured, 'validator')}`,
      usage: { metricMonth: measured * minute.validatorMetrics },
    },
  ];
};

export const listStackLines = (
  resolved: Resolved,
  minute: Minute,
  configs: readonly MonitoredConfig[],
): Line[] => {
  const count = (type: string): number => listResources(resolved, type).length;
  const alarms = countAlarmMetrics(resolved);
  const composites = count('AWS::CloudWatch::CompositeAlarm');
  const keys = count('AWS::KMS::Key');
  const lines: Line[] = [
    ...listLambdaTime(resolved, configs.length),
    ...listMetrics(resolved, minute, configs.filter(hasNodes).length),
    { what: `${alarms} alarmed metrics`, usage: { alarmMonth: alarms } },
    { what: `${composites} composite alarms`, usage: { compositeAlarmMonth: composites } },
    { what: 'the dashboard', usage: { dashboardMonth: count('AWS::CloudWatch::Dashboard') } },
    { what: `${keys} keys`, usage: { kmsKeyMonth: keys } },
    {
      what: 'scheduled calls, with any traces',
      usage: countScheduledCalls(resolved, countSchedules(resolved, 'rate(1 minute)')),
    },
    {
      what: 'the watch’s and the survey’s own items',
      usage: {
        dynamodbReadMillion: toMonthlyMillions(minute.stackReads),
        dynamodbWriteMillion: toMonthlyMillions(minute.stackWrites),
      },
    },
    itemizeStackReadiness(resolved),
    ...listStackOverhead(resolved, minute),
  ];
  return lines.filter(({ usage }) => Object.values(usage).some((units) => units > 0));
};
