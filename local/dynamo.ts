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
import db, { type Store, type TableRecord } from 'dynalite/db/index.js';
import deleteItem from 'dynalite/validations/deleteItem.js';
import putItem from 'dynalite/validations/putItem.js';
import updateItem from 'dynalite/validations/updateItem.js';
import { Server, type IncomingMessage } from 'node:http';
import { systemClock } from '../adapters/os/clock.ts';
import { closeServer, listen } from './loopback.ts';

/**
 * An in-process DynamoDB: dynalite, patched to return the old item for a refused write (ALL_OLD).
 */

const field = 'ReturnValuesOnConditionCheckFailure';
let isPatched = false;
let latestStore: Store | undefined;

const patchDynalite = (): void => {
  if (isPatched) return;
  isPatched = true;
  const originalCheck = db.checkConditional;
  db.checkConditional = (data, existing) => {
    const error = originalCheck(data, existing);
    if (error?.body && data[field] === 'ALL_OLD' && existing) error.body.Item = existing;
    return error;
  };
  const { create } = db;
  db.create = (options) => (latestStore = create(options));
  for (const { types } of [putItem, updateItem, deleteItem]) {
    types[field] = { type: 'String', enum: ['ALL_OLD', 'NONE'] };
  }
};

/**
 * dynalite throws uncatchable errors when a caller dies during its request, and when a write
 * outlives the store. So the first is ignored, and the in-memory store is never closed.
 */
const suppressUncaughtErrors = (server: Server): void => {
  server.on('request', (request: IncomingMessage) => request.removeAllListeners('error'));
  server.close = Server.prototype.close.bind(server);
};

/** A backup: the table's items, and when they were read. */
export interface Backup {
  readonly items: readonly Record<string, AttributeValue>[];
  readonly atMs: number;
}

export interface LocalDynamo {
  readonly endpoint: string;
  backup(): Promise<Backup>;
  /**
   * Restores a backup as DynamoDB does: into a new table with its own id, which names its source.
   * An existing table of that name is deleted first.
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

const createBackup = async (client: DynamoDBClient, table: string): Promise<Backup> => {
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
  const created = await new Promise<TableRecord>((resolve, reject) => {
    tableDb.get(to, (error, found) => {
      if (error) reject(error);
      else resolve(found);
    });
  });
  const SourceTableArn = String(created['TableArn']).replace(/[^/]+$/, from);
  const RestoreSummary = {
    SourceTableArn,
    RestoreDateTime: backup.atMs / 1_000,
    RestoreInProgress: false,
  };
  await new Promise<void>((resolve, reject) => {
    tableDb.put(to, { ...created, RestoreSummary }, (error) => {
      if (error) reject(error);
      else resolve();
    });
  });
};

/**
 * Starts an empty table on a free loopback port.
 * @param onCall called with each request's action, such as UpdateItem, before it is served.
 */
export const startDynamo = async (
  table = 'baton',
  onCall?: (action: string) => void,
): Promise<LocalDynamo> => {
  patchDynalite();
  const server = dynalite({ createTableMs: 0, deleteTableMs: 0 });
  const store = latestStore;
  suppressUncaughtErrors(server);
  if (onCall) {
    server.prependListener('request', (request: IncomingMessage) => {
      onCall(String(request.headers['x-amz-target']).split('.')[1] ?? '');
    });
  }
  const endpoint = await listen(server);
  const withClient = async <T>(action: (client: DynamoDBClient) => Promise<T>): Promise<T> => {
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
    return action(client).finally(() => {
      client.destroy();
    });
  };
  try {
    await withClient((client) => client.send(new CreateTableCommand(tableDefinition(table))));
  } catch (cause) {
    await closeServer(server);
    throw cause;
  }
  return {
    endpoint,
    backup: () => withClient((client) => createBackup(client, table)),
    restore: (backup, to) =>
      withClient((client) => restoreTo(client, { store, backup, from: table, to })),
    close: () => closeServer(server),
  };
};
