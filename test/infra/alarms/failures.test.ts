import { describe, expect, test } from 'vitest';
import { choreAlarms, omittedAlarms } from '../../../core/fleet/alarms.ts';
import { play } from './evaluator.ts';
import { listNotices, recordIncident, startMinute, type Fault, type Notice } from './incident.ts';
import { allAssumptions } from './run.ts';
import { home, homeWith, listAlarms, metricKey, type Stack } from './stack.ts';

/** One table of failures, against both values of the parameter Monitoring. */

const essential = homeWith({ Monitoring: 'essential' });
const settings = {
  single: [home, essential],
  sharded: [
    homeWith({ WatchShards: '10' }),
    homeWith({ WatchShards: '10', Monitoring: 'essential' }),
  ],
} as const;

const functions = [
  'assess',
  'request-approval',
  'take-term',
  'fence',
  'release-key',
  'verify',
  'settle',
  'reinstate',
  'watch',
  'answer',
];

const prefix = '2026-01-01T00:00:00.000Z\t1a2b';
const report = 'REPORT RequestId: 1a2b\tDuration: 30000.00 ms\tMemory Size: 256 MB';
/** What Lambda logs, in its current and its earlier formats. */
const errorLogs = {
  throws: `${prefix}\tERROR\tInvoke Error \t{"errorType":"AccessDeniedException"}`,
  'cannot start': `${prefix}\tERROR\tInit Error \t{"errorType":"Runtime.ImportModuleError"}`,
  'throws in a timer': `${prefix}\tERROR\tUncaught Exception \t{"errorType":"TypeError"}`,
  'drops a rejection': `${prefix}\tERROR\tUnhandled Promise Rejection \t{}`,
  crashes: 'RequestId: 1a2b Error: Runtime exited with error: signal: aborted',
  'runs out of memory': `${report}\tStatus: error\tError Type: Runtime.OutOfMemory`,
  'times out': `${report}\tStatus: timeout`,
  'times out, in the earlier format': `${prefix} Task timed out after 30.03 seconds`,
};
const failedCall = (name: string, log = errorLogs.throws): Fault => ({
  call: { name, log, hasFailed: true },
});

/** `alarm` is the one that notifies with essential monitoring. */
type Failure = readonly [what: string, fault: Fault, alarm: string, shards?: 'sharded'];

const failures: readonly Failure[] = [
  ['two nodes sign', { survey: { TwoSigners: 1 } }, 'TwoSignersSuspected'],
  ['the table is unsafe', { survey: { TableUnsafe: 1 } }, 'TableUnsafe'],
  ['a term is abandoned', { survey: { NeedsPerson: 1 } }, 'NeedsPerson'],
  ['a guard is silent', { survey: { GuardsSilent: 1 } }, 'GuardSilent'],
  ['an approval waits', { survey: { ApprovalWaitingSeconds: 300 } }, 'ApprovalWaiting'],
  ['duty health is not saved', { survey: { DutyHealthSilent: 1 } }, 'DutyHealthSilent'],
  ['Survey is silent', { survey: 'silent' }, 'SurveySilent'],
  ['a shard of Survey is silent', { survey: { SurveyDone: 0 } }, 'SurveySilent'],
  ['Watch is silent', { isLastWatcherSilent: true }, 'WatcherSilent'],
  ['a shard of Watch is silent', { isLastWatcherSilent: true }, 'WatcherSilent', 'sharded'],
  ['a validator fails', { verdict: 'failing' }, 'ValidatorFailing'],
  ['a validator fails in one shard', { verdict: 'failing' }, 'ValidatorFailing', 'sharded'],
  ['a validator flaps', { verdict: 'failing', rounds: [1, 3, 5, 7, 9, 11] }, 'ValidatorFailing'],
  ['a chain is unobservable', { verdict: 'unobservable' }, 'ChainUnobservable'],
  ['a failover fails', { failoverFailed: true }, 'FailoverFailed'],
  ['a failover times out', { aws: 'ExecutionsTimedOut' }, 'FailoverTimedOut'],
  ['a failover is stopped', { aws: 'ExecutionsAborted' }, 'FailoverAborted'],
  ['an event is lost', { aws: 'ApproximateNumberOfMessagesVisible' }, 'DeadLetters'],
  ['reads are throttled', { aws: 'ReadThrottleEvents' }, 'TableThrottled'],
  ['writes are throttled', { aws: 'WriteThrottleEvents' }, 'TableThrottled'],
  ...functions.flatMap((name): Failure[] => [
    [`${name} is throttled`, { throttled: name }, 'FunctionThrottled'],
    [`${name} fails`, failedCall(name), 'FunctionFailing'],
  ]),
  ...Object.entries(errorLogs).map(([what, log]): Failure => [
    `a function ${what}`,
    failedCall('fence', log),
    'FunctionFailing',
  ]),
  ['Slack refuses messages', failedCall('announce'), 'SlackFailing'],
  ['a button fails', failedCall('slack'), 'SlackFailing'],
  ['a guard is unarmed', { survey: { GuardsUnarmed: 1 } }, 'MaintenanceDue'],
  ['no standby is ready', { survey: { StandbysNotReady: 1 } }, 'MaintenanceDue'],
  ['a drill is overdue', { survey: { DrillAgeDays: 90 } }, 'DrillOverdue'],
  ['a fence fails its test', { survey: { FencesFailed: 1 } }, 'MaintenanceDue'],
  ['a fence is untested', { survey: { FenceTestAgeHours: 26 } }, 'MaintenanceDue'],
  ['alerts are untested', { survey: { AlertTestAgeDays: 30 } }, 'AlertDeliveryUntested'],
  [
    'an alert test is unanswered',
    { survey: { AlertTestUnansweredHours: 72 } },
    'AlertDeliveryUntested',
  ],
];

