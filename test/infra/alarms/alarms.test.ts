import { describe, expect, test } from 'vitest';
import { choreAlarms } from '../../../core/fleet/alarms.ts';
import { play, type Notification } from './evaluator.ts';
import { listMutants, findSurvivors } from './mutants.ts';
import { checkAlarms, toFeed, formatStates, playSeries } from './run.ts';
import { series } from './series.ts';
import { getAlarm, listAlarms, vantageStack, home, homeWith, type Stack } from './stack.ts';
import type { Datum } from './statistics.ts';

const metricAlarms = [...listAlarms(home)]
  .filter(([, alarm]) => alarm.kind === 'metric')
  .map(([id]) => id);

describe('each alarm against its series', () => {
  test.each(series)('$alarm: $about', (series) => {
    expect(playSeries(series, getAlarm(home, series.alarm))).toBe(series.states);
  });
  test('every alarm fires in one series and stays quiet in another', () => {
    const listSeries = (id: string): string[] =>
      series.filter(({ alarm }) => alarm === id).map(({ states }) => states);
    expect(
      metricAlarms.filter((id) => !listSeries(id).some((states) => states.includes('A'))),
    ).toEqual([]);
    expect(
      metricAlarms.filter((id) => !listSeries(id).some((states) => !states.includes('A'))),
    ).toEqual([]);
    expect([...new Set(series.map(({ alarm }) => alarm))].sort()).toEqual([...metricAlarms].sort());
  });
  test('alarms fire in the same minute under every reading of undocumented CloudWatch behaviour', () => {
    const counts = checkAlarms();
    expect(counts.wrong).toEqual([]);
    expect(counts.evaluations).toBeGreaterThan(6_000);
  });
});

describe('parameters of the stack reach the alarms', () => {
  test.each([
    [
      'ApprovalWaiting',
      'ApprovalWaitingSeconds',
      { ApprovalWaitingSeconds: '900' },
      [300, 899, 900],
      'OOA',
    ],
    ['DrillOverdue', 'DrillAgeDays', { DrillOverdueDays: '7' }, [6, 7, 7, 7, 7, 7], 'OOOOOA'],
    [
      'AlertDeliveryUntested',
      'AlertTestAgeDays',
      { AlertTestOverdueDays: '7' },
      [6, 7, 7, 7, 7, 7],
      'OOOOOA',
    ],
    [
      'AlertDeliveryUntested',
      'AlertTestUnansweredHours',
      { AlertTestAnswerHours: '8' },
      [7, 8, 8, 8, 8, 8],
      'OOOOOA',
    ],
  ])('%s', (id, metric, parameters, data, states) => {
    const stack = homeWith(parameters);
    const alarm = getAlarm(stack, id);
    expect(formatStates(play([alarm], toFeed(stack, { [metric]: data }), data.length), alarm)).toBe(
      states,
    );
  });
});

describe('negative control: a mutated alarm is detected', () => {
  test.each(metricAlarms)('%s', (id) => {
    expect(listMutants(id).length).toBeGreaterThanOrEqual(10);
    expect(findSurvivors(id)).toEqual([]);
  });
});

/** A healthy feed of the given length, with some metrics overridden. */
const healthyFeed = (
  minutes: number,
  over: Readonly<Record<string, readonly Datum[]>> = {},
): Record<string, readonly Datum[]> => {
  const zero = [
    'NeedsPerson',
    'GuardsSilent',
    'GuardsUnarmed',
    'DutyHealthCritical',
    'DutyHealthSilent',
    'StandbysNotReady',
    'TwoSigners',
    'ApprovalWaitingSeconds',
    'DrillAgeDays',
    'AlertTestAgeDays',
    'AlertTestUnansweredHours',
    'FencesFailed',
    'FenceTestAgeHours',
  ];
  const more = [
    'TableUnsafe',
    'FleetPaused',
    'FleetFailing',
    'FleetUnobservable',
    'Throttles:watch',
  ];
  const steady = (value: number): number[] => Array.from({ length: minutes }, () => value);
  const base = Object.fromEntries([...zero, ...more].map((name) => [name, steady(0)]));
  return { WatchRounds: steady(12), SurveyDone: steady(1), ...base, ...over };
};

