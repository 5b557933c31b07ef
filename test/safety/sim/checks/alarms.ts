import { toAlert } from '../../../../adapters/alerts/alert.ts';
import { epochMs } from '../../../../core/safety/time.ts';
import { keepEssential } from '../../../../functions/middleware/essential-metrics.ts';
import { suppressZeros, type MetricsRecorder } from '../../../../functions/middleware/metrics.ts';
import { documented, play, type Feed } from '../../../infra/alarms/evaluator.ts';
import { home, homeWith, listAlarms, metricKey, type Stack } from '../../../infra/alarms/stack.ts';
import { makeAlarmMessage } from '../../../support/aws/sns.ts';
import { isPage as isPagingMessage, listOpenPages } from '../../../support/pages.ts';
import type { World } from '../world.ts';

/**
 * Plays the metrics of a run against the template's alarms, with both values of Monitoring, and also
 * with a late last minute. AWS's own metrics and the log filters have no data here.
 */

export interface RaisedAlarm {
  /** Without the stack's name. */
  readonly name: string;
  readonly atMs: number;
  /** Any other is a notice. */
  readonly isPage: boolean;
  readonly setting: string;
}

const minuteMs = 60_000;
const stacks = { full: home, essential: homeWith({ Monitoring: 'essential' }) };

const getSetting = ({ resolved }: Stack, name: string): number => {
  const environment = resolved.resources['SurveyFunction']?.Properties['Environment'];
  return Number((environment as { Variables: Record<string, string> }).Variables[name]);
};

/** Each function has one warm process, which filters its metrics as the stack's parameter says. */
const toFeed = ({ lambda }: World, stack: Stack): Feed => {
  const feed = new Map<string, number[][]>();
  let nowMs = 0;
  const cloudWatch: MetricsRecorder = {
    add: (name, value) => {
      const key = metricKey(stack, name);
      const minutes = feed.get(key) ?? [];
      (minutes[Math.floor(nowMs / minuteMs)] ??= []).push(value);
      feed.set(key, minutes);
    },
    split: () => undefined,
    flush: () => undefined,
  };
  const startProcess = (): MetricsRecorder =>
    stack === home
      ? suppressZeros(cloudWatch)
      : keepEssential(
          cloudWatch,
          { epochMs: () => epochMs(nowMs) },
          {
            watchShards: 1,
            drillOverdueDays: getSetting(stack, 'BATON_DRILL_OVERDUE_DAYS'),
            alertTestOverdueDays: getSetting(stack, 'BATON_ALERT_TEST_OVERDUE_DAYS'),
            alertTestAnswerHours: getSetting(stack, 'BATON_ALERT_TEST_ANSWER_HOURS'),
          },
        );
  const processes = new Map<string, MetricsRecorder>();
  for (const { atMs, by, name, value } of lambda.samples) {
    nowMs = atMs;
    const process = processes.get(by) ?? startProcess();
    processes.set(by, process);
    process.add(name, value);
  }
  return feed;
};

/** Every alarm that has notified the topic so far. */
export const listRaisedAlarms = (world: World): RaisedAlarm[] =>
  Object.entries(stacks).flatMap(([monitoring, stack]) => {
    const feed = toFeed(world, stack);
    const alarms = [...listAlarms(stack).values()];
    const minutes = Math.floor(world.scheduler.nowMs / minuteMs);
    return [false, true].flatMap((isLastMinuteLate) =>
      play(alarms, feed, minutes, { ...documented, isNewStack: true, isLastMinuteLate })
        .notifications.filter(({ state }) => state === 'ALARM')
        .map(({ alarm, minute }) => ({
          name: alarm.replace('baton-', ''),
          atMs: (minute + 1) * minuteMs,
          isPage: toAlert(makeAlarmMessage(alarm), 'baton').severity !== 'warning',
          setting: `${monitoring}${isLastMinuteLate ? ', late' : ''}`,
        })),
    );
  });

/** An alarm trails its metrics by its periods, and the survey may page a minute after it. */
const lookBackMs = 4 * minuteMs;
const lookAheadMs = 2 * minuteMs;

/** The alarms that would wake an operator, although Baton itself saw no reason to. */
export const listLoneAlarms = (world: World): RaisedAlarm[] =>
  listRaisedAlarms(world).filter(({ isPage, atMs }) => {
    const earlier = world.published.filter((message) => message.atMs < atMs - lookBackMs);
    const near = world.published.filter(
      (message) => message.atMs >= atMs - lookBackMs && message.atMs <= atMs + lookAheadMs,
    );
    return isPage && !near.some(isPagingMessage) && listOpenPages(earlier).length === 0;
  });
