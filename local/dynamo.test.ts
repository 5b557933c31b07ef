import {
  DynamoDBClient,
  GetItemCommand,
  PutItemCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';
import { once } from 'node:events';
import { request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { TableCheck } from '../adapters/aws/stores/table.ts';
import { localCredentials, startDynamo } from './dynamo.ts';

test('a restored table has a new identity, and names its source', async () => {
  const dynamo = await startDynamo('baton');
  const client = new DynamoDBClient({ endpoint: dynamo.endpoint, ...localCredentials });
  const readIdentity = (table: string) => new TableCheck({ client, table }).identity();
  const pk = { S: 'fleet' };
  try {
    await client.send(new PutItemCommand({ TableName: 'baton', Item: { pk, n: { N: '1' } } }));
    const first = await readIdentity('baton');
    expect(first?.id).toMatch(/^[0-9a-f-]{30,36}$/);
    expect(first?.restored).toBe(null);
    const backup = await dynamo.backup();
    await client.send(new PutItemCommand({ TableName: 'baton', Item: { pk, n: { N: '2' } } }));
    for (const to of ['baton-2', 'baton']) {
      await dynamo.restore(backup, to);
      const found = await readIdentity(to);
      expect(found?.id).not.toBe(first?.id);
      expect(found?.restored?.from).toMatch(/:table\/baton$/);
      expect(found?.restored?.atMs).toBe(backup.atMs);
      expect(
        (await client.send(new GetItemCommand({ TableName: to, Key: { pk } }))).Item?.['n'],
      ).toEqual({ N: '1' });
    }
  } finally {
    client.destroy();
    await dynamo.close();
  }
});

/** Collects the errors that would have ended this process. */
const uncaughtDuring = async (action: () => Promise<void>): Promise<string[]> => {
  const uncaught: string[] = [];
  process.setUncaughtExceptionCaptureCallback((error) => uncaught.push(String(error)));
  try {
    await action();
    await sleep(200);
  } finally {
    process.setUncaughtExceptionCaptureCallback(null);
  }
  return uncaught;
};

test('closing the table during writes does not end the process', async () => {
  const uncaught = await uncaughtDuring(async () => {
    let calls = 0;
    const dynamo = await startDynamo('baton', () => (calls += 1));
    const { endpoint } = dynamo;
    const client = new DynamoDBClient({ endpoint, ...localCredentials, maxAttempts: 1 });
    const write = () =>
      client.send(new UpdateItemCommand({ TableName: 'baton', Key: { pk: { S: 'one' } } }));
    const writes = Promise.allSettled(Array.from({ length: 200 }, write));
    while (calls < 100) await new Promise(setImmediate);
    await dynamo.close();
    await writes;
    client.destroy();
  });
  expect(uncaught).toEqual([]);
});

test('a caller that dies during its request does not end the process', async () => {
  const uncaught = await uncaughtDuring(async () => {
    let calls = 0;
    const dynamo = await startDynamo('baton', () => (calls += 1));
    const half = request(dynamo.endpoint, { method: 'POST', headers: { 'content-length': 100 } });
    half.write('{');
    while (calls < 2) await sleep(5);
    half.destroy();
    await once(half, 'error');
    await dynamo.close();
  });
  expect(uncaught).toEqual([]);
});
