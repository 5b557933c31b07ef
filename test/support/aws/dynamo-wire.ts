import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { toItem } from '../../../adapters/aws/stores/items.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { Refusal, createWire, type FakeResponse, type Sent } from '../chains/wire.ts';

/** A real DynamoDB client on scripted responses. */

type Respond = (sent: Sent, index: number) => FakeResponse;

/** Returns the table, and the list of its requests. */
export const tableWith = (response: FakeResponse | Respond) => {
  const { sent, options } = createWire(typeof response === 'function' ? response : () => response);
  return { sent, table: { client: new DynamoDBClient(options), table: 'baton' } };
};

export const recordsWith = (respond: Respond) => {
  const { sent, table } = tableWith(respond);
  return { sent, records: createRecords(table) };
};

/** The response to a write whose condition fails, with the item that is stored instead. */
export const conditionFailed = (found?: Record<string, unknown>): FakeResponse =>
  new Refusal('ConditionalCheckFailedException', found ? { Item: toItem(found) } : {});

export const getPuts = (sent: readonly Sent[]): Sent['input'][] =>
  sent.filter(({ action }) => action === 'PutItem').map(({ input }) => input);
