import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { validatorId } from '../../../core/safety/ids.ts';
import { maxLoggedVotes } from '../../../core/safety/recorded-votes.ts';
import { estimateWatermark } from '../../../core/safety/watermark.ts';
import { localCredentials, startDynamo, type LocalDynamo } from '../../../local/dynamo.ts';
import { amber, birch } from '../../../test/support/core.ts';
import { itemKeys, putItem, type Table } from './items.ts';
import { VoteLog } from './vote-log.ts';

let dynamo: LocalDynamo;
let table: Table;
let log: VoteLog;
beforeAll(async () => {
  dynamo = await startDynamo();
  const client = new DynamoDBClient({ ...localCredentials, endpoint: dynamo.endpoint });
  table = { client, table: 'baton' };
  log = new VoteLog(table);
});
afterAll(async () => {
  table.client.destroy();
  await dynamo.close();
});

const vote = (height: number, node = amber) => ({
  node,
  watermark: { kind: 'consensus', height, round: 0, step: 2 } as const,
});

test('a vote keeps the node that it was first logged for', async () => {
  const id = validatorId.parse('first');
  await log.append(id, [vote(87)]);
  await log.append(id, [vote(87, birch), vote(88, birch)]);
  expect(await log.read(id)).toEqual([vote(87), vote(88, birch)]);
});

test('concurrent appends lose nothing', async () => {
  const id = validatorId.parse('concurrent');
  const votes = [1, 2, 3, 4].map((height) => vote(height));
  await Promise.all(votes.map((added) => log.append(id, [added])));
  expect(await log.read(id)).toEqual(expect.arrayContaining(votes));
});

test('a full log drops its oldest vote', async () => {
  const id = validatorId.parse('full');
  const votes = Array.from({ length: maxLoggedVotes }, (_, height) => vote(height));
  await log.append(id, votes);
  await log.append(id, [vote(500)]);
  expect(await log.read(id)).toEqual([...votes.slice(1), vote(500)]);
});

test('an imported sign state is a vote unless it is an estimate', async () => {
  const id = validatorId.parse('imported');
  const seal = (watermark: unknown) =>
    putItem(table, itemKeys.vault(id), { box: 'Ym94', dataKey: 'a2V5', watermark }, null);
  expect(await log.readImported(id)).toEqual([]);
  await seal(undefined);
  expect(await log.readImported(id)).toEqual([]);
  await seal(estimateWatermark(87, { kind: 'consensus' }));
  expect(await log.readImported(id)).toEqual([]);
  await seal(vote(87).watermark);
  expect(await log.readImported(id)).toEqual([{ ...vote(87), node: null }]);
});
