import { describe, expect, test } from 'vitest';
import { amber, run, t, v } from '../../../test/support/core.ts';
import { get, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { conditionFailed, tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { toItem } from './items.ts';
import { Reservations } from './reservations.ts';

const setUp = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return {
    sent,
    records: new Reservations({ ...table, mayLag: /^config#/ }),
    signal: someSignal(),
  };
};
const containing = (text: string): unknown => expect.stringContaining(text);

const pk = `config##reservations#${amber}`;
const reservation = { term: t(2), claim: run('one'), expiresAtMs: 5 };

describe('the reservations of a machine', () => {
  test('are read consistently, without malformed entries and other fields', async () => {
    const { sent, records, signal } = setUp(
      stored(pk, {
        count: 3,
        'for:hub-1': reservation,
        'for:hub-2': { term: 2 },
        other: reservation,
      }),
    );
    expect(await records.read(amber, signal)).toEqual({
      count: 3,
      byValidator: new Map([[v, reservation]]),
    });
    expect(sent).toEqual([get(pk, signal)]);
  });
  test('are empty before the first write', async () => {
    expect(await setUp({}).records.read(amber)).toEqual({ count: 0, byValidator: new Map() });
  });
  test.each([-1, 0.5])('are refused with a count of %d', async (count) => {
    await expect(setUp(stored(pk, { count })).records.read(amber)).rejects.toMatchObject({
      code: 'LeaseInvalid',
      field: 'count',
      message: containing(pk),
    });
  });
});

describe('reserving a place', () => {
  const entry = { validator: v, reservation };
  const seen = { count: 5, free: 2 };

  test.each([
    ['succeeds while one is left', {}, true],
    ['fails once other moves may have taken them all', conditionFailed(), false],
  ])('%s', async (_, response, expected) => {
    const { sent, records, signal } = setUp(response);
    expect(await records.add(amber, entry, seen, signal)).toBe(expected);
    expect(sent).toEqual([
      {
        action: 'UpdateItem',
        input: {
          TableName: 'baton',
          Key: { pk: { S: pk } },
          UpdateExpression: 'SET #entry = :entry ADD #count :one',
          ConditionExpression: 'attribute_not_exists(#count) OR #count < :limit',
          ExpressionAttributeNames: { '#entry': 'for:hub-1', '#count': 'count' },
          ExpressionAttributeValues: toItem({ ':entry': reservation, ':one': 1, ':limit': 7 }),
        },
        signal,
      },
    ]);
  });
  test('throws if the table does not respond', async () => {
    const { records } = setUp(new Error('socket hang up'));
    await expect(records.add(amber, entry, seen)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: containing(`reserve a place in ${pk}`),
    });
  });
});
