import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type * as z from 'zod';
import { fromItem, toItem, type Table } from '../../../adapters/aws/stores/items.ts';
import type { Table as MemoryTable } from '../../safety/sim/cloud/table.ts';

interface Command {
  readonly constructor: { readonly name: string };
  readonly input: Record<string, unknown>;
}

/**
 * Connects a real store to an in-memory table.
 * @param network carries each request, and may delay or lose it or its response.
 */
export const connectTo = (
  table: MemoryTable,
  network: (deliver: () => unknown, action: string) => unknown = (deliver) => deliver(),
): Table => {
  const send = async ({ constructor, input }: Command): Promise<unknown> => {
    const action = constructor.name.replace(/Command$/, '');
    return network(() => table.handle(action, input, 'a store', null), action);
  };
  return { client: { send } as unknown as DynamoDBClient, table: 'baton' };
};

/** Direct access to one item, past its store's conditions. Undefined stands for no item. */
export const accessItem = <T extends Record<string, unknown>>(
  { items }: MemoryTable,
  pk: string,
  schema: z.ZodType<T>,
) => ({
  get: (): T | undefined => {
    const item = items.get(pk);
    return item && fromItem(item, schema, pk);
  },
  set: (value: T | undefined): void => {
    if (value) items.set(pk, toItem({ ...value, pk }));
    else items.delete(pk);
  },
});
