import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { CloudWatchClient } from '@aws-sdk/client-cloudwatch';
import { EC2Client } from '@aws-sdk/client-ec2';
import { KMSClient } from '@aws-sdk/client-kms';
import { SchedulerClient } from '@aws-sdk/client-scheduler';
import { SNSClient } from '@aws-sdk/client-sns';
import { SSMClient } from '@aws-sdk/client-ssm';
import { STSClient } from '@aws-sdk/client-sts';
import { describe, expect, test } from 'vitest';
import { LambdaClient } from '@aws-sdk/client-lambda';
import { epochMs } from '../../../core/safety/time.ts';
import { amber, birch, cedar } from '../../../test/support/core.ts';
import { someSignal } from '../../../test/support/chains/wire.ts';
import type { StackReader } from './stack-reader.ts';
import { createStackReader } from './stack-reader-aws.ts';
import { expectFailure } from '../../../test/support/cli/messages.ts';

/** Uses the real SDK clients, and intercepts their requests before they are sent. */

type Reply = Readonly<Record<string, unknown>> | Error;
interface SentRequest {
  readonly action: string;
  readonly input: Record<string, unknown>;
}

const namedError = (name: string): Error => Object.assign(new Error('as told'), { name });

/** An STS client whose responses have this Date header. */
const stsWithDate = (date: string | undefined): STSClient => {
  const body = new TextEncoder().encode(
    '<GetCallerIdentityResponse><GetCallerIdentityResult/></GetCallerIdentityResponse>',
  );
  const handle = async () => ({
    response: { statusCode: 200, headers: date === undefined ? {} : { date }, body },
  });
  const requestHandler = {
    handle,
    updateHttpClientConfig: () => undefined,
    httpHandlerConfigs: () => ({}),
    destroy: () => undefined,
  };
  return new STSClient({
    region: 'us-east-1',
    credentials: { accessKeyId: 'x', secretAccessKey: 'x' },
    maxAttempts: 1,
    requestHandler,
  });
};

const setUp = (
  respond: (requests: SentRequest, index: number) => Reply,
  params: { topic?: string; sts?: STSClient } = {},
): { reader: StackReader; requests: SentRequest[] } => {
  const requests: SentRequest[] = [];
  const client = <
    C extends { middlewareStack: { add: (middleware: never, options: never) => void } },
  >(
    created: C,
  ): C => {
    const middleware =
      (_: unknown, context: { commandName: string }) =>
      async (args: { input: Record<string, unknown> }) => {
        const item = { action: context.commandName.replace(/Command$/, ''), input: args.input };
        requests.push(item);
        const reply = respond(item, requests.length - 1);
        if (reply instanceof Error) throw reply;
        return { output: { ...reply, $metadata: {} }, response: {} };
      };
    created.middlewareStack.add(
      middleware as never,
      { step: 'initialize', name: 'answer' } as never,
    );
    return created;
  };
  const options = { region: 'us-east-1', credentials: { accessKeyId: 'x', secretAccessKey: 'x' } };
  const reader = createStackReader({
    clients: {
      ssm: client(new SSMClient(options)),
      kms: client(new KMSClient(options)),
      cloudformation: client(new CloudFormationClient(options)),
      cloudwatch: client(new CloudWatchClient(options)),
      sns: client(new SNSClient(options)),
      scheduler: client(new SchedulerClient(options)),
      sts: params.sts ?? client(new STSClient(options)),
      ec2: client(new EC2Client(options)),
      lambda: client(new LambdaClient(options)),
    },
    stack: 'baton',
    keyId: 'arn:aws:kms:us-east-1:123456789012:key/k',
    topic: params.topic,
    clock: { epochMs: () => epochMs(1_700_000_000_500) },
  });
  return { reader, requests };
};
const signal = someSignal();

