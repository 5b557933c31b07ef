import { SNSClient } from '@aws-sdk/client-sns';
import { afterAll, describe, expect, test } from 'vitest';
import { Notify } from '../../adapters/aws/messaging/notify.ts';
import { epochMs, monotonicMs, type Clock } from '../../core/safety/time.ts';
import { loadDeployment, type Deployment } from '../deployment.ts';
import { templateFile } from '../../infra/build/built.ts';
import type { InvokeResult } from '../lambda/pool.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { startAwsServer } from './server.ts';
import { localSns, type Published } from './sts-sns.ts';
import {
  Deliveries,
  passesFilter,
  toPublished,
  listSubscriptions,
  type Subscription,
} from './subscriptions.ts';

const topic = 'arn:aws:sns:us-east-1:123456789012:topic';
const item: Published = {
  topic,
  subject: 'Baton: hub-1 is halted',
  message: 'It is.',
  attributes: { kind: 'trouble', validator: 'hub-1' },
};
const subscription = (options: Partial<Subscription> = {}): Subscription => ({
  arn: `${topic}:1`,
  topic,
  name: 'baton-relay',
  filter: undefined,
  retries: 2,
  ...options,
});

/** Sleeps return immediately, and are recorded. */
const deliveriesTo = (subscriptions: readonly Subscription[], results: InvokeResult[] = []) => {
  const [got, slept]: [unknown[], number[]] = [[], []];
  const clock: Clock = {
    epochMs: () => epochMs(Date.UTC(2026, 10, 28, 4, 0, 0)),
    monotonicMs: () => monotonicMs(0),
    sleep: async (length) => {
      slept.push(length);
    },
    timeout: () => new AbortController().signal,
  };
  const deliveries = new Deliveries(subscriptions, {
    clock,
    invoke: async (name, event) => {
      got.push({ name, event: structuredClone(event) });
      return results.shift() ?? { ok: true, payload: null };
    },
    randomHex: (bytes) => '0'.repeat(2 * bytes),
    signal: new AbortController().signal,
  });
  return { deliveries, got, slept };
};

const event = {
  Records: [
    {
      EventSource: 'aws:sns',
      EventVersion: '1.0',
      EventSubscriptionArn: `${topic}:1`,
      Sns: {
        Type: 'Notification',
        MessageId: '00000000-0000-0000-0000-000000000000',
        TopicArn: topic,
        Subject: 'Baton: hub-1 is halted',
        Message: 'It is.',
        Timestamp: '2026-11-28T04:00:00.000Z',
        SignatureVersion: '1',
        Signature: 'local',
        SigningCertUrl: 'https://sns.us-east-1.amazonaws.com/SimpleNotificationService-local.pem',
        UnsubscribeUrl: `https://sns.us-east-1.amazonaws.com/?Action=Unsubscribe&SubscriptionArn=${topic}:1`,
        MessageAttributes: {
          kind: { Type: 'String', Value: 'trouble' },
          validator: { Type: 'String', Value: 'hub-1' },
        },
      },
    },
  ],
};

describe('a published message', () => {
  test('reaches the function in the format of SNS', async () => {
    const { deliveries, got } = deliveriesTo([subscription()]);
    deliveries.publish(item);
    await deliveries.settled();
    expect(got).toEqual([{ name: 'baton-relay', event }]);
  });
  test('has no subject if none was given', async () => {
    const { deliveries, got } = deliveriesTo([subscription()]);
    deliveries.publish({ ...item, subject: '', attributes: {} });
    await deliveries.settled();
    expect(got).toMatchObject([
      { event: { Records: [{ Sns: { Subject: null, MessageAttributes: {} } }] } },
    ]);
  });
  test('is not delivered from another topic, or if the filter rejects it', async () => {
    const { deliveries, got } = deliveriesTo([
      subscription({ topic: 'arn:other' }),
      subscription({ filter: { kind: ['waiting'] } }),
    ]);
    deliveries.publish(item);
    await deliveries.settled();
    expect(got).toEqual([]);
  });
  test('is redelivered unchanged when the function fails, and then becomes a dead letter', async () => {
    const failed: InvokeResult = {
      ok: false,
      errorType: 'AlertFailed',
      errorMessage: 'telegram refused it',
    };
    const { deliveries, got, slept } = deliveriesTo([subscription()], [failed, failed, failed]);
    deliveries.publish(item);
    await deliveries.settled();
    expect(got).toEqual(
      [event, event, event].map((each) => ({ name: 'baton-relay', event: each })),
    );
    expect(slept).toEqual([60_000, 120_000]);
    expect(deliveries.letters).toEqual([{ name: 'baton-relay', event, errorMessage: wording() }]);
  });
  test('is no dead letter if a retry succeeds', async () => {
    const { deliveries, got } = deliveriesTo(
      [subscription({ retries: 1 })],
      [{ ok: false, errorType: 'E', errorMessage: 'e' }],
    );
    deliveries.publish(item);
    await deliveries.settled();
    expect([got.length, deliveries.letters]).toEqual([2, []]);
  });
});

