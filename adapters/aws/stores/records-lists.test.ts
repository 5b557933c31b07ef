import { describe, expect, test } from 'vitest';
import { validatorId } from '../../../core/safety/ids.ts';
import { v } from '../../../test/support/core.ts';
import { Refusal, someSignal } from '../../../test/support/chains/wire.ts';
import { getPuts, recordsWith } from '../../../test/support/aws/dynamo-wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { History } from './failover-records.ts';
import { toItem } from './items.ts';

/** The table's two lists. Each is read, and written back only if no other write came in between. */

const v2 = validatorId.parse('hub-2');

/**
 * A table whose reads return `items` in turn, repeating the last. The first `lostRaces` writes are
 * refused.
 */
const tableWithList = (lostRaces: number, ...items: (Record<string, unknown> | undefined)[]) => {
  let [reads, writes] = [0, 0];
  const { sent, records } = recordsWith(({ action }) => {
    if (action === 'PutItem') {
      return (writes += 1) > lostRaces ? {} : new Refusal('ConditionalCheckFailedException');
    }
    const found = items[Math.min(reads++, items.length - 1)];
    return found ? { Item: toItem(found) } : {};
  });
  return { sent, written: () => getPuts(sent), records };
};

describe('the fleet', () => {
  test('appends new validators, conditional on its length', async () => {
    const { sent, written, records } = tableWithList(0, { validators: ['hub-1'] });
    const signal = someSignal();
    await records.writeFleet([v, v2, v2], signal);
    expect(written()).toEqual([
      {
        TableName: 'baton',
        Item: toItem({ pk: 'fleet', validators: ['hub-1', 'hub-2'] }),
        ConditionExpression: 'size(#validators) = :seen AND #validators[0] = :last',
        ExpressionAttributeNames: { '#validators': 'validators' },
        ExpressionAttributeValues: { ':seen': { N: '1' }, ':last': { S: 'hub-1' } },
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      },
    ]);
    expect(sent.map(({ signal: passed }) => passed)).toEqual([signal, signal]);
  });
  test('is not written if it already has them all', async () => {
    const { written, records } = tableWithList(0, { validators: ['hub-1', 'hub-2'] });
    await records.writeFleet([v2, v]);
    expect(written()).toEqual([]);
  });
  test('is read again after a concurrent write', async () => {
    const { written, records } = tableWithList(1, undefined, { validators: ['hub-2'] });
    await records.writeFleet([v]);
    expect(written().map(({ Item }) => Item)).toEqual([
      toItem({ pk: 'fleet', validators: ['hub-1'] }),
      toItem({ pk: 'fleet', validators: ['hub-2', 'hub-1'] }),
    ]);
  });
  test('gives up after 8 attempts under constant contention', async () => {
    const { written, records } = tableWithList(9, undefined);
    await expect(records.writeFleet([v])).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording(),
      fix: wording(),
    });
    expect(written().length).toBe(8);
  });
});

describe('the history', () => {
  const item = { execution: 'new', atMs: 9 };
  const failovers = (...found: History): Record<string, unknown> => ({ failovers: found });
  const old = (n: number) => ({ execution: `x-${n}`, atMs: n });
  test('keeps 20 entries, and each execution once at its newest time', async () => {
    const found = Array.from({ length: 20 }, (_, n) => old(20 - n));
    const { written, records } = tableWithList(0, failovers(...found));
    await records.addHistory(v, item);
    await records.addHistory(v, { execution: 'x-15', atMs: 99 });
    expect(written().map(({ Item }) => Item)).toEqual([
      toItem({ pk: 'history#hub-1', ...failovers(item, ...found.slice(0, 19)) }),
      toItem({
        pk: 'history#hub-1',
        ...failovers({ execution: 'x-15', atMs: 99 }, ...found.filter(({ atMs }) => atMs !== 15)),
      }),
    ]);
  });
  test('that has the entry after a lost race was written by a request whose response was lost', async () => {
    const { written, records } = tableWithList(1, undefined, failovers(old(1), item));
    await records.addHistory(v, item);
    expect(written().length).toBe(1);
  });
  test('that already has the entry is not written', async () => {
    const { written, records } = tableWithList(0, failovers(old(1), item));
    await records.addHistory(v, item);
    expect(written()).toEqual([]);
  });
  test.each([
    ['at another time', { execution: 'new', atMs: 8 }],
    ['of another execution', { execution: 'x', atMs: 9 }],
  ])('that has an entry %s is written again', async (_, other) => {
    const { written, records } = tableWithList(1, undefined, failovers(other));
    await records.addHistory(v, item);
    expect(written().length).toBe(2);
  });
  test('gives up after 8 attempts under constant contention', async () => {
    const { written, records } = tableWithList(9, failovers(old(1)));
    await expect(records.addHistory(v, item)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording('hub-1'),
      fix: wording(),
    });
    expect(written().length).toBe(8);
  });
});
