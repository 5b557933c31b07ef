import type { Datum } from './statistics.ts';

/**
 * The expected states of each metric alarm for a series, one letter per minute: O for OK, A for
 * ALARM, I for INSUFFICIENT_DATA.
 */
export interface Series {
  readonly alarm: string;
  readonly about: string;
  /** Samples by metric and minute. A metric has no data after the end of its list. */
  readonly feed: Readonly<Record<string, readonly Datum[]>>;
  readonly states: string;
}

type Row = readonly [about: string, feed: Series['feed'], states: string];
const forAlarm = (alarm: string, rows: readonly Row[]): Series[] =>
  rows.map(([about, feed, states]) => ({ alarm, about, feed, states }));

const times = (count: number, value: Datum): Datum[] => Array.from({ length: count }, () => value);
/** One minute of the watch: twelve rounds, `count` of which have the value. */
const rounds = (count: number, value = 1): number[] =>
  Array.from({ length: 12 }, (_, round) => (round < count ? value : 0));

const heartbeat = (alarm: string, metric: string, beat: number): Series[] =>
  forAlarm(alarm, [
    ['it beats', { [metric]: times(6, beat) }, 'OOOOOO'],
    ['one beat a minute suffices', { [metric]: times(6, 1) }, 'OOOOOO'],
    [
      'it dies: the alarm fires in the third empty minute',
      { [metric]: times(3, beat) },
      'OOOOOAAAA',
    ],
    [
      'two empty minutes are a hiccup',
      { [metric]: [beat, beat, null, null, beat, beat] },
      'OOOOOO',
    ],
    [
      'two beats in a minute and none in the next',
      { [metric]: [beat, [beat, beat], null, beat, null, [beat, beat]] },
      'OOOOOO',
    ],
    ['it dies and comes back', { [metric]: [beat, null, null, null, beat, beat] }, 'OOOAOO'],
    ['it never began', {}, 'AAAA'],
    ['it begins late', { [metric]: [null, null, beat] }, 'AAOOO'],
    ['a beat of nothing is none', { [metric]: times(4, 0) }, 'AAAA'],
  ]);

const executions = (alarm: string, metric: string): Series[] =>
  forAlarm(alarm, [
    ['no execution', {}, 'OOO'],
    ['none of them', { [metric]: [0, 0, 0] }, 'OOO'],
    [
      'one: the alarm fires immediately and clears automatically',
      { [metric]: [null, 1] },
      'OAAAOO',
    ],
    ['a second one fires it again', { [metric]: [1, null, null, null, 1] }, 'AAAOA'],
    ['two in a minute', { [metric]: [0, [1, 1], 0] }, 'OAO'],
  ]);

/** Survey metrics that must breach for several minutes. Missing data leaves the state unchanged. */
const sustained = (alarm: string, metric: string, minutes: number): Series[] => {
  const ok = 'O'.repeat(minutes);
  return forAlarm(alarm, [
    ['none', { [metric]: times(minutes + 2, 0) }, `OO${ok}`],
    ['one minute too short to fire', { [metric]: [0, ...times(minutes - 1, 1), 0, 0] }, `OO${ok}`],
    ['long enough, then gone', { [metric]: [0, ...times(minutes + 1, 1), 0] }, `${ok}AAO`],
    ['several at the same time', { [metric]: [0, ...times(minutes, 3)] }, `${ok}A`],
    [
      'the survey falls silent: red stays red',
      { [metric]: [0, ...times(minutes, 1)] },
      ok + 'A'.repeat(minutes + 7),
    ],
    ['the survey falls silent: green stays green', { [metric]: [0, 0] }, 'OOOOOOOOO'],
    ['no survey yet', {}, 'IIII'],
  ]);
};

const watched = (alarm: string, metric: string, minutes: number): Series[] => {
  const ok = 'O'.repeat(minutes);
  return forAlarm(alarm, [
    ['none', { [metric]: times(minutes + 2, rounds(0)) }, `OO${ok}`],
    [
      'as long as a failover takes',
      { [metric]: [rounds(0), rounds(9), rounds(0), rounds(0)] },
      'OOOO',
    ],
    [
      'most of each minute',
      { [metric]: [rounds(0), ...times(minutes, rounds(7)), rounds(0)] },
      `${ok}AO`,
    ],
    [
      'half of each minute fires it',
      { [metric]: [rounds(0), ...times(minutes, rounds(6)), rounds(0)] },
      `${ok}AO`,
    ],
    [
      'less than half does not',
      { [metric]: [rounds(0), ...times(minutes + 1, rounds(5))] },
      `OO${ok}`,
    ],
    [
      'one minute too short to fire',
      { [metric]: [rounds(0), ...times(minutes - 1, rounds(12)), rounds(0)] },
      `O${ok}`,
    ],
    [
      'the watch falls silent: red stays red',
      { [metric]: [rounds(0), ...times(minutes, rounds(12))] },
      `${ok}AAAAAAA`,
    ],
    ['no watch yet', {}, 'III'],
  ]);
};