const lasting = (fault: Fault, minutes = 16): Fault[] =>
  Array.from({ length: minutes }, () => fault);
const noticesOf = (stack: Stack, faults: readonly Fault[]): Notice[] =>
  listNotices(stack, recordIncident(stack, faults));

describe('both settings notify and resolve alike, and essential pages no later', () => {
  test.for(failures)('%s', ([, fault, alarm, shards]) => {
    const runs = settings[shards ?? 'single'].map((stack) => ({
      stack,
      feed: recordIncident(stack, lasting(fault)),
    }));
    const late = allAssumptions.map((assumptions) => ({ ...assumptions, isLastMinuteLate: true }));
    for (const assumptions of [...allAssumptions, ...late]) {
      const [before = [], after = []] = runs.map(({ stack, feed }) =>
        listNotices(stack, feed, assumptions),
      );
      const expected = before.filter((notice) => notice.alarm === before[0]?.alarm);
      expect(expected[0]).toMatchObject({ over: false });
      expect(after).toMatchObject(
        expected.map(({ severity, over }) => ({ alarm, severity, over })),
      );
      const dueMinute = startMinute + (assumptions.isLastMinuteLate ? 15 : 14);
      const latest = alarm === 'MaintenanceDue' ? dueMinute : expected[0]?.minute;
      expect(after[0]?.minute).toBeLessThanOrEqual(latest ?? 0);
    }
  });

  test('the table fires every alarm except the two that notify nobody', () => {
    const quiet = listAlarms(home);
    const alarms = [...quiet.values()];
    for (const [, fault] of failures) {
      const { states } = play(alarms, recordIncident(home, lasting(fault)), startMinute + 16);
      for (const [id, { name }] of quiet) if (states.get(name)?.includes('ALARM')) quiet.delete(id);
    }
    expect([...quiet.keys()].sort()).toEqual(['DutyHealthCritical', 'FleetPaused']);
  });
});

describe.for([
  ['full', home],
  ['essential', essential],
] as const)('with %s monitoring', ([, stack]) => {
  const chores = failures.filter(([, , alarm]) => choreAlarms.includes(alarm));
  test.for(chores)('whatever else the survey finds notifies while %s', ([, chore, choreAlarm]) => {
    const addChore = (fault: Fault): Fault =>
      fault.survey === 'silent'
        ? fault
        : { ...fault, survey: Object.assign({}, chore.survey, fault.survey) };
    for (const [what, fault] of failures.filter(
      ([, { survey }, alarm]) => survey && alarm !== choreAlarm,
    )) {
      const faults = [...lasting({}), ...lasting(fault)];
      const [first, ...later] = noticesOf(stack, faults.map(addChore));
      expect(first, what).toMatchObject({ alarm: choreAlarm, severity: 'warning' });
      expect(later, what).not.toEqual([]);
      expect(later, what).toEqual(noticesOf(stack, faults));
    }
  });

  test('lasting errors notify, unless they leave a dead letter or their caller sees them', () => {
    const unnoticed = Object.values(stack.resolved.resources)
      .filter(({ Type }) => Type === 'AWS::Serverless::Function')
      .filter(({ Properties }) => !JSON.stringify(Properties).includes('"OnFailure"'))
      .map(({ Properties }) => String(Properties['FunctionName']).replace('baton-', ''))
      .filter((name) => noticesOf(stack, lasting(failedCall(name))).length === 0);
    expect(unnoticed.sort()).toEqual(['console', 'self-test']);
  });
});

