import { vi } from 'vitest';
import { toAlert, type Severity } from '../../../adapters/alerts/alert.ts';
import { epochMs } from '../../../core/safety/time.ts';
import { filterMetrics } from '../../../functions/middleware/essential-metrics.ts';
import {
  metricTable,
  type MetricsRecorder,
  type PlainMetric,
} from '../../../functions/middleware/metrics.ts';
import { emitRoundMetrics } from '../../../functions/watch/watch-round.ts';
import type { WatchState } from '../../../functions/watch/watch-state.ts';
import { makeAlarmMessage } from '../../support/aws/sns.ts';
import { play, toMetricKey, type Assumptions, type Feed } from './evaluator.ts';
import { listAlarms, metricKey, type Stack } from './stack.ts';
import { UnknownToEvaluator } from './statistics.ts';

/**
 * Takes an incident through the functions' recorder, the log filters and the alarms, to the alerts
 * that the relay would send.
 */

/** How one minute differs from a healthy one. */
export interface Fault {
  readonly survey?: Partial<Record<PlainMetric, number>> | 'silent';
  /** One validator of the first shard has this verdict, by default in every round. */
  readonly verdict?: 'failing' | 'unobservable';
  readonly rounds?: readonly number[];
  readonly isLastWatcherSilent?: true;
  readonly failoverFailed?: true;
  /** The short name of a metric that AWS publishes. */
  readonly aws?: string;
  readonly throttled?: string;
  readonly call?: { readonly name: string; readonly log: string; readonly hasFailed: boolean };
}

export interface Notice {
  readonly minute: number;
  readonly alarm: string;
  readonly severity: Severity;
  readonly over: boolean;
}

const minutes = 45;
/** By now a new process has stopped writing zeros. */
export const startMinute = 10;
const roundsPerMinute = 12;

const healthySurvey: Partial<Record<PlainMetric, number>> = {
  ...Object.fromEntries(
    Object.entries(metricTable).flatMap(([name, entry]) => ('alarmed' in entry ? [[name, 0]] : [])),
  ),
  SurveyDone: 1,
  Validators: 3,
  FencesFailed: 0,
  FenceTestAgeHours: 25,
  DrillAgeDays: 89,
  AlertTestAgeDays: 29,
  AlertTestUnansweredHours: 71,
};

const matchesPattern = (pattern: string, line: string): boolean => {
  if (!/^\?"[\w :]+"( \?"[\w :]+")*$/.test(pattern)) throw new UnknownToEvaluator(pattern);
  return [...pattern.matchAll(/"(.+?)"/g)].some(([, phrase = '']) => line.includes(phrase));
};

const listFilteredMetrics = ({ resolved }: Stack, name: string, line: string): string[] =>
  Object.values(resolved.resources)
    .filter(
      ({ Type, Properties }) =>
        Type === 'AWS::Logs::MetricFilter' &&
        Properties['LogGroupName'] === `/aws/lambda/baton-${name}` &&
        matchesPattern(String(Properties['FilterPattern']), line),
    )
    .flatMap(
      ({ Properties }) =>
        Properties['MetricTransformations'] as { MetricNamespace: string; MetricName: string }[],
    )
    .map(({ MetricNamespace, MetricName }) =>
      toMetricKey({ namespace: MetricNamespace, name: MetricName, dimensions: {} }),
    );

/** The metrics to which AWS adds 1. It publishes Lambda's by function and for the whole Region. */
const listAwsMetrics = (stack: Stack, { aws, throttled, call }: Fault): string[] => {
  const lambda = (name: string, target: string): string[] => [
    metricKey(stack, `${name}:${target}`),
    toMetricKey({ namespace: 'AWS/Lambda', name, dimensions: {} }),
  ];
  return [
    ...(aws ? [metricKey(stack, aws)] : []),
    ...(throttled ? lambda('Throttles', throttled) : []),
    ...(call?.hasFailed ? lambda('Errors', call.name) : []),
    ...(call ? listFilteredMetrics(stack, call.name, call.log) : []),
  ];
};

const runWatchers = (watchers: readonly MetricsRecorder[], fault: Fault): void => {
  const alive = fault.isLastWatcherSilent ? watchers.slice(0, -1) : watchers;
  for (const [shard, metrics] of alive.entries()) {
    for (let round = 0; round < roundsPerMinute; round += 1) {
      const isAffected = shard === 0 && (fault.rounds?.includes(round) ?? true);
      const state = (isAffected && fault.verdict) || 'healthy';
      emitRoundMetrics(metrics, [{ state } as WatchState], !fault.isLastWatcherSilent);
    }
  }
};

/** @param faults one for each minute from `startMinute`. The stack is healthy before and after. */
export const recordIncident = (stack: Stack, faults: readonly Fault[]): Feed => {
  const feed = new Map<string, (number[] | null)[]>();
  let minute = 0;
  const put = (key: string, value: number): void => {
    const data = feed.get(key) ?? Array.from({ length: minutes }, (): number[] | null => null);
    (data[minute] ??= []).push(value);
    feed.set(key, data);
  };
  const cloudWatch: MetricsRecorder = {
    add: (name, value) => put(metricKey(stack, name), value),
    split: (name, _dimension, value) => put(metricKey(stack, name), value),
    flush: () => undefined,
  };
  const startProcess = (): MetricsRecorder =>
    filterMetrics(cloudWatch, { epochMs: () => epochMs(minute * 60_000) });

  const { Variables } = stack.resolved.resources['WatchFunction']!.Properties['Environment'] as {
    Variables: Record<string, string>;
  };
  for (const [name, value] of Object.entries(Variables)) vi.stubEnv(name, value);
  const watchers = Array.from({ length: Number(Variables['BATON_WATCH_SHARDS']) }, startProcess);
  const [survey, conclude] = [startProcess(), startProcess()];
  vi.unstubAllEnvs();

  for (; minute < minutes; minute += 1) {
    const fault = faults[minute - startMinute] ?? {};
    runWatchers(watchers, fault);
    if (fault.survey !== 'silent') {
      for (const [name, value] of Object.entries({ ...healthySurvey, ...fault.survey })) {
        survey.add(name as PlainMetric, value);
      }
      survey.split('LeaseTerm', 'hub-1', 1);
    }
    if (fault.failoverFailed) conclude.add('FailoversFailed', 1);
    for (const name of ['Errors:watch', 'Throttles:watch']) put(metricKey(stack, name), 0);
    for (const key of listAwsMetrics(stack, fault)) put(key, 1);
  }
  return feed;
};

/** What reaches the topic, without the OK messages of a new stack. */
export const listNotices = (stack: Stack, feed: Feed, assumptions?: Assumptions): Notice[] =>
  play([...listAlarms(stack).values()], feed, minutes, assumptions)
    .notifications.filter(({ actions }) => actions.includes(stack.resolved.ref('Topic')))
    .filter(({ minute, state }) => minute >= startMinute || state !== 'OK')
    .map(({ minute, alarm, state }) => {
      const { severity, over } = toAlert(makeAlarmMessage(alarm, state), 'baton');
      return { minute, alarm: alarm.replace('baton-', ''), severity, over };
    });