const notificationsIn = (
  stack: Stack,
  minutes: number,
  over: Readonly<Record<string, readonly Datum[]>>,
): string[] => {
  const notifications = play(
    [...listAlarms(stack).values()],
    toFeed(stack, healthyFeed(minutes, over)),
    minutes,
  ).notifications;
  // The stack's own alarms send an OK notification when they are created.
  return notifications
    .filter(({ minute, state }) => minute > 0 || state !== 'OK')
    .map(
      ({ minute, alarm, state }: Notification) =>
        `${minute} ${alarm.replace('baton-', '')} ${state}`,
    );
};
const after = (minutes: number, ...then: Datum[]): Datum[] => [
  ...Array.from({ length: minutes }, () => 0),
  ...then,
];
const ones = (minutes: number): number[] => Array.from({ length: minutes }, () => 1);
const stackAlarmIds = [
  'WatcherSilent',
  'SurveySilent',
  'DeadLetters',
  'FunctionThrottled',
  'TableThrottled',
  'FunctionFailing',
  'TableUnsafe',
];
const initialOk = '1 ValidatorNeedsHuman OK';

describe('notifications', () => {
  test('a healthy new stack sends a single OK', () => {
    expect(notificationsIn(home, 20, {})).toEqual([initialOk]);
  });
  test.each([
    ['WatcherSilent', { WatchRounds: [12, 12] }, 4],
    ['SurveySilent', { SurveyDone: [1, 1] }, 4],
    ['FailoverFailed', { FailoversFailed: after(4, 1) }, 4],
    ['FailoverTimedOut', { ExecutionsTimedOut: after(4, 1) }, 4],
    ['FailoverAborted', { ExecutionsAborted: after(4, 1) }, 4],
    ['NeedsPerson', { NeedsPerson: after(4, 1, 1) }, 5],
    ['GuardSilent', { GuardsSilent: after(4, 1, 1, 1) }, 6],
    ['ApprovalWaiting', { ApprovalWaitingSeconds: after(4, 300) }, 4],
    ['DeadLetters', { ApproximateNumberOfMessagesVisible: after(4, 1) }, 4],
    ['FunctionThrottled', { 'Throttles:fence': after(4, 1, 1) }, 5],
    ['TableThrottled', { WriteThrottleEvents: after(4, 1, 1) }, 5],
    ['FunctionFailing', { FunctionErrors: after(4, 1, 1, 1) }, 6],
    ['ValidatorFailing', { FleetFailing: after(4, 1, 1) }, 5],
    ['ChainUnobservable', { FleetUnobservable: after(4, 1, 1, 1) }, 6],
    ['TableUnsafe', { TableUnsafe: after(4, 1) }, 4],
  ])(
    '%s pages: directly if it monitors the stack, otherwise through the composite',
    (id, over, minute) => {
      const played = play([...listAlarms(home).values()], toFeed(home, healthyFeed(12, over)), 12);
      expect(formatStates(played, getAlarm(home, id)).indexOf('A')).toBe(minute);
      expect(notificationsIn(home, 12, over).slice(0, 2)).toEqual([
        initialOk,
        stackAlarmIds.includes(id)
          ? `${minute} ${id} ALARM`
          : `${minute + 1} ValidatorNeedsHuman ALARM`,
      ]);
    },
  );
  test.each([
    ['GuardUnarmed', { GuardsUnarmed: ones(20) }, 14],
    ['StandbyNotReady', { StandbysNotReady: ones(20) }, 14],
    ['DrillOverdue', { DrillAgeDays: after(4, 90, 90, 90, 90, 90) }, 8],
    ['AlertDeliveryUntested', { AlertTestAgeDays: after(4, 30, 30, 30, 30, 30) }, 8],
    ['AlertDeliveryUntested', { AlertTestUnansweredHours: after(4, 72, 72, 72, 72, 72) }, 8],
    ['FenceTestFailed', { FencesFailed: after(4, ...ones(16)) }, 8],
    ['FenceTestFailed', { FenceTestAgeHours: after(4, 26, 26, 26, 26, 26) }, 8],
  ])('%s notifies without paging', (id, over, minute) => {
    expect(
      notificationsIn(home, 20, over).filter((notification) => notification !== initialOk),
    ).toEqual([`${minute} ${choreAlarms.includes(id) ? id : 'FleetNeedsCare'} ALARM`]);
  });
  test('a dead watcher pages even though a silent guard has already paged', () => {
    expect(
      notificationsIn(home, 16, { GuardsSilent: ones(16), WatchRounds: ones(10) }).slice(-2),
    ).toEqual(['3 ValidatorNeedsHuman ALARM', '12 WatcherSilent ALARM']);
  });
  test('an overdue drill does not mute the page', () => {
    const notifications = notificationsIn(home, 16, {
      DrillAgeDays: Array.from({ length: 16 }, () => 9999),
      FailoversFailed: after(10, 1),
    });
    expect(notifications).toEqual([
      initialOk,
      '4 DrillOverdue ALARM',
      '11 ValidatorNeedsHuman ALARM',
      '14 ValidatorNeedsHuman OK',
    ]);
  });
  test('a Slack failure notifies directly, without paging', () => {
    expect(notificationsIn(home, 12, { SlackErrors: after(4, 1, 1, 1) })).toEqual([
      initialOk,
      '6 SlackFailing ALARM',
    ]);
  });
  test('TwoSignersSuspected fires directly, on the first data point', () => {
    expect(notificationsIn(home, 8, { TwoSigners: after(4, 1, 0) })).toEqual([
      initialOk,
      '4 TwoSignersSuspected ALARM',
    ]);
  });
  test('everything goes to the topic, and no other alarm has an action', () => {
    const topic = home.resolved.ref('Topic');
    const alarms = [...listAlarms(home)].map(([id, alarm]) => [id, alarm.alarm, alarm.ok] as const);
    expect(new Set(alarms.filter(([id]) => stackAlarmIds.includes(id)))).toEqual(
      new Set(stackAlarmIds.map((id) => [id, [topic], [topic]])),
    );
    expect(
      alarms.filter(
        ([id, alarm, ok]) => !stackAlarmIds.includes(id) && alarm.length + ok.length > 0,
      ),
    ).toEqual([
      ['TwoSignersSuspected', [topic], []],
      ['DutyHealthSilent', [topic], [topic]],
      ['DrillOverdue', [topic], []],
      ['AlertDeliveryUntested', [topic], []],
      ['SlackFailing', [topic], []],
      ['ValidatorNeedsHuman', [topic], [topic]],
      ['FleetNeedsCare', [topic], []],
    ]);
  });
});

