import { DynamoDBClient, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { expect, test } from 'vitest';
import { TableCheck } from '../aws/table.ts';
import { localCredentials, startDynamo } from './dynamo.ts';

test('a table that is restored is another one, and tells what it was made of', async () => {
  const dynamo = await startDynamo('baton');
  const client = new DynamoDBClient({ endpoint: dynamo.endpoint, ...localCredentials });
  const identityOf = (table: string) => new TableCheck({ client, table }).identity();
  const pk = { S: 'fleet' };
  try {
    await client.send(new PutItemCommand({ TableName: 'baton', Item: { pk, n: { N: '1' } } }));
    const first = await identityOf('baton');
    expect(first?.id).toMatch(/^[0-9a-f-]{30,36}$/);
    expect(first?.restored).toBe(null);
    const backup = await dynamo.backup();
    await client.send(new PutItemCommand({ TableName: 'baton', Item: { pk, n: { N: '2' } } }));
    for (const to of ['baton-2', 'baton']) {
      await dynamo.restore(backup, to);
      const found = await identityOf(to);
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
