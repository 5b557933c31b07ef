import { expect, test } from 'vitest';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import type { StoredItem } from '../../../test/safety/sim/cloud/table.ts';
import {
  MemoryTable,
  type Interceptor,
  type TableRequest,
} from '../../../test/support/memory-table.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { checkLeaseWrites } from './lease-writes.ts';

const check = (intercept?: Interceptor, table = new MemoryTable()) =>
  checkLeaseWrites(
    { clock: new VirtualClock(), lease: new LeaseStore(table.connect(intercept)) },
    validatorId.parse('baton-self-test-1-a'),
    new AbortController().signal,
  );

const getValues = ({ input }: TableRequest) =>
  (input['ExpressionAttributeValues'] ?? {}) as StoredItem;
/** WRITER/TERM, or empty for a read. */
const getAttempt = (request: TableRequest): string => getValues(request)[':attempt']?.S ?? '';

test('a table with conditional writes passes', async () => {
  expect(await check()).toMatchObject({ state: 'passed' });
});

test('a table that reports a race as a conflict to retry passes', async () => {
  const conflicts = new Set<string>();
  const result = await check((request, serve) => {
    const attempt = getAttempt(request);
    if (!attempt.startsWith('right') || conflicts.has(attempt)) return serve();
    conflicts.add(attempt);
    throw new Error('ReplicatedWriteConflictException');
  });
  expect(result).toMatchObject({ state: 'passed' });
  expect(conflicts.size).toBe(5);
});

test.each<[string, (request: TableRequest) => boolean, string]>([
  [
    'checks each writer against its own replica',
    (request) => getAttempt(request).startsWith('right'),
    'NotExclusive',
  ],
  ['reads an old item', ({ action }) => action === 'GetItem', 'StaleRead'],
])('a table that %s fails', async (_, isBehind, reason) => {
  const table = new MemoryTable();
  let replica = table.copy();
  const intercept: Interceptor = (request, serve) => {
    if (getAttempt(request).startsWith('left')) replica = table.copy();
    if (isBehind(request)) table.restore(replica, 0);
    return serve();
  };
  expect(await check(intercept, table)).toMatchObject({ state: 'failed', reason });
});

test('a table that returns no item with a refusal fails', async () => {
  const result = await check(({ input }, serve) => {
    delete input['ReturnValuesOnConditionCheckFailure'];
    return serve();
  });
  expect(result).toMatchObject({ state: 'failed', reason: 'RetryNotRecognized' });
});

test('a table that accepts a much older term fails', async () => {
  const table = new MemoryTable();
  const intercept: Interceptor = (request, serve) => {
    const stored = table.items.get(request.key);
    const term = getValues(request)[':seenTerm'];
    if (term && Number(term.N) < Number(stored?.['term']?.N) - 1)
      table.set({ ...stored, term }, 'test');
    return serve();
  };
  expect(await check(intercept, table)).toMatchObject({
    state: 'failed',
    reason: 'StaleTermAccepted',
  });
});

test('a write whose outcome stays unknown is an error, not a refusal', async () => {
  const cause = new Error('no response');
  await expect(
    check((request, serve) =>
      getAttempt(request).startsWith('late') ? Promise.reject(cause) : serve(),
    ),
  ).rejects.toBe(cause);
});
