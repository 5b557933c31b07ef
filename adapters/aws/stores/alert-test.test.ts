import { describe, expect, test } from 'vitest';
import { alex, robin, sam } from '../../../test/support/core.ts';
import { Refusal, someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { AlertTests, type AlertTest } from './alert-test.ts';
import { toItem } from './items.ts';

const id = '0a1b2c3d4e5f6071';
const sent = { id, code: '0123abcd', sentAtMs: 5, by: robin };
const relays = {
  chat: { kind: 'telegram', taken: false, how: 'refused it (status 401)', atMs: 7 },
};
const acknowledged = { code: '0123abcd', atMs: 6, by: alex };
const stored = (options: Record<string, unknown>) => toItem({ pk: 'alert-test', ...options });
const refused = (options?: Record<string, unknown>): FakeResponse =>
  new Refusal('ConditionalCheckFailedException', options ? { Item: stored(options) } : {});

const testsWith = (answer: FakeResponse) => {
  const { sent: requests, table } = tableWith(answer);
  return { requests, tests: new AlertTests(table) };
};
const withChat = (input: object) => ({ ...sent, relays: { chat: { ...relays.chat, ...input } } });

describe('the stored test', () => {
  test.each<[string, AlertTest]>([
    ['on its way', sent],
    ['acknowledged', { ...sent, acknowledged }],
    ['without a name', { code: '0123abcd', sentAtMs: 5, by: robin }],
    ['unanswered since an older one', { ...sent, unansweredSinceMs: 0 }],
    ['told of by the relay', { ...sent, relays }],
    [
      'on its way, the one before acknowledged',
      { ...sent, acknowledged: { ...acknowledged, code: 'ffffffff' } },
    ],
  ])('is read when it is %s', async (_, options) => {
    const { requests, tests } = testsWith({ Item: stored(options) });
    const signal = someSignal();
    expect(await tests.read(signal)).toEqual(options);
    expect(requests).toEqual([
      {
        action: 'GetItem',
        input: { TableName: 'baton', Key: { pk: { S: 'alert-test' } }, ConsistentRead: true },
        signal,
      },
    ]);
  });
  test('is undefined when none was sent', async () => {
    expect(await testsWith({}).tests.read()).toBeUndefined();
  });
  test.each<[string, Record<string, unknown>, string]>([
    ['a short code', { ...sent, code: '123abcd' }, 'code'],
    ['a long code', { ...sent, code: '0123abcd0' }, 'code'],
    ['a code in capitals', { ...sent, code: '0123ABCD' }, 'code'],
    ['half a millisecond', { ...sent, sentAtMs: 0.5 }, 'sentAtMs'],
    ['a time before 1970', { ...sent, sentAtMs: -1 }, 'sentAtMs'],
    ['nobody', { ...sent, by: '' }, 'by'],
    ['somebody without end', { ...sent, by: 'x'.repeat(2_049) }, 'by'],
    ['unanswered since before 1970', { ...sent, unansweredSinceMs: -1 }, 'unansweredSinceMs'],
    ['a short name', { ...sent, id: id.slice(1) }, 'id'],
    ['a long name', { ...sent, id: `${id}0` }, 'id'],
    ['a name in capitals', { ...sent, id: id.toUpperCase() }, 'id'],
    ['a destination of no kind', withChat({ kind: '' }), 'relays.chat.kind'],
    ['a kind without end', withChat({ kind: 'k'.repeat(41) }), 'relays.chat.kind'],
    ['a destination without a word', withChat({ how: '' }), 'relays.chat.how'],
    ['words without end', withChat({ how: 'x'.repeat(201) }), 'relays.chat.how'],
    [
      'a destination of a long name',
      { ...sent, relays: { ['n'.repeat(41)]: relays.chat } },
      'relays',
    ],
    ['an acknowledgement of nothing', { ...sent, acknowledged: {} }, 'acknowledged.code'],
  ])('with %s is not trusted', async (_, options, field) => {
    await expect(testsWith({ Item: stored(options) }).tests.read()).rejects.toMatchObject({
      code: 'LeaseInvalid',
      message: expect.stringContaining(field) as string,
    });
  });
  test("stores its sender's full name", async () => {
    const withMaxLengthName = {
      ['n'.repeat(40)]: { ...relays.chat, kind: 'k'.repeat(40), how: 'x'.repeat(200), atMs: 0 },
    };
    const input = { ...sent, sentAtMs: 0, by: 'x'.repeat(2_048), relays: withMaxLengthName };
    expect(await testsWith({ Item: stored(input) }).tests.read()).toEqual(input);
  });
});

describe('a new test', () => {
  test('replaces the previous one and keeps its acknowledgement', async () => {
    const { requests, tests } = testsWith({});
    const signal = someSignal();
    await tests.begin(sent, signal);
    expect(requests).toEqual([
      {
        action: 'UpdateItem',
        input: {
          TableName: 'baton',
          Key: { pk: { S: 'alert-test' } },
          UpdateExpression:
            'SET #id = :id, #code = :code, #sentAtMs = :sentAtMs, #by = :by, #since = if_not_exists(#since, :sentAtMs) REMOVE #relays',
          ExpressionAttributeNames: {
            '#id': 'id',
            '#code': 'code',
            '#sentAtMs': 'sentAtMs',
            '#by': 'by',
            '#since': 'unansweredSinceMs',
            '#relays': 'relays',
          },
          ExpressionAttributeValues: {
            ':id': { S: id },
            ':code': { S: '0123abcd' },
            ':sentAtMs': { N: '5' },
            ':by': { S: robin },
          },
        },
        signal,
      },
    ]);
  });
  test('throws if the table does not respond', async () => {
    await expect(testsWith(new Error('socket hang up')).tests.begin(sent)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording(),
      cause: { message: 'socket hang up' },
    });
  });
});

