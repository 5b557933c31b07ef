import { describe, expect, test } from 'vitest';
import {
  Refusal,
  someSignal,
  type FakeResponse,
  type Sent,
} from '../../../test/support/chains/wire.ts';
import { getPuts, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { toItem } from './items.ts';
import { RelayLog } from './relay-log.ts';

const buildMessages = (count: number) =>
  Array.from({ length: count }, (_, index) => ({ id: `m${index}`, taken: ['hook'] }));
const buildItem = (version: number, messages: readonly unknown[]): FakeResponse => ({
  Item: toItem({ pk: 'relay', version, messages }),
});

const logWith = (answer: (sent: Sent, index: number) => FakeResponse) => {
  const { sent, table } = tableWith(answer);
  return { sent, log: new RelayLog(table) };
};
/** Stores one item like the table would. The first `clashes` writes lose a race. */
const logOver = (version: number, messages: readonly unknown[], clashes = 0) => {
  let left = clashes;
  return logWith(({ action }) => {
    if (action === 'GetItem') return version === 0 ? {} : buildItem(version, messages);
    left -= 1;
    return left >= 0 ? new Refusal('ConditionalCheckFailedException') : {};
  });
};

describe('the destinations that accepted a message', () => {
  test.each([
    ['m1', ['hook']],
    ['m9', []],
  ])('are known for the newest messages: %s', async (id, names) => {
    const { sent, log } = logOver(3, buildMessages(3));
    const signal = someSignal();
    expect(await log.takenBy({ id }, signal)).toEqual(names);
    expect(sent).toEqual([
      {
        action: 'GetItem',
        input: { TableName: 'baton', Key: { pk: { S: 'relay' } }, ConsistentRead: true },
        signal,
      },
    ]);
  });
  test.each([
    ['a later resolution of its alert', {}, ['hook']],
    ['a later resolution of another alert', { key: 'other' }, []],
    ['a later repetition', { over: false }, []],
    ['an earlier resolution', { at: '2026-01-01T09:00:00Z' }, []],
    ['a resolution of the same moment', { at: '2026-01-01T10:00:00Z' }, []],
  ])('after %s %j are %j', async (_, change, names) => {
    const alert = { id: 'm1', key: 'down', at: '2026-01-01T10:00:00Z', over: false };
    const resolution = { id: 'm2', key: 'down', at: '2026-01-01T11:00:00Z', over: true };
    const { log } = logOver(1, [{ ...resolution, ...change, taken: ['hook'] }]);
    expect(await log.takenBy(alert)).toEqual(names);
  });
  test('are empty before the first message', async () => {
    expect(await logOver(0, []).log.takenBy({ id: 'm1' })).toEqual([]);
  });
  test('may be at the size limits', async () => {
    const names = Array.from({ length: 10 }, (_, index) => `${index}`.padEnd(40, 'n'));
    const full = [...buildMessages(49), { id: 'm'.repeat(100), taken: names }];
    expect(await logOver(1, full).log.takenBy({ id: 'm'.repeat(100) })).toEqual(names);
  });
  test.each<[string, number, readonly unknown[]]>([
    ['no version', 0.5, []],
    ['version nought', 0, []],
    ['fifty-one messages', 1, buildMessages(51)],
    [
      'eleven names',
      1,
      [{ id: 'm', taken: Array.from({ length: 11 }, (_, index) => `n${index}`) }],
    ],
    ['a name without letters', 1, [{ id: 'm', taken: [''] }]],
    ['a long name', 1, [{ id: 'm', taken: ['n'.repeat(41)] }]],
    ['no id', 1, [{ id: '', taken: [] }]],
    ['a long id', 1, [{ id: 'm'.repeat(101), taken: [] }]],
  ])('are not trusted from an item with %s', async (_, version, messages) => {
    await expect(
      logWith(() => buildItem(version, messages)).log.takenBy({ id: 'm' }),
    ).rejects.toMatchObject({
      code: 'LeaseInvalid',
    });
  });
});

describe('recording a delivery', () => {
  test('is one conditional write', async () => {
    const { sent, log } = logOver(3, [{ id: 'm1', taken: ['other'] }, ...buildMessages(1)]);
    const signal = someSignal();
    expect(await log.note({ id: 'm0' }, ['chat', 'hook'], signal)).toBe(true);
    expect(getPuts(sent)).toEqual([
      {
        TableName: 'baton',
        Item: toItem({
          pk: 'relay',
          version: 4,
          messages: [
            { id: 'm1', taken: ['other'] },
            { id: 'm0', taken: ['hook', 'chat'] },
          ],
        }),
        ConditionExpression: '#version = :seen',
        ExpressionAttributeNames: { '#version': 'version' },
        ExpressionAttributeValues: { ':seen': { N: '3' } },
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      },
    ]);
    expect(sent.map((sent) => sent.signal)).toEqual([signal, signal]);
  });
  test('creates the item if there is none', async () => {
    const { sent, log } = logOver(0, []);
    expect(await log.note({ id: 'm0' }, ['hook'])).toBe(true);
    expect(getPuts(sent)).toMatchObject([
      {
        Item: toItem({ pk: 'relay', version: 1, messages: [{ id: 'm0', taken: ['hook'] }] }),
        ConditionExpression: 'attribute_not_exists(#pk)',
      },
    ]);
  });
  test('evicts the oldest message', async () => {
    const { sent, log } = logOver(9, buildMessages(50));
    await log.note({ id: 'new' }, ['hook']);
    const [{ Item: item }] = getPuts(sent) as [
      { Item: { messages: { L: { M: { id: { S: string } } }[] } } },
    ];
    const ids = item.messages.L.map(({ M: { id } }) => id.S);
    expect([ids.length, ids[0], ids.at(-1)]).toEqual([50, 'm1', 'new']);
  });
  test('is retried on top of concurrent writes, at most five times', async () => {
    const some = logOver(3, [], 4);
    expect([await some.log.note({ id: 'm' }, ['hook']), getPuts(some.sent).length]).toEqual([
      true,
      5,
    ]);
    const many = logOver(3, [], 5);
    expect([await many.log.note({ id: 'm' }, ['hook']), getPuts(many.sent).length]).toEqual([
      false,
      5,
    ]);
  });
  test('throws if the table does not respond', async () => {
    await expect(
      logWith(() => new Error('socket hang up')).log.note({ id: 'm' }, ['hook']),
    ).rejects.toMatchObject({ code: 'LeaseUnreachable' });
  });
});
