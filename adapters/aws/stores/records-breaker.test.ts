import { describe, expect, test } from 'vitest';
import type {
  BreakerRecord,
  ClearanceEntry,
  NewSuspicion,
} from '../../../core/failover/limits/breaker.ts';
import type { Quarantine } from '../../../core/failover/fencing/quarantine.ts';
import { amber, t, v } from '../../../test/support/core.ts';
import type { FakeResponse, Sent } from '../../../test/support/chains/wire.ts';
import { conditionFailed, getPuts, recordsWith } from '../../../test/support/aws/dynamo-wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { toItem } from './items.ts';

/**
 * The requests for the circuit breaker and the quarantine. Each write is conditional on exactly
 * what was read.
 */

const getKey = ({ input }: Sent): unknown => (input['Key'] as { pk: { S: string } }).pk.S;
const absent = {
  ConditionExpression: 'attribute_not_exists(#pk)',
  ExpressionAttributeNames: { '#pk': 'pk' },
};
const suspicion: NewSuspicion = {
  kind: 'slashed',
  validator: v,
  what: 'Evidence at 90.',
  by: 'Watch',
  atMs: 5,
};
const item: ClearanceEntry = { through: 1, by: 'alex', reason: 'A false alarm.', atMs: 6 };
const clearanceItem = { pk: 'breaker#clearance', through: 1, history: [{ ...item }] };
const suspicionsItem = { pk: 'breaker#suspicions', last: 1, found: [{ ...suspicion, number: 1 }] };

/** A table with these two items, which either accepts a write or returns the stored item. */
const table = (options: {
  clearance?: Record<string, unknown>;
  suspicions?: Record<string, unknown>;
  put?: (index: number) => FakeResponse;
}) => {
  let puts = 0;
  return recordsWith((sent) => {
    if (sent.action === 'PutItem') return options.put?.(puts++) ?? {};
    const item = getKey(sent) === 'breaker#clearance' ? options.clearance : options.suspicions;
    return item ? { Item: toItem(item) } : {};
  });
};

describe('the circuit breaker', () => {
  test('is read consistently, the clearance first', async () => {
    const { sent, records } = table({ clearance: clearanceItem, suspicions: suspicionsItem });
    expect(await records.readBreaker()).toEqual({
      clearance: { through: 1, history: [item] },
      suspicions: { last: 1, found: [{ ...suspicion, number: 1 }] },
    });
    expect(sent.map(({ input }) => [input['Key'], input['ConsistentRead']])).toEqual([
      [{ pk: { S: 'breaker#clearance' } }, true],
      [{ pk: { S: 'breaker#suspicions' } }, true],
    ]);
  });
  test('that was never written is closed', async () => {
    expect(await table({}).records.readBreaker()).toEqual({
      clearance: undefined,
      suspicions: undefined,
    });
  });
  test.each<[string, Parameters<typeof table>[0], number, Record<string, unknown>]>([
    ['nothing', {}, 1, absent],
    [
      'an older one that was cleared',
      { clearance: clearanceItem, suspicions: suspicionsItem },
      2,
      {
        ConditionExpression: '#last = :before',
        ExpressionAttributeNames: { '#last': 'last' },
        ExpressionAttributeValues: toItem({ ':before': 1 }),
      },
    ],
  ])('freezes over %s', async (_name, stored, number, condition) => {
    const { sent, records } = table(stored);
    expect(await records.suspect(suspicion)).toBe(true);
    expect(getPuts(sent)).toEqual([
      {
        TableName: 'baton',
        Item: toItem({
          last: number,
          found: [...(number === 2 ? [{ ...suspicion, number: 1 }] : []), { ...suspicion, number }],
          pk: 'breaker#suspicions',
        }),
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
        ...condition,
      },
    ]);
  });
  test('writes nothing for a repeated suspicion', async () => {
    const { sent, records } = table({ suspicions: suspicionsItem });
    expect(await records.suspect(suspicion)).toBe(false);
    expect(getPuts(sent)).toEqual([]);
  });
  test('reads again when another suspicion came in between', async () => {
    const { sent, records } = table({
      put: (index) => (index === 0 ? conditionFailed({ pk: 'breaker#suspicions', last: 9 }) : {}),
    });
    expect(await records.suspect(suspicion)).toBe(true);
    expect(sent.map(({ action }) => action)).toEqual([
      'GetItem',
      'GetItem',
      'PutItem',
      'GetItem',
      'GetItem',
      'PutItem',
    ]);
  });
  test('gives up with a named error under constant contention', async () => {
    const { sent, records } = table({
      put: () => conditionFailed({ pk: 'breaker#suspicions', last: 9 }),
    });
    await expect(records.suspect(suspicion)).rejects.toThrow(
      expect.objectContaining({
        name: 'LeaseUnreachable',
        message: wording(),
        fix: wording(),
      }) as Error,
    );
    expect(getPuts(sent)).toHaveLength(8);
  });
  test.each<[string, BreakerRecord, Record<string, unknown>]>([
    ['for the first time', { clearance: undefined, suspicions: undefined }, absent],
    [
      'over an earlier clearance',
      { clearance: { through: 1, history: [item] }, suspicions: undefined },
      {
        ConditionExpression: '#through = :before',
        ExpressionAttributeNames: { '#through': 'through' },
        ExpressionAttributeValues: toItem({ ':before': 1 }),
      },
    ],
  ])('is cleared %s', async (_name, record, condition) => {
    const { sent, records } = table({});
    expect(await records.clearBreaker(record, { ...item, through: 2 })).toBe(true);
    expect(getPuts(sent)).toEqual([
      {
        TableName: 'baton',
        Item: toItem({
          through: 2,
          history: [...(record.clearance ? [item] : []), { ...item, through: 2 }],
          pk: 'breaker#clearance',
        }),
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
        ...condition,
      },
    ]);
  });
  test('is not cleared if another clearance came first', async () => {
    const { records } = table({
      put: () => conditionFailed({ pk: 'breaker#clearance', through: 3 }),
    });
    expect(await records.clearBreaker({ clearance: undefined, suspicions: undefined }, item)).toBe(
      false,
    );
  });
});

describe('a quarantine', () => {
  const record: Quarantine = { term: t(3), kind: 'stopped', atMs: 7 };
  test('is read by its validator and node', async () => {
    const { sent, records } = recordsWith(() => ({
      Item: toItem({ ...record, pk: 'quarantine#hub-1#' + amber }),
    }));
    expect(await records.readQuarantine(v, amber)).toEqual(record);
    expect(sent.map(({ input }) => [input['Key'], input['ConsistentRead']])).toEqual([
      [{ pk: { S: `quarantine#hub-1#${amber}` } }, true],
    ]);
  });
  test('is written over a missing record or one of the same or an older term', async () => {
    const { sent, records } = recordsWith(() => ({}));
    expect(await records.writeQuarantine(v, amber, record)).toBe(true);
    expect(sent.map(({ input }) => input)).toEqual([
      {
        TableName: 'baton',
        Item: toItem({ ...record, pk: `quarantine#hub-1#${amber}` }),
        ConditionExpression: 'attribute_not_exists(#pk) OR #term <= :term',
        ExpressionAttributeNames: { '#pk': 'pk', '#term': 'term' },
        ExpressionAttributeValues: toItem({ ':term': 3 }),
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      },
    ]);
  });
  test("is refused if a newer term's is stored", async () => {
    expect(
      await recordsWith(() => conditionFailed({ pk: 'x', term: 4 })).records.writeQuarantine(
        v,
        amber,
        record,
      ),
    ).toBe(false);
  });
});
