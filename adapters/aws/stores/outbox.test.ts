import { describe, expect, test } from 'vitest';
import { conditionFailed, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { toItem } from './items.ts';
import { Outbox } from './outbox.ts';

const outboxWith = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, outbox: new Outbox(table), signal: someSignal() };
};
const pk = 'outbox#slack';
const target = { TableName: 'baton', Key: { pk: { S: pk } } };
const buildUpdate = (signal: AbortSignal, update: object) => ({
  action: 'UpdateItem',
  input: { ...target, ReturnValuesOnConditionCheckFailure: 'ALL_OLD', ...update },
  signal,
});

describe("a chat's alerts", () => {
  test.each([
    ['empty at first', {}, { waiting: new Map(), sent: [], sentMs: 0 }],
    [
      'read by id, without the lock',
      {
        Item: toItem({
          pk,
          'alert:a': 'down',
          'alert:b': 'up',
          owner: 'me',
          sent: ['c'],
          sentMs: 5,
        }),
      },
      { waiting: new Map(Object.entries({ a: 'down', b: 'up' })), sent: ['c'], sentMs: 5 },
    ],
  ])('are %s', async (_, response, state) => {
    const { sent, outbox, signal } = outboxWith(response);
    expect(await outbox.read('slack', signal)).toEqual(state);
    expect(sent).toEqual([
      { action: 'GetItem', input: { ...target, ConsistentRead: true }, signal },
    ]);
  });
  test('are added unconditionally, each as its own attribute', async () => {
    const { sent, outbox, signal } = outboxWith({});
    await outbox.add('slack', 'a', 'down', signal);
    expect(sent).toEqual([
      buildUpdate(signal, {
        UpdateExpression: 'SET #a0 = :alert',
        ExpressionAttributeNames: { '#a0': 'alert:a' },
        ExpressionAttributeValues: toItem({ ':alert': 'down' }),
      }),
    ]);
  });
  test('are removed by the write that records their delivery', async () => {
    const { sent, outbox, signal } = outboxWith({});
    await outbox.remove('slack', { ids: ['a', 'b'], sent: ['c', 'a'], sentMs: 9 }, signal);
    expect(sent).toEqual([
      buildUpdate(signal, {
        UpdateExpression: 'SET #sent = :sent, #sentMs = :sentMs REMOVE #a0, #a1',
        ExpressionAttributeNames: {
          '#sent': 'sent',
          '#sentMs': 'sentMs',
          '#a0': 'alert:a',
          '#a1': 'alert:b',
        },
        ExpressionAttributeValues: toItem({ ':sent': ['c', 'a'], ':sentMs': 9 }),
      }),
    ]);
  });
  test('are not lost silently if the table does not respond', async () => {
    const cause = new Error('socket hang up');
    const { outbox, signal } = outboxWith(cause);
    const added = outbox.add('slack', 'a', 'down', signal);
    await expect(added).rejects.toMatchObject({ code: 'LeaseUnreachable', cause });
    await expect(added).rejects.toThrow('outbox#slack');
  });
});

describe.each([
  ['nobody else', {}, true],
  ['another owner', conditionFailed({ pk, owner: 'other', untilMs: 8 }), false],
])('a lock that %s holds', (_, response, isTaken) => {
  test("is taken only if it is free, expired or already the caller's", async () => {
    const { sent, outbox, signal } = outboxWith(response);
    expect(await outbox.lock('slack', { owner: 'me', nowMs: 5, untilMs: 9 }, signal)).toBe(isTaken);
    expect(sent).toEqual([
      buildUpdate(signal, {
        UpdateExpression: 'SET #owner = :owner, #untilMs = :until',
        ConditionExpression: 'attribute_not_exists(#owner) OR #owner = :owner OR #untilMs < :now',
        ExpressionAttributeNames: { '#owner': 'owner', '#untilMs': 'untilMs' },
        ExpressionAttributeValues: toItem({ ':owner': 'me', ':now': 5, ':until': 9 }),
      }),
    ]);
  });
  test('is released only by its owner', async () => {
    const { sent, outbox, signal } = outboxWith(response);
    await outbox.unlock('slack', 'me', signal);
    expect(sent).toEqual([
      buildUpdate(signal, {
        UpdateExpression: 'REMOVE #owner',
        ConditionExpression: '#owner = :owner',
        ExpressionAttributeNames: { '#owner': 'owner' },
        ExpressionAttributeValues: toItem({ ':owner': 'me' }),
      }),
    ]);
  });
});
