import { toItem } from '../../../adapters/aws/stores/items.ts';

/** Items, requests and conditions as the table of dynamo-wire.ts sees them. */

export const stored = (pk: string, fields: object) => ({ Item: toItem({ pk, ...fields }) });

export const get = (pk: string, signal?: AbortSignal) => ({
  action: 'GetItem',
  input: { TableName: 'baton', Key: { pk: { S: pk } }, ConsistentRead: true },
  signal,
});

export const put = (pk: string, fields: object, condition: object = {}, signal?: AbortSignal) => ({
  action: 'PutItem',
  input: { TableName: 'baton', ...stored(pk, fields), ...condition },
  signal,
});

export const onlyIf = (text: string, names: string[], values?: Record<string, unknown>) => ({
  ConditionExpression: text,
  ExpressionAttributeNames: Object.fromEntries(names.map((name) => [`#${name}`, name])),
  ExpressionAttributeValues: values && toItem(values),
  ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
});

export const ifAbsent = onlyIf('attribute_not_exists(#pk)', ['pk']);

export const ifEqual = (name: string, seen: unknown) =>
  onlyIf(`#${name} = :seen`, [name], { ':seen': seen });

export const ifVersion = (seen: number) => ifEqual('version', seen);