test.each([
  [{ kind: ['waiting', 'trouble'] }, true],
  [{ kind: ['waiting'] }, false],
  [{ validator: [{ prefix: 'hub-' }], kind: ['trouble'] }, true],
  [{ validator: [{ prefix: 'hub-' }], kind: ['ended'] }, false],
  [{ execution: [{ exists: false }] }, true],
  [{ kind: [{ exists: false }] }, false],
  [{ execution: ['a', { prefix: '' }] }, false],
])('the filter %j accepts it: %s', (filter, through) => {
  expect(passesFilter(filter, item.attributes)).toBe(through);
});
test('an unsupported filter is rejected, not ignored', () => {
  expect(() => passesFilter({ kind: [{ 'anything-but': ['test'] }] }, item.attributes)).toThrow(
    'the filter {"anything-but":["test"]} is not known here',
  );
});

describe('the template', () => {
  const deployment = loadDeployment(templateFile, {});
  const withSubscription = (properties: Record<string, unknown>): Deployment => ({
    ...deployment,
    resolved: {
      ...deployment.resolved,
      resources: {
        ...deployment.resolved.resources,
        Sub: { Type: 'AWS::SNS::Subscription', Properties: properties, Metadata: {} } as never,
      },
      ref: () => 'arn:sub',
    },
  });
  const arn = deployment.functions.find(({ name }) => name === 'baton-start-on-alarm')?.arn;
  test('names the function, its filter and its retries', () => {
    const properties = {
      TopicArn: topic,
      Protocol: 'lambda',
      Endpoint: arn,
      FilterPolicy: { kind: ['test'] },
    };
    expect(listSubscriptions(withSubscription(properties)).at(-1)).toEqual({
      arn: 'arn:sub',
      topic,
      name: 'baton-start-on-alarm',
      filter: { kind: ['test'] },
      retries: 2,
    });
  });
  test.each([
    [{ Endpoint: 'arn:nobody' }, 'Sub: arn:nobody is no function of the template'],
    [{ FilterPolicyScope: 'MessageBody' }, 'Sub: only attributes are filtered here'],
    [{ DeliveryPolicy: {} }, 'Sub: unknown key DeliveryPolicy'],
  ])('is rejected with %j', (wrong, message) => {
    expect(() =>
      listSubscriptions(
        withSubscription({ TopicArn: topic, Protocol: 'lambda', Endpoint: arn, ...wrong }),
      ),
    ).toThrow(message);
  });
});

describe('both ways of publishing', async () => {
  const published: Published[] = [];
  const server = await startAwsServer([localSns((each) => published.push(each))]);
  afterAll(() => server.close());
  test('give the same message', async () => {
    const client = new SNSClient({
      region: 'us-east-1',
      endpoint: server.endpoint,
      credentials: server.principal('arn:aws:iam::1:role/x'),
      maxAttempts: 1,
    });
    await new Notify({ client, topic }).send({
      kind: 'trouble',
      subject: item.subject,
      message: item.message,
      validator: 'hub-1',
    });
    const attribute = (value: string) => ({ DataType: 'String', StringValue: value });
    const task = {
      TopicArn: topic,
      Subject: item.subject,
      Message: item.message,
      MessageAttributes: { kind: attribute('trouble'), validator: attribute('hub-1') },
    };
    expect([...published, toPublished(task)]).toEqual([item, item]);
  });
});
