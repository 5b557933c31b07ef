import {
  BatchGetItemCommand,
  type AttributeValue,
  type DynamoDBClient,
} from '@aws-sdk/client-dynamodb';
import { withSignal } from '../signal.ts';

/**
 * Combines the single-item reads that are issued in the same tick into BatchGetItem requests. Each
 * read is still strongly consistent.
 */

export type Item = Record<string, AttributeValue>;

/** The limit of one BatchGetItem request. */
const maxKeys = 100;
/** How often unprocessed keys are requested. */
const maxAttempts = 4;

interface PendingRead {
  readonly found: Promise<Item | undefined>;
  readonly resolve: (item: Item | undefined) => void;
  readonly reject: (cause: unknown) => void;
}

const createPendingRead = (): PendingRead => {
  const { promise, resolve, reject } = Promise.withResolvers<Item | undefined>();
  return { found: promise, resolve, reject };
};

export class BatchReads {
  readonly #table: { readonly client: DynamoDBClient; readonly table: string };
  readonly #batches = new Map<AbortSignal | undefined, Map<string, PendingRead>>();

  constructor(table: { readonly client: DynamoDBClient; readonly table: string }) {
    this.#table = table;
  }

  /** @throws DynamoDB's error, for every key in the same batch. */
  read(pk: string, signal?: AbortSignal): Promise<Item | undefined> {
    const batch = this.#batches.get(signal) ?? this.#openBatch(signal);
    const pending = batch.get(pk) ?? createPendingRead();
    batch.set(pk, pending);
    return pending.found;
  }

  #openBatch(signal: AbortSignal | undefined): Map<string, PendingRead> {
    const batch = new Map<string, PendingRead>();
    this.#batches.set(signal, batch);
    // Send in a microtask, after the code that is running now has queued its reads.
    void Promise.resolve().then(() => {
      this.#batches.delete(signal);
      const keys = [...batch];
      for (let from = 0; from < keys.length; from += maxKeys) {
        void this.#send(new Map(keys.slice(from, from + maxKeys)), signal);
      }
    });
    return batch;
  }

  async #send(pending: Map<string, PendingRead>, signal: AbortSignal | undefined): Promise<void> {
    try {
      for (let attempt = 0; pending.size > 0; attempt += 1) {
        if (attempt >= maxAttempts) {
          throw new Error(
            `${pending.size} of the items remained unprocessed after ${maxAttempts} attempts`,
          );
        }
        const { found, missing } = await this.#batchGet([...pending.keys()], signal);
        for (const [pk, { resolve }] of pending) {
          if (missing.has(pk)) continue;
          resolve(found.get(pk));
          pending.delete(pk);
        }
      }
    } catch (cause) {
      for (const { reject } of pending.values()) reject(cause);
    }
  }

  async #batchGet(
    keys: readonly string[],
    signal: AbortSignal | undefined,
  ): Promise<{ found: Map<string, Item>; missing: Set<string> }> {
    const { client, table } = this.#table;
    const requestItems = {
      [table]: { Keys: keys.map((pk) => ({ pk: { S: pk } })), ConsistentRead: true },
    };
    const { Responses: itemsByTable, UnprocessedKeys: unprocessedByTable } = await client.send(
      new BatchGetItemCommand({ RequestItems: requestItems }),
      withSignal(signal),
    );
    // If the table was addressed by ARN, the response may be keyed by either name or ARN. There is
    // only one table, so take the first entry.
    const [items = []] = Object.values(itemsByTable ?? {});
    const [unprocessed] = Object.values(unprocessedByTable ?? {});
    return {
      found: new Map(items.map((item) => [item['pk']?.S ?? '', item])),
      missing: new Set((unprocessed?.Keys ?? []).map(({ pk }) => pk?.S ?? '')),
    };
  }
}
