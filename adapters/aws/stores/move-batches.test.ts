import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import { maxBatchMoves } from '../../../core/failover/requests/batch.ts';
import type { BatchId, ValidatorId } from '../../../core/safety/ids.ts';
import { localCredentials, startDynamo, type LocalDynamo } from '../../../local/dynamo.ts';
import { drainId, makeBatch, makeBatchApproval, proposeMove } from '../../../test/support/batch.ts';
import { makeConfig, robin } from '../../../test/support/core.ts';
import { Approvals } from './approvals.ts';
import { itemKeys, putItem, type Table } from './items.ts';
import { MoveBatches } from './move-batches.ts';

let dynamo: LocalDynamo;
let table: Table;
beforeAll(async () => {
  dynamo = await startDynamo();
  const client = new DynamoDBClient({ ...localCredentials, endpoint: dynamo.endpoint });
  table = { client, table: 'baton' };
});
afterAll(async () => {
  table.client.destroy();
  await dynamo.close();
});

test('the longest list is stored once, and read back with the same hash', async () => {
  const config = makeConfig();
  const moves = Array.from({ length: maxBatchMoves }, (_, index) =>
    proposeMove({ ...config, id: String(index).padStart(40, 'v') as ValidatorId }),
  );
  const batch = makeBatch({ moves });
  const batches = new MoveBatches(table);
  expect(await batches.read(drainId)).toBeUndefined();
  expect(await batches.store(batch)).toBe(true);
  expect(await batches.store(batch)).toBe(true);
  expect(await batches.store(makeBatch())).toBe(false);
  expect(hashJson(await batches.read(drainId))).toBe(hashJson(batch));
});

test('a list that was copied under another id is refused', async () => {
  const id = 'a'.repeat(12) as BatchId;
  await putItem(table, itemKeys.batch(id), makeBatch(), null);
  await expect(new MoveBatches(table).read(id)).rejects.toMatchObject({ code: 'LeaseInvalid' });
});

test('the first end stays', async () => {
  const batches = new MoveBatches(table);
  const cancelled = { state: 'cancelled', atMs: 1, by: robin } as const;
  expect(await batches.readEnd(drainId)).toBeUndefined();
  expect(await batches.end(drainId, cancelled)).toBe(true);
  expect(await batches.end(drainId, { state: 'done', atMs: 2 })).toBe(false);
  expect(await batches.readEnd(drainId)).toEqual(cancelled);
});

test('a list and its request name each other', async () => {
  const batches = new MoveBatches(table);
  const approvals = new Approvals(table);
  const record = makeBatchApproval(makeBatch());
  await approvals.store(record);
  await batches.setApprovalId(drainId, record.id);
  expect(await batches.readApprovalId(drainId)).toBe(record.id);
  expect(await approvals.readBatchRef(record.id)).toEqual(record.batch);
  // Earlier command lines read the same fields, and reject unknown ones.
  expect(await approvals.readForOperators(record.id)).not.toHaveProperty('batch');
});

test('only a stack that denies the attribute counts as having no lists', async () => {
  const readWith = (name: string): Promise<unknown> => {
    const send = (): Promise<never> => Promise.reject(Object.assign(new Error(name), { name }));
    const client = { send } as unknown as DynamoDBClient;
    return new Approvals({ client, table: 'baton' }).readBatchRef('a'.repeat(32));
  };
  expect(await readWith('AccessDeniedException')).toBeUndefined();
  await expect(readWith('ThrottlingException')).rejects.toMatchObject({ code: 'LeaseUnreachable' });
});