const silentGuard = lasting({ survey: { GuardsSilent: 1 } }, 2);

test.each<[string, Fault[]]>([
  ['a healthy stack', []],
  ['a paused fleet', lasting({ survey: { FleetPaused: 1 } })],
  ['duty health, for which Watch alerts by name', lasting({ survey: { DutyHealthCritical: 1 } })],
  ['two short silences of a guard', [...silentGuard, {}, ...silentGuard]],
  ['a failover across two minutes', [{ verdict: 'failing', rounds: [11] }, { verdict: 'failing' }]],
  ['one bad round a minute', lasting({ verdict: 'unobservable', rounds: [4] })],
  ['errors in two minutes', lasting(failedCall('fence'), 2)],
  ['an error every third minute', lasting({}, 5).flatMap(() => [failedCall('fence'), {}, {}])],
  ['calls that succeed', lasting({ call: { name: 'fence', log: report, hasFailed: false } })],
  ['errors of another application', lasting(failedCall('shop'))],
])('neither setting notifies for %s', (_, faults) => {
  for (const stack of Object.values(settings).flat()) expect(noticesOf(stack, faults)).toEqual([]);
});

describe('essential monitoring', () => {
  test.each<[string, Fault, string]>([
    ['throttles of another application', { throttled: 'shop' }, 'FunctionThrottled'],
    [
      'a failed move in a paused fleet',
      { failoverFailed: true, survey: { FleetPaused: 1 } },
      'FailoverFailed',
    ],
  ])('also pages for %s', (_, fault, alarm) => {
    const opened = settings.single.map((stack) =>
      noticesOf(stack, lasting(fault)).filter(({ over }) => !over),
    );
    expect(opened).toMatchObject([[], [{ alarm }]]);
  });

  test('pages for a silent survey before that silence clears an alarm', () => {
    const faults = [{ survey: { TableUnsafe: 1 } }, ...lasting({ survey: 'silent' })];
    const notices = noticesOf(essential, faults);
    const paged = notices.find(({ alarm }) => alarm === 'SurveySilent');
    expect(paged?.minute).toBeLessThanOrEqual(notices.find(({ over }) => over)?.minute ?? 0);
  });

  test.each([
    [{ DrillOverdueDays: '89' }, 'DrillOverdue'],
    [{ AlertTestOverdueDays: '29' }, 'AlertDeliveryUntested'],
    [{ AlertTestAnswerHours: '71' }, 'AlertDeliveryUntested'],
  ])('follows %j', (parameter, alarm) => {
    const stack = homeWith({ Monitoring: 'essential', ...parameter });
    expect(noticesOf(stack, [])).toMatchObject([{ alarm }]);
  });

  test('writes only the two heartbeats before and after an incident', () => {
    const fault: Fault = { verdict: 'failing', survey: { GuardsSilent: 1, DrillAgeDays: 90 } };
    const written = [...recordIncident(essential, lasting(fault))]
      .filter(([key, data]) => key.includes('"Baton"') && (data[0] ?? data.at(-1)) !== null)
      .map(([key]) => key);
    expect(written).toEqual(
      ['WatchRounds', 'SurveyDone'].map((name) => metricKey(essential, name)),
    );
  });

  test('removes only the alarms that doctor expects it to, and the dashboard', () => {
    const removed = Object.keys(home.resolved.resources).filter(
      (id) => !(id in essential.resolved.resources),
    );
    expect(removed.sort()).toEqual([...omittedAlarms.essential, 'Dashboard'].sort());
  });

  test('changes no table, key, log group or role', () => {
    const others = ({ resolved }: Stack): unknown[] =>
      Object.entries(resolved.resources).filter(
        ([, { Type }]) => !/CloudWatch|::Function/.test(Type),
      );
    expect(others(essential)).toEqual(others(home));
  });
});