describe('reads', () => {
  test('a document, as JSON', async () => {
    const { reader, requests } = setUp(() => ({ Content: '{"a":1}' }));
    expect(await reader.document('baton-fence', signal)).toEqual({ a: 1 });
    expect(requests).toEqual([
      { action: 'GetDocument', input: { Name: 'baton-fence', DocumentFormat: 'JSON' } },
    ]);
  });
  test('the state of the key', async () => {
    const { reader, requests } = setUp(() => ({
      KeyMetadata: { KeyState: 'Disabled' },
    }));
    expect(await reader.keyState(signal)).toBe('Disabled');
    expect(requests[0]?.input).toEqual({ KeyId: 'arn:aws:kms:us-east-1:123456789012:key/k' });
    expect(await setUp(() => ({})).reader.keyState(signal)).toBe('unknown');
  });
  test('alarms of both kinds, over all pages', async () => {
    const since = new Date(1_600_000_000_000);
    const { reader, requests } = setUp((_, index) =>
      index === 0
        ? {
            MetricAlarms: [
              {
                AlarmName: 'baton-A',
                StateValue: 'OK',
                ActionsEnabled: true,
                StateUpdatedTimestamp: since,
              },
            ],
            NextToken: 'two',
          }
        : {
            CompositeAlarms: [
              {
                AlarmName: 'baton-B',
                StateValue: 'ALARM',
                ActionsEnabled: false,
                AlarmActions: ['x', 'y'],
              },
            ],
          },
    );
    expect(await reader.alarms(signal)).toEqual([
      {
        name: 'baton-A',
        state: 'OK',
        actionsEnabled: true,
        actions: 0,
        sinceMs: 1_600_000_000_000,
      },
      { name: 'baton-B', state: 'ALARM', actionsEnabled: false, actions: 2, sinceMs: 0 },
    ]);
    const input = {
      AlarmNamePrefix: 'baton-',
      AlarmTypes: ['MetricAlarm', 'CompositeAlarm'],
      MaxRecords: 100,
    };
    expect(requests.map((request) => request.input)).toEqual([
      { ...input, NextToken: undefined },
      { ...input, NextToken: 'two' },
    ]);
  });
  test('confirmed and pending subscriptions', async () => {
    const { reader } = setUp(
      () => ({
        Subscriptions: [
          { SubscriptionArn: 'arn:aws:sns:x' },
          { SubscriptionArn: 'PendingConfirmation' },
          {},
        ],
      }),
      {
        topic: 'arn:t',
      },
    );
    expect(await reader.subscriptions(signal)).toEqual({ confirmed: 1, pending: 2 });
    const { reader: without, requests } = setUp(() => ({}));
    expect(await without.subscriptions(signal)).toBe(null);
    expect(requests).toEqual([]);
  });
  test('schedules', async () => {
    const { reader, requests } = setUp(() => ({
      Schedules: [
        { Name: 'baton-W', State: 'ENABLED' },
        { Name: 'baton-prod-WatchSchedule-1' },
        {},
      ],
    }));
    expect(await reader.schedules(signal)).toEqual([{ name: 'baton-W', state: 'ENABLED' }]);
    expect(requests[0]?.input).toMatchObject({ NamePrefix: 'baton-' });
  });
  test('agents, with one filter', async () => {
    const { reader, requests } = setUp(() => ({
      InstanceInformationList: [{ InstanceId: amber, PingStatus: 'Online' }],
    }));
    expect(await reader.agents([amber, cedar], signal)).toEqual({ [amber]: 'Online' });
    expect(requests[0]?.input).toMatchObject({
      Filters: [{ Key: 'InstanceIds', Values: [amber, cedar] }],
    });
  });
  test('instances one at a time, so that an unknown one hides no other', async () => {
    const { reader, requests } = setUp(({ input }) =>
      (input['InstanceIds'] as string[])[0] === amber
        ? {
            Reservations: [
              {
                Instances: [
                  {
                    State: { Name: 'running' },
                    Tags: [
                      { Key: 'a', Value: 'b' },
                      { Key: 'baton', Value: 'baton' },
                    ],
                  },
                ],
              },
            ],
          }
        : namedError('InvalidInstanceID.NotFound'),
    );
    expect(await reader.machines([amber, birch, cedar], signal)).toEqual({
      [amber]: { state: 'running', tag: 'baton' },
      [birch]: undefined,
    });
    expect(requests).toHaveLength(2);
    const bare = setUp(() => ({ Reservations: [{ Instances: [{}] }] })).reader;
    expect(await bare.machines([amber], signal)).toEqual({
      [amber]: { state: 'unknown', tag: null },
    });
  });
  test('the clock skew, from the Date header of a response', async () => {
    const { reader } = setUp(() => ({}), {
      sts: stsWithDate('Tue, 14 Nov 2023 22:13:10 GMT'),
    });
    expect(await reader.clockAheadMs(signal)).toBe(10_500);
  });
});

describe('a failure', () => {
  const refusing = (): StackReader =>
    setUp(() => namedError('AccessDeniedException'), { topic: 'arn:t' }).reader;
  test.each<[string, (reader: StackReader) => Promise<unknown>]>([
    ['ssm:GetDocument .* x', (reader) => reader.document('x', signal)],
    ['kms:DescribeKey', (reader) => reader.keyState(signal)],
    ['cloudwatch:DescribeAlarms', (reader) => reader.alarms(signal)],
    ['sns:ListSubscriptionsByTopic', (reader) => reader.subscriptions(signal)],
    ['scheduler:ListSchedules', (reader) => reader.schedules(signal)],
    ['sts:GetCallerIdentity', (reader) => reader.clockAheadMs(signal)],
    ['ssm:DescribeInstanceInformation', (reader) => reader.agents([amber], signal)],
    ['ec2:DescribeInstances', (reader) => reader.machines([amber], signal)],
  ])('of %s is reported with its name', async (operation, call) => {
    await expect(call(refusing())).rejects.toMatchObject({
      code: 'ProbeFailed',
      message: expect.stringMatching(`^${operation} .*AccessDeniedException`) as string,
    });
  });
  test('is reported for a document that is not JSON, and for a response without a date', async () => {
    await expect(setUp(() => ({})).reader.document('x', signal)).rejects.toMatchObject({
      code: 'ProbeFailed',
    });
    await expectFailure(
      () => setUp(() => ({}), { sts: stsWithDate(undefined) }).reader.clockAheadMs(signal),
      'ProbeFailed',
    );
  });
  test('is reported for an endless list', async () => {
    const { reader, requests } = setUp(() => ({ NextToken: 'more' }));
    await expectFailure(() => reader.alarms(signal), 'ProbeFailed');
    expect(requests).toHaveLength(10);
  });
});
