import { SNSClient } from '@aws-sdk/client-sns';
import { expect, test } from 'vitest';
import { durationMs } from '../../../../core/safety/time.ts';
import { passed } from '../../../../core/self-test/check.ts';
import { VirtualClock } from '../../../../test/support/virtual-clock.ts';
import { linesWith } from '../../../../test/support/cli/messages.ts';
import { doctorJson } from '../json.ts';
import type { SelfTestClients } from './clients.ts';
import { selfTest } from './self-test.ts';

/** The slow and rare cases. test/integration/self-test covers the real calls and policies. */

const awsError = (name: string): Error =>
  Object.assign(new Error('AWS’s words.'), { name, $fault: 'client' });
const toPayload = (value: object) => ({ Payload: Buffer.from(JSON.stringify(value)) });
const logsCheck = { name: 'logs', ...passed('Read back.'), durationMs: 2_400 };
const output = (OutputKey: string) => ({ OutputKey, OutputValue: 'arn:aws:x' });

const healthy = {
  stack: {
    StackStatus: 'CREATE_COMPLETE',
    Outputs: ['TopicArn', 'SelfTestFunctionArn'].map(output),
  } as object,
  events: [] as object[],
  subscriptions: [
    { SubscriptionArn: 'arn:aws:x', Protocol: 'https', Endpoint: 'https://pager.example/hunter2' },
  ],
  limit: 1_000,
  throttles: 0,
  scheduleState: 'ENABLED',
  round: (_name: string, nowMs: number): number => 1 + Math.floor(nowMs / 5_000),
  invoke: async (_clock: VirtualClock, _signal: AbortSignal): Promise<object> =>
    toPayload({ checks: [logsCheck], sentence: 'Done.' }),
};

const run = async (changes: Partial<typeof healthy> = {}, validator?: string) => {
  const aws = { ...healthy, ...changes };
  const clock = new VirtualClock();
  const progress: string[] = [];
  let invocations = 0;
  const clients = {
    cloudFormation: { send: async () => ({ Stacks: [aws.stack], StackEvents: aws.events }) },
    cloudWatch: { send: async () => ({ Datapoints: [{ Sum: aws.throttles }] }) },
    sns: Object.assign(Object.create(SNSClient.prototype) as object, {
      send: async () => ({ Subscriptions: aws.subscriptions }),
    }),
    lambda: {
      send: (_: unknown, { abortSignal }: { abortSignal: AbortSignal }) => {
        invocations += 1;
        return aws.invoke(clock, abortSignal);
      },
    },
  } as unknown as SelfTestClients;
  const context = {
    clock,
    output: { progress: (line: string) => progress.push(line) },
    records: {
      readWatcher: async (name: string) => ({
        generation: 1,
        round: aws.round(name, clock.monotonicMs()),
      }),
    },
    stackReader: {
      stack: 'baton',
      concurrency: async () => aws.limit,
      schedules: async () => [{ name: 'baton-WatchSchedule-X', state: aws.scheduleState }],
    },
  } as unknown as Parameters<typeof selfTest>[0];
  const result = await clock.run(selfTest(context, validator, clients));
  const problems = doctorJson
    .parse(result.json)
    .findings.filter(({ state }) => state !== 'ok')
    .map(({ check, state, reason }) => `${check} ${state} ${reason}`);
  return {
    ...result,
    text: result.lines.join('\n'),
    problems,
    progress,
    invocations,
    tookMs: clock.monotonicMs(),
  };
};

test('prints one table, without the key in a subscriber’s URL', async () => {
  const { lines, exitCode } = await run();
  expect(lines.join()).toContain('https://pager.example/***');
  expect(lines.join('\n')).toMatchSnapshot();
  expect(exitCode).toBe(0);
});

test('refuses a validator’s name', async () => {
  await expect(run({}, 'hub-1')).rejects.toMatchObject({ code: 'InputInvalid' });
});

test('tells the operator of an older stack to update, and runs the other checks', async () => {
  const stack = { StackStatus: 'UPDATE_COMPLETE', Outputs: [output('TopicArn')] };
  const { problems, text, invocations, exitCode } = await run({ stack });
  expect(problems).toEqual(['function fail StackOutdated']);
  expect(text).toContain('baton upgrade');
  expect([invocations, exitCode]).toEqual([0, 7]);
});

