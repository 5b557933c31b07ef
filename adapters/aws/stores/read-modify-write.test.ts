import { ConditionalCheckFailedException, type DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { expect, test, vi } from 'vitest';
import { wording } from '../../../test/support/message-matchers.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

const conflict = new ConditionalCheckFailedException({ message: 'conflict', $metadata: {} });

/** A table whose writes fail with these errors first, and succeed afterwards. */
const setUp = (...errors: Error[]) => {
  const send = vi.fn(() =>
    errors.length > 0 ? Promise.reject(errors.shift() as Error) : Promise.resolve({}),
  );
  const table = { client: { send } as unknown as DynamoDBClient, table: 'baton' };
  const prepare = vi.fn(async (_isRetry: boolean): Promise<ConditionalPut | null> => ({
    item: { version: 1 },
    condition: sameVersion(undefined),
  }));
  const run = () => readModifyWrite(table, 'item', prepare, { signal: undefined, maxTries: 3 });
  return { send, prepare, run };
};

test('reads again after each lost race', async () => {
  const { prepare, run } = setUp(conflict, conflict);
  expect(await run()).toBe(true);
  expect(prepare.mock.calls).toEqual([[false], [true], [true]]);
});

test('writes nothing when there is nothing to change', async () => {
  const { send, prepare, run } = setUp();
  prepare.mockResolvedValue(null);
  expect(await run()).toBe(false);
  expect(send).not.toHaveBeenCalled();
});

test('reports contention under the code that the workflow retries, with its own reason', async () => {
  const { send, run } = setUp(conflict, conflict, conflict);
  await expect(run()).rejects.toMatchObject({
    name: 'LeaseUnreachable',
    reason: 'WriteContention',
    message: wording(),
  });
  expect(send).toHaveBeenCalledTimes(3);
});

test('does not retry an outage, and forwards its cause', async () => {
  const cause = new Error('timeout');
  const { send, run } = setUp(cause);
  await expect(run()).rejects.toMatchObject({ name: 'LeaseUnreachable', reason: undefined, cause });
  expect(send).toHaveBeenCalledTimes(1);
});
