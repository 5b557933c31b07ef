import { describe, expect, test } from 'vitest';
import { amber, run, t, v } from '../../../test/support/core.ts';
import { get, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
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
  test('throws if the table does not respond', async () => {
    const { records } = setUp(new Error('socket hang up'));
    await expect(records.add(amber, entry, seen)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
      message: wording(pk),
    });
  });
});