test.each([
  ['AccessDeniedException', 'AccessDenied'],
  ['ENILimitReachedException', 'ENILimitReachedException'],
])('names %s from Lambda, and does not invoke again', async (name, reason) => {
  const { problems, text, invocations } = await run({
    invoke: () => Promise.reject(awsError(name)),
  });
  expect(problems).toEqual([`function fail ${reason}`]);
  expect(text).toContain('AWS’s words.');
  expect(invocations).toBe(1);
});

test('names a function that fails to start', async () => {
  const error = toPayload({ errorType: 'Runtime.ImportModuleError', errorMessage: 'No module.' });
  const { problems, text } = await run({
    invoke: async () => ({ ...error, FunctionError: 'Unhandled' }),
  });
  expect(problems).toEqual(['function fail FunctionFailed']);
  expect(text).toContain('Runtime.ImportModuleError: No module.');
});

test('ends within two minutes if Lambda never responds, and shows progress meanwhile', async () => {
  const { problems, progress, tookMs, exitCode } = await run({
    invoke: (clock, signal) => clock.sleep(durationMs(600_000), signal).then(() => ({})),
  });
  expect(problems).toEqual(['function unknown ServiceUnreachable']);
  expect(linesWith(progress, /^15 s/)).toMatchSnapshot();
  expect(tookMs).toBeLessThan(120_000);
  expect(exitCode).toBe(5);
});

const twoShards = {
  ...healthy.stack,
  Parameters: [{ ParameterKey: 'WatchShards', ParameterValue: '2' }],
};

test.each<[string, Partial<typeof healthy>, string[]]>([
  ['a new account’s Lambda limit', { limit: 10 }, ['concurrency fail ConcurrencyTooLow']],
  ['throttles below a high limit', { throttles: 3 }, ['concurrency warn Throttled']],
  ['no subscriber', { subscriptions: [] }, ['subscribers fail NoSubscriber']],
  ['a disabled schedule', { scheduleState: 'DISABLED' }, ['watch fail ScheduleDisabled']],
  ['a watcher that ran once', { round: () => 9 }, ['watch fail WatchSilent']],
  ['a watcher that starts after a minute', { round: (_, ms) => Number(ms > 70_000) }, []],
  [
    'one silent watcher of two',
    { stack: twoShards, round: (name, ms) => (name === 'home' ? ms : 9) },
    ['watch fail WatchSilent'],
  ],
  [
    'a running deployment',
    { stack: { ...healthy.stack, StackStatus: 'UPDATE_IN_PROGRESS' } },
    ['stack unknown DeploymentRunning'],
  ],
])('%s', async (_, changes, expected) => {
  expect((await run(changes)).problems).toEqual(expected);
});

test('names the first failure of the last update, and none of an earlier one', async () => {
  const event = (LogicalResourceId: string, ResourceStatus: string, ResourceStatusReason = '') => ({
    LogicalResourceId,
    ResourceStatus,
    ResourceStatusReason,
  });
  const { problems, text, exitCode } = await run({
    stack: { ...healthy.stack, StackStatus: 'UPDATE_ROLLBACK_COMPLETE' },
    events: [
      event('baton', 'UPDATE_ROLLBACK_COMPLETE'),
      event('Topic', 'UPDATE_FAILED', 'Resource update cancelled'),
      event('WatchFunction', 'UPDATE_FAILED', 'MemorySize is too high.'),
      event('baton', 'UPDATE_IN_PROGRESS'),
      event('FenceRole', 'UPDATE_FAILED', 'Fixed since.'),
    ],
  });
  expect(problems).toEqual(['stack warn DeploymentFailed']);
  expect(text).toContain('WatchFunction: MemorySize is too high.');
  expect(exitCode).toBe(0);
});

test('names the status of a resource that failed without a reason', async () => {
  const { text } = await run({
    stack: { ...healthy.stack, StackStatus: 'UPDATE_ROLLBACK_COMPLETE' },
    events: [{ LogicalResourceId: 'Topic', ResourceStatus: 'UPDATE_FAILED' }],
  });
  expect(text).toContain('Topic: UPDATE_FAILED');
});