describe("the relay's results", () => {
  test("are one write, conditional on the test's id", async () => {
    const { requests, tests } = testsWith({});
    const signal = someSignal();
    expect(await tests.recordRelayResults(id, relays, signal)).toBe(true);
    expect(requests).toEqual([
      {
        action: 'UpdateItem',
        input: {
          TableName: 'baton',
          Key: { pk: { S: 'alert-test' } },
          UpdateExpression: 'SET #relays = :relays',
          ConditionExpression: '#id = :id',
          ExpressionAttributeNames: { '#id': 'id', '#relays': 'relays' },
          ExpressionAttributeValues: toItem({ ':id': id, ':relays': relays }),
        },
        signal,
      },
    ]);
  });
  test('for an older test are ignored', async () => {
    expect(await testsWith(refused()).tests.recordRelayResults(id, relays)).toBe(false);
  });
  test('throw if the table does not respond', async () => {
    await expect(
      testsWith(new Error('socket hang up')).tests.recordRelayResults(id, relays),
    ).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording(),
    });
  });
});

describe('an acknowledgement', () => {
  test('is one write, conditional on the code', async () => {
    const { requests, tests } = testsWith({});
    const signal = someSignal();
    expect(await tests.acknowledge(acknowledged, signal)).toEqual(acknowledged);
    expect(requests).toEqual([
      {
        action: 'UpdateItem',
        input: {
          TableName: 'baton',
          Key: { pk: { S: 'alert-test' } },
          UpdateExpression: 'SET #acknowledged = :acknowledged REMOVE #since',
          ConditionExpression:
            '#code = :code AND (attribute_not_exists(#acknowledged) OR #acknowledged.#code <> :code)',
          ExpressionAttributeNames: {
            '#code': 'code',
            '#acknowledged': 'acknowledged',
            '#since': 'unansweredSinceMs',
          },
          ExpressionAttributeValues: toItem({ ':code': '0123abcd', ':acknowledged': acknowledged }),
          ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
        },
        signal,
      },
    ]);
  });
  test('that is repeated returns the earlier one', async () => {
    expect(
      await testsWith(refused({ ...sent, acknowledged })).tests.acknowledge({
        ...acknowledged,
        atMs: 9,
        by: sam,
      }),
    ).toEqual(acknowledged);
  });
  test.each<[string, Record<string, unknown> | undefined]>([
    ['when none was sent', undefined],
    ['of an old code', { ...sent, code: 'ffffffff' }],
    ['of an old code that was acknowledged', { ...sent, code: 'ffffffff', acknowledged }],
    ['refused for no reason that is shown', sent],
  ])('%s is refused', async (_, found) => {
    await expect(testsWith(refused(found)).tests.acknowledge(acknowledged)).rejects.toMatchObject({
      code: 'AlertTestUnknown',
      message: wording(),
      field: '--ack',
      fix: wording('baton alert-test'),
    });
  });
  test('on a malformed item is not reported as a wrong code', async () => {
    await expect(
      testsWith(refused({ code: 'x' })).tests.acknowledge(acknowledged),
    ).rejects.toMatchObject({ code: 'LeaseInvalid' });
  });
  test('throws if the table does not respond', async () => {
    await expect(
      testsWith(new Error('socket hang up')).tests.acknowledge(acknowledged),
    ).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording(),
    });
  });
});
