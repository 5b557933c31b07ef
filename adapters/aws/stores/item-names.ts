import { ScanCommand } from '@aws-sdk/client-dynamodb';
import { withSignal } from '../signal.ts';
import type { Item } from './batch.ts';
import type { Table } from './items.ts';

/** Baton's only scan. It reads the items' keys and nothing else. Errors are the SDK's own. */
export const listItemNames = async (
  { client, table }: Table,
  { prefix, signal }: { readonly prefix?: string; readonly signal?: AbortSignal | undefined },
): Promise<string[]> => {
  const names: string[] = [];
  let start: Item | undefined;
  do {
    const scan = new ScanCommand({
      TableName: table,
      ConsistentRead: true,
      Select: 'SPECIFIC_ATTRIBUTES',
      ProjectionExpression: '#pk',
      ExpressionAttributeNames: { '#pk': 'pk' },
      ...(prefix !== undefined && {
        FilterExpression: 'begins_with(#pk, :prefix)',
        ExpressionAttributeValues: { ':prefix': { S: prefix } },
      }),
      ...(start && { ExclusiveStartKey: start }),
    });
    const { Items = [], LastEvaluatedKey } = await client.send(scan, withSignal(signal));
    names.push(...Items.flatMap(({ pk }) => pk?.S ?? []));
    start = LastEvaluatedKey;
  } while (start !== undefined);
  return names;
};
