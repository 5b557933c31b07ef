import { expect, test } from 'vitest';
import type { BatchId } from '../../../core/safety/ids.ts';
import { drainId, makeBatch } from '../../../test/support/batch.ts';
import { get, stored } from '../../../test/support/aws/dynamo-requests.ts';
import { tableWith } from '../../../test/support/aws/dynamo-wire.ts';
import { someSignal, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { MoveBatches } from './move-batches.ts';

const setUp = (...responses: FakeResponse[]) => {
  const { sent, table } = tableWith(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  return { sent, records: new MoveBatches(table), signal: someSignal() };
};

const makeBatches = (count: number) => {
  const batch = makeBatch();
  return Array.from({ length: count }, (_, index) => ({
    ...batch,
    id: String(index).repeat(12) as BatchId,
  }));
};

test.each([
  ['eight lists are each read only once', [0, 1, 2, 3, 4, 5, 6, 7, 0, 7], [0, 1, 2, 3, 4, 5, 6, 7]],
  [
    'a ninth list evicts the others',
    [0, 1, 2, 3, 4, 5, 6, 7, 8, 8, 0],
    [0, 1, 2, 3, 4, 5, 6, 7, 8, 0],
  ],
])('%s', async (_, reads, requests) => {
  const batches = makeBatches(9);
  const pick = (indexes: number[]) => indexes.flatMap((index) => batches[index] ?? []);
  const { sent, records, signal } = setUp(
    ...pick(requests).map((batch) => stored(`batch#${batch.id}`, batch)),
  );
  for (const batch of pick(reads)) expect(await records.read(batch.id, signal)).toEqual(batch);
  expect(sent).toEqual(pick(requests).map(({ id }) => get(`batch#${id}`, signal)));
});

test('missing lists take no place in the cache', async () => {
  const missing = makeBatches(8);
  const { records } = setUp(stored(`batch#${drainId}`, makeBatch()), ...missing.map(() => ({})));
  const first = await records.read(drainId);
  for (const { id } of missing) expect(await records.read(id)).toBeUndefined();
  expect(await records.read(drainId)).toBe(first);
});
