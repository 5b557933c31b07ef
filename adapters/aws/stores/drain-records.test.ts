import { expect, test } from 'vitest';
import type { DrainRecord } from '../../../core/drain/record.ts';
import { drainId } from '../../../test/support/batch.ts';
import { amber, birch } from '../../../test/support/core.ts';
import { get, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { DrainRecords } from './drain-records.ts';

const setUp = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return {
    sent,
    records: new DrainRecords({ ...table, mayLag: /^config#/ }),
    signal: someSignal(),
  };
};
const containing = (text: string): unknown => expect.stringContaining(text);

const pk = 'config##drains';
const makeRecord = (version: number): DrainRecord => ({
  version,
  exclusions: [
    { node: amber, drain: drainId },
    { node: birch, drain: drainId, strictSinceMs: 5 },
  ],
  drains: [],
});

test('exclusions are read consistently, even where other items may lag', async () => {
  const { sent, records, signal } = setUp(stored(pk, makeRecord(3)));
  expect(await records.readExcluded(signal)).toEqual({ [amber]: 'draining', [birch]: 'drained' });
  expect(sent).toEqual([get(pk, signal)]);
});

test('nothing is drained before the first write', async () => {
  expect(await setUp({}).records.read()).toEqual({ version: 0, exclusions: [], drains: [] });
});

test('a malformed record is refused', async () => {
  await expect(setUp(stored(pk, makeRecord(-1))).records.read()).rejects.toMatchObject({
    code: 'LeaseInvalid',
    field: 'version',
    message: containing(pk),
  });
});

test('an update without a change writes nothing', async () => {
  const { sent, records } = setUp({});
  expect(await records.update(() => null)).toBe(false);
  expect(sent).toEqual([get(pk)]);
});
