import { DeleteItemCommand, PutItemCommand, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import { alertTests } from './alert-tests.ts';
import { arbiterTests } from './arbiter-tests.ts';
import { newValidatorId, putRaw, tableName, type Server, harness, useServer } from './harness.ts';
import { leaseTests } from './lease-tests.ts';
import { recordTests } from './record-tests.ts';

/** The server behaviour that the adapters depend on. */
const serverTests = (): void => {
  const commands = {
    PutItem: (refused: Refused) =>
      new PutItemCommand({ ...refused, Item: { ...refused.Key, term: { N: '2' } } }),
    UpdateItem: (refused: Refused) =>
      new UpdateItemCommand({ ...refused, UpdateExpression: 'REMOVE holder' }),
    DeleteItem: (refused: Refused) => new DeleteItemCommand(refused),
  };
  interface Refused {
    TableName: string;
    Key: { pk: { S: string } };
    ConditionExpression: string;
    ReturnValuesOnConditionCheckFailure?: 'ALL_OLD' | 'NONE';
  }
  test.each(['PutItem', 'UpdateItem', 'DeleteItem'] as const)(
    'a refused %s returns the old item only on request',
    async (name) => {
      const pk = `lease#${newValidatorId()}`;
      const refusal = async (
        key: string,
        returnOption: Pick<Refused, 'ReturnValuesOnConditionCheckFailure'>,
      ): Promise<unknown> => {
        const refused: Refused = {
          TableName: tableName,
          Key: { pk: { S: key } },
          ConditionExpression: 'attribute_exists(holder)',
          ...returnOption,
        };
        const command = commands[name](refused) as UpdateItemCommand;
        return harness.client.send(command).catch((error: unknown) => error);
      };
      await putRaw(harness, pk, { term: 1 });
      const refused = { name: 'ConditionalCheckFailedException' };
      const old = { pk: { S: pk }, term: { N: '1' } };
      expect(await refusal(pk, { ReturnValuesOnConditionCheckFailure: 'ALL_OLD' })).toMatchObject({
        ...refused,
        Item: old,
      });
      for (const returnOption of [{}, { ReturnValuesOnConditionCheckFailure: 'NONE' as const }]) {
        const error = await refusal(pk, returnOption);
        expect(error).toMatchObject(refused);
        expect(error).not.toHaveProperty('Item', expect.anything());
      }
      const absent = await refusal(`lease#${newValidatorId()}`, {
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      });
      expect(absent).toMatchObject(refused);
      expect(absent).not.toHaveProperty('Item', expect.anything());
    },
  );
};

/** Tests the table adapters' guarantees against any DynamoDB-compatible server. */
export const conformance = (name: string, start: () => Promise<Server>): void => {
  describe(name, () => {
    useServer(start);
    describe('the server', serverTests);
    describe('the lease', leaseTests);
    describe('the arbiter', arbiterTests);
    describe('the records', recordTests);
    describe('the alert test', alertTests);
  });
};
