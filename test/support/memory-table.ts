import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { z } from 'zod';
import { fromItem, toStoredItem, type Table } from '../../adapters/aws/stores/items.ts';
import { keysIn, type Input } from '../safety/sim/cloud/clients.ts';
import { Table as SimulatedTable, type StoredItem } from '../safety/sim/cloud/table.ts';

export interface TableRequest {
  readonly action: string;
  /** Empty for a request about the whole table. */
  readonly key: string;
  readonly input: Input;
}

/** Injects a fault: it may throw or wait before or after `serve`, or change the response. */
export type Interceptor = (request: TableRequest, serve: () => { Item?: StoredItem }) => unknown;

/** The simulator's table without its network, for tests of code that uses the real stores. */
export class MemoryTable extends SimulatedTable {
  createdAt: Date | undefined;

  constructor() {
    super(() => undefined);
  }

  #serve(action: string, input: Input): Record<string, unknown> {
    // The simulator would return stale items, however old the last write is.
    const response = this.handle(action, { ...input, ConsistentRead: true }, 'test', null);
    if (action !== 'DescribeTable') return response;
    return { Table: { ...(response['Table'] as object), CreationDateTime: this.createdAt } };
  }

  /** A connection for a store. Unless it is intercepted, a request takes effect when it is sent. */
  connect(intercept: Interceptor = (_, serve) => serve()): Table {
    const send = async (
      command: { readonly input: Input },
      options?: { readonly abortSignal?: AbortSignal },
    ): Promise<unknown> => {
      options?.abortSignal?.throwIfAborted();
      const { input } = command;
      const action = command.constructor.name.replace(/Command$/, '');
      const [key = ''] = keysIn(input);
      return intercept({ action, key, input }, () => this.#serve(action, input));
    };
    return { client: { send } as unknown as DynamoDBClient, table: 'baton' };
  }

  /** Writes unconditionally, for a state that a store reaches only in several steps, or never. */
  put(key: string, value: Record<string, unknown>): void {
    this.set(toStoredItem(value, key), 'test');
  }

  get<S extends z.ZodType>(key: string, schema: S): z.output<S> | undefined {
    const item = this.items.get(key);
    return item && fromItem(item, schema, key);
  }

  delete(key: string): void {
    this.items.delete(key);
  }
}
