import {
  CreateTableCommand,
  DeleteTableCommand,
  DynamoDBClient,
  PutItemCommand,
  ResourceNotFoundException,
  ScanCommand,
  waitUntilTableExists,
  waitUntilTableNotExists,
  type AttributeValue,
} from '@aws-sdk/client-dynamodb';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import dynalite from 'dynalite';
import { Server, type IncomingMessage } from 'node:http';
import { createRequire } from 'node:module';
import { systemClock } from '../adapters/os/clock.ts';
import { closeServer, listen } from './loopback.ts';

/**
 * DynamoDB in this process: dynalite, taught to answer a refused write with the old item (ALL_OLD).
 */

interface ConditionError extends Error {
  body?: { Item?: unknown };
}
type CheckConditional = (
  data: Record<string, unknown>,
  existing: unknown,
) => ConditionError | null | undefined;
interface Validation {
  types: Record<string, unknown>;
}
type TableRecord = Record<string, unknown>;
interface Store {
  tableDb: {
    get: (name: string, done: (error: Error | null, found: TableRecord) => void) => void;
    put: (name: string, table: TableRecord, done: (error: Error | null) => void) => void;
  };
}
interface Database {
  checkConditional: CheckConditional;
  create: (options: unknown) => Store;
}

const require = createRequire(import.meta.url);
const field = 'ReturnValuesOnConditionCheckFailure';
let taught = false;
let newest: Store | undefined;

const teach = (): void => {
  if (taught) return;
  taught = true;
  const db = require('dynalite/db') as Database;
  const judge = db.checkConditional;
  db.checkConditional = (data, existing) => {
    const error = judge(data, existing);
    if (error?.body && data[field] === 'ALL_OLD' && existing) error.body.Item = existing;
    return error;
  };
  const { create } = db;
  db.create = (options) => (newest = create(options));
  for (const action of ['putItem', 'updateItem', 'deleteItem']) {
    const { types } = require(`dynalite/validations/${action}`) as Validation;
    types[field] = { type: 'String', enum: ['ALL_OLD', 'NONE'] };
  }
};

/**
 * dynalite throws out of reach when a caller dies amid its request, and when a write outlives the
 * store. So nobody hears of the first, and the store, which is only memory, is never closed.
 */
const keepFromThrowing = (server: Server): void => {
  server.on('request', (request: IncomingMessage) => request.removeAllListeners('error'));
  server.close = Server.prototype.close.bind(server);
};

/** A backup: what stood in the table, and when. */
export interface Backup {
  readonly items: readonly Record<string, AttributeValue>[];
  readonly atMs: number;
}

export interface LocalDynamo {
  readonly endpoint: string;
  backup(): Promise<Backup>;
  /**
   * Makes a table of a backup, as DynamoDB does: another one, with an id of its own, which tells
   * where it comes from. One of that name goes first.
   */
  restore(backup: Backup, to: string): Promise<void>;
  close(): Promise<void>;
}

export const tableDefinition = (table: string) => ({
  TableName: table,
  AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' as const }],
  KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' as const }],
  BillingMode: 'PAY_PER_REQUEST' as const,
});

export const localCredentials = {
  region: 'us-east-1',
  credentials: { accessKeyId: 'AKLOCALROOT', secretAccessKey: 'local' },
};

const backupOf = async (client: DynamoDBClient, table: string): Promise<Backup> => {
  const { Items: items = [] } = await client.send(
    new ScanCommand({ TableName: table, ConsistentRead: true }),
  );
  return { items, atMs: systemClock.epochMs() };
};

const restoreTo = async (
  client: DynamoDBClient,
  {
    store,
    backup,
    from,
    to,
  }: { store: Store | undefined; backup: Backup; from: string; to: string },
): Promise<void> => {
  await client.send(new DeleteTableCommand({ TableName: to })).catch((error: unknown) => {
    if (!(error instanceof ResourceNotFoundException)) throw error;
  });
  const waiting = { client, maxWaitTime: 5, minDelay: 0.02, maxDelay: 0.05 };
  await waitUntilTableNotExists(waiting, { TableName: to });
  await client.send(new CreateTableCommand(tableDefinition(to)));
  await waitUntilTableExists(waiting, { TableName: to });
  for (const Item of backup.items) await client.send(new PutItemCommand({ TableName: to, Item }));
  const { tableDb } = store as Store;
  const made = await new Promise<TableRecord>((resolve, reject) => {
    tableDb.get(to, (error, found) => {
      if (error) reject(error);
      else resolve(found);
    });
  });
  const SourceTableArn = String(made['TableArn']).replace(/[^/]+$/, from);
  const RestoreSummary = {
    SourceTableArn,
    RestoreDateTime: backup.atMs / 1_000,
    RestoreInProgress: false,
  };
  await new Promise<void>((resolve, reject) => {
    tableDb.put(to, { ...made, RestoreSummary }, (error) => {
      if (error) reject(error);
      else resolve();
    });
  });
};

/**
 * Starts an empty table on a free loopback port.
 * @param onCall told of each request before it is served: its action, for example UpdateItem.
 */
export const startDynamo = async (
  table = 'baton',
  onCall?: (action: string) => void,
): Promise<LocalDynamo> => {
  teach();
  const server = dynalite({ createTableMs: 0, deleteTableMs: 0 });
  const store = newest;
  keepFromThrowing(server);
  if (onCall) {
    server.prependListener('request', (request: IncomingMessage) => {
      onCall(String(request.headers['x-amz-target']).split('.')[1] ?? '');
    });
  }
  const endpoint = await listen(server);
  const within = async <T>(act: (client: DynamoDBClient) => Promise<T>): Promise<T> => {
    const client = new DynamoDBClient({
      endpoint,
      ...localCredentials,
      maxAttempts: 3,
      requestHandler: new NodeHttpHandler({
        connectionTimeout: 1_000,
        requestTimeout: 5_000,
        throwOnRequestTimeout: true,
      }),
    });
    return act(client).finally(() => {
      client.destroy();
    });
  };
  try {
    await within((client) => client.send(new CreateTableCommand(tableDefinition(table))));
  } catch (cause) {
    await closeServer(server);
    throw cause;
  }
  return {
    endpoint,
    backup: () => within((client) => backupOf(client, table)),
    restore: (backup, to) =>
      within((client) => restoreTo(client, { store, backup, from: table, to })),
    close: () => closeServer(server),
  };
};