describe('a pause', () => {
  const failure = { FailoversFailed: after(6, 1) };
  test('of the whole fleet suppresses the page, even if it is seen a minute after the failure', () => {
    expect(notificationsIn(home, 20, { ...failure, FleetPaused: after(3, ...ones(17)) })).toEqual([
      initialOk,
    ]);
    expect(notificationsIn(home, 20, { ...failure, FleetPaused: after(7, ...ones(13)) })).toEqual([
      initialOk,
    ]);
    expect(notificationsIn(home, 20, { ...failure, FleetPaused: after(9, ...ones(11)) })).toContain(
      '7 ValidatorNeedsHuman ALARM',
    );
  });
  test('of one validator of many suppresses nothing', () => {
    expect(notificationsIn(home, 9, { ...failure, ValidatorsPaused: ones(9) })).toEqual([
      initialOk,
      '7 ValidatorNeedsHuman ALARM',
    ]);
  });
  test('never hides two signers', () => {
    expect(notificationsIn(home, 9, { TwoSigners: after(6, 1), FleetPaused: ones(9) })).toEqual([
      '6 TwoSignersSuspected ALARM',
    ]);
  });
  test('that ends while a problem remains pages at that time', () => {
    const over = { NeedsPerson: after(4, ...ones(16)), FleetPaused: [...ones(8), ...after(12)] };
    expect(notificationsIn(home, 20, over)).toEqual(['11 ValidatorNeedsHuman ALARM']);
  });
  test('that ends after the problem is gone does not page', () => {
    const over = {
      NeedsPerson: [0, 0, 1, 1, 1, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0],
      FleetPaused: [...ones(8), ...after(8)],
    };
    expect(notificationsIn(home, 16, over)).toEqual(['11 ValidatorNeedsHuman OK']);
  });
  test('ends when the survey goes silent, which pages', () => {
    const over = Object.fromEntries(['SurveyDone', 'FleetPaused'].map((name) => [name, ones(6)]));
    expect(notificationsIn(home, 16, over)).toEqual([
      '8 SurveySilent ALARM',
      '9 ValidatorNeedsHuman OK',
    ]);
  });
});

describe('a vantage', () => {
  test("has only the watcher's alarms, which notify directly", () => {
    expect([...vantageStack.properties.keys()].sort()).toEqual([
      'DeadLetters',
      'FunctionFailing',
      'WatcherSilent',
    ]);
    expect(notificationsIn(vantageStack, 8, { WatchRounds: [12, 12] })).toEqual([
      '4 WatcherSilent ALARM',
    ]);
    expect(notificationsIn(vantageStack, 8, { FunctionErrors: after(3, 1, 1, 1) })).toContain(
      '5 FunctionFailing ALARM',
    );
    expect(
      notificationsIn(vantageStack, 8, { ApproximateNumberOfMessagesVisible: after(3, 1) }),
    ).toContain('3 DeadLetters ALARM');
  });
});