const overdue = (alarm: string, metric: string, days: number): Series[] =>
  forAlarm(alarm, [
    ['a day less', { [metric]: times(7, days - 1) }, 'OOOOOOO'],
    ['the day itself', { [metric]: [0, ...times(6, days)] }, 'OOOOOAA'],
    [
      'never: fires within five minutes of the first survey',
      { [metric]: times(6, 9999) },
      'IIIIAA',
    ],
    ['done: goes out with the next survey', { [metric]: [...times(6, 9999), 0, 0] }, 'IIIIAAOO'],
    ['four minutes are a blip', { [metric]: [0, ...times(4, days), 0, 0] }, 'OOOOOOO'],
    ['the survey falls silent', { [metric]: [0, ...times(5, days)] }, 'OOOOOAAAAAAAA'],
  ]);

const messages = 'ApproximateNumberOfMessagesVisible';
const quiet = times(8, 0);

export const series: readonly Series[] = [
  ...heartbeat('WatcherSilent', 'WatchRounds', 12),
  ...heartbeat('SurveySilent', 'SurveyDone', 1),
  ...executions('FailoverFailed', 'FailoversFailed'),
  ...executions('FailoverTimedOut', 'ExecutionsTimedOut'),
  ...executions('FailoverAborted', 'ExecutionsAborted'),
  ...sustained('NeedsPerson', 'NeedsPerson', 2),
  ...forAlarm('NeedsPerson', [
    ['a survey left out counts for nothing', { NeedsPerson: [0, 1, null, 1] }, 'OOOA'],
  ]),
  ...sustained('GuardSilent', 'GuardsSilent', 3),
  ...sustained('DutyHealthCritical', 'DutyHealthCritical', 2),
  ...sustained('DutyHealthSilent', 'DutyHealthSilent', 5),
  ...sustained('GuardUnarmed', 'GuardsUnarmed', 15),
  ...sustained('StandbyNotReady', 'StandbysNotReady', 15),
  ...forAlarm('TwoSignersSuspected', [
    ['none', { TwoSigners: [0, 0, 0] }, 'OOO'],
    ['one data point fires it', { TwoSigners: [0, 1, 0] }, 'OAO'],
    ['the very first one fires it', { TwoSigners: [1] }, 'A'],
    ['one of two surveys of a minute', { TwoSigners: [0, [1, 0], 0] }, 'OAO'],
    ['silence turns nothing green', { TwoSigners: [0, 1] }, 'OAAAAAAAA'],
    ['no survey yet', {}, 'III'],
  ]),
  ...forAlarm('ApprovalWaiting', [
    ['nothing waits', { ApprovalWaitingSeconds: [0, 0] }, 'OO'],
    [
      'five minutes',
      { ApprovalWaitingSeconds: [0, 59, 119, 179, 239, 299, 300, 360, 0] },
      'OOOOOOAAO',
    ],
    ['the survey falls silent', { ApprovalWaitingSeconds: [0, 300] }, 'OAAAAAA'],
    ['no survey yet', {}, 'III'],
  ]),
  ...overdue('DrillOverdue', 'DrillAgeDays', 90),
  ...overdue('AlertDeliveryUntested', 'AlertTestAgeDays', 30),
  ...overdue('AlertDeliveryUntested', 'AlertTestUnansweredHours', 72),
  ...forAlarm('AlertDeliveryUntested', [
    [
      'a test goes unacknowledged, and an older acknowledgement does not count',
      { AlertTestAgeDays: times(8, 3), AlertTestUnansweredHours: [0, 71, ...times(6, 72)] },
      'OOOOOOAA',
    ],
    [
      'somebody answers',
      {
        AlertTestAgeDays: [...times(6, 9999), 0, 0],
        AlertTestUnansweredHours: [...times(6, 100), 0, 0],
      },
      'IIIIAAOO',
    ],
  ]),
  ...forAlarm('FenceTestFailed', [
    [
      'a fence fails, and is mended',
      { FencesFailed: [0, ...times(5, 1), 0, 0], FenceTestAgeHours: times(8, 3) },
      'OOOOOAOO',
    ],
    [
      'a day and two hours without success',
      { FencesFailed: times(7, 0), FenceTestAgeHours: [25, 25, ...times(5, 26)] },
      'OOOOOOA',
    ],
    ['no figures any more', { FencesFailed: [0, 0], FenceTestAgeHours: [3, 3] }, 'OOOOOOA'],
    ['no figures ever', {}, 'AAA'],
    ['one bad minute', { FencesFailed: [0, 1, 0, 0], FenceTestAgeHours: times(4, 25) }, 'OOOO'],
  ]),
  ...forAlarm('DeadLetters', [
    ['an empty queue', { [messages]: [0, 0, 0] }, 'OOO'],
    ['a queue that sleeps reports nothing', {}, 'OOO'],
    ['one message, until it is removed', { [messages]: [0, 1, 1, 0] }, 'OAAO'],
    ['one message, then the queue sleeps', { [messages]: [null, 1] }, 'OAAAOO'],
  ]),
  ...forAlarm('FunctionThrottled', [
    ['never', { 'Throttles:watch': quiet }, 'OOOOOOOO'],
    ['no function runs', {}, 'OOO'],
    ['a blip', { 'Throttles:watch': [0, 9, 0, 0, 0] }, 'OOOOO'],
    ['two minutes of three', { 'Throttles:watch': [0, 1, 0, 1, 0, 0] }, 'OOOAOO'],
    [
      'different functions count together',
      {
        'Throttles:watch': quiet,
        'Throttles:fence': [null, 1],
        'Throttles:release-key': [null, null, 1],
      },
      'OOAAOOOO',
    ],
  ]),
  ...['assess', 'request-approval', 'take-term', 'verify', 'settle', 'reinstate', 'answer'].map(
    (item) => ({
      alarm: 'FunctionThrottled',
      about: item,
      feed: { 'Throttles:watch': quiet, [`Throttles:${item}`]: [null, 1, 1] },
      states: 'OOAAOOOO',
    }),
  ),
  ...forAlarm('TableThrottled', [
    ['never', {}, 'OOO'],
    ['figures of nought', { ReadThrottleEvents: [0, 0, 0] }, 'OOO'],
    ['a blip', { WriteThrottleEvents: [null, 40] }, 'OOOOOO'],
    ['blips five minutes apart', { WriteThrottleEvents: [1, null, null, null, 1] }, 'OOOOO'],
    [
      'reads, then writes',
      { ReadThrottleEvents: [null, 1], WriteThrottleEvents: [null, null, 1] },
      'OOAAOO',
    ],
    ['it ends, and the table reports nothing more', { ReadThrottleEvents: [1, 1] }, 'OAAOOOOO'],
  ]),
  ...forAlarm('FunctionFailing', [
    ['never', { FunctionErrors: quiet }, 'OOOOOOOO'],
    ['no function runs', {}, 'OOO'],
    [
      'one failed failover: named errors in two minutes',
      { FunctionErrors: [null, 4, 3] },
      'OOOOOOOO',
    ],
    ['the watch, each minute', { FunctionErrors: [0, 1, 1, 1, 0, 0, 0, 0] }, 'OOOAAAOO'],
    ['every other minute', { FunctionErrors: [1, 0, 1, 0, 1, 0] }, 'OOOOAO'],
    ['three of six', { FunctionErrors: [1, 0, 0, 1, 0, 1, 0, 0] }, 'OOOOOOOO'],
  ]),
  ...forAlarm('SlackFailing', [
    ['never', { SlackErrors: quiet }, 'OOOOOOOO'],
    ['no button presses and no events', {}, 'OOO'],
    ['an event that was tried three times', { SlackErrors: [0, 1, 1, 0, 1, 0, 0, 0] }, 'OOOOAAOO'],
    ['every third minute', { SlackErrors: [1, 0, 0, 1, 0, 0, 1] }, 'OOOOOOO'],
  ]),
  ...['SlackErrors', 'SlackRefused', 'Throttles:slack', 'Throttles:announce'].map((item) => ({
    alarm: 'SlackFailing',
    about: item,
    feed: { [item]: [0, 1, 1, 1, 0, 0, 0, 0] },
    states: 'OOOAAAOO',
  })),
  ...watched('ValidatorFailing', 'FleetFailing', 2),
  ...watched('ChainUnobservable', 'FleetUnobservable', 3),
  ...forAlarm('ValidatorFailing', [
    ['two validators, each half of the time', { FleetFailing: times(3, [0, 1, 1, 0]) }, 'IAA'],
  ]),
  ...forAlarm('TableUnsafe', [
    ['safe', { TableUnsafe: [0, 0] }, 'OO'],
    ['at once', { TableUnsafe: [0, 1, 1, 0] }, 'OAAO'],
    ['the survey falls silent', { TableUnsafe: [0, 1] }, 'OAAAAAA'],
    ['no survey yet', {}, 'III'],
  ]),
  ...forAlarm('FleetPaused', [
    ['not paused', { FleetPaused: [0, 0, 0] }, 'OOO'],
    ['paused and resumed', { FleetPaused: [0, 1, 1, 0, 0, 0] }, 'OAAAAO'],
    ['a survey left out does not end it', { FleetPaused: [1, null, 1, null, null, 1] }, 'AAAAAA'],
    ['one of two surveys of a minute', { FleetPaused: [[0, 1], 0] }, 'OO'],
    ['the survey falls silent: it does not hide that', { FleetPaused: [0, 1] }, 'OAAAOO'],
    ['no survey yet', {}, 'OOO'],
  ]),
];
