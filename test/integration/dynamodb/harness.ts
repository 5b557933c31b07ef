import { DynamoDBClient, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { toItem, type Table } from '../../../adapters/aws/stores/items.ts';
import { validatorId, type ValidatorId } from '../../../core/safety/ids.ts';
import { localCredentials } from '../../../local/dynamo.ts';
import { beforeAll, onTestFinished } from 'vitest';
import { hangMs } from '../../support/wait.ts';

/**
 * The harness of the conformance tests: any DynamoDB-compatible server, real SDK clients, and a
 * middleware that drops responses.
 */

export interface Server {
  readonly endpoint: string;
  close(): Promise<void>;
}

/** The running server, its table and a client; filled in before the first test. */
export let harness: Table & { readonly endpoint: string };

export const tableName = 'baton';

let count = 0;
/** A validator id that no other test uses. */
export const newValidatorId = (): ValidatorId => validatorId.parse(`v-${(count += 1)}`);

export const createTestClient = (
  endpoint: string,
  maxAttempts = 1,
  timeoutMs = hangMs,
): DynamoDBClient =>
  new DynamoDBClient({
    ...localCredentials,
    endpoint,
    maxAttempts,
    requestHandler: new NodeHttpHandler({
      requestTimeout: timeoutMs,
      throwOnRequestTimeout: true,
    }),
  });

/** Runs the server for the tests of the enclosing `describe`. */
export const useServer = (start: () => Promise<Server>): void => {
  beforeAll(async () => {
    const server = await start();
    const { endpoint } = server;
    harness = { endpoint, client: createTestClient(endpoint), table: tableName };
    return async () => {
      harness.client.destroy();
      await server.close();
    };
  });
};

/** @returns The endpoint of a server that accepts requests and never responds. */
export const startSilentServer = async (): Promise<string> => {
  const server = createServer((socket) => socket.on('error', () => undefined).resume());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
};

/**
 * A client that drops the response to its first write after the server has applied it, as a broken
 * connection would. `sent` counts the writes sent. `meanwhile` runs between the lost response and
 * the retry.
 */
export const lossyClient = (
  maxAttempts: number,
  meanwhile: () => Promise<unknown> = () => Promise.resolve(),
): { client: DynamoDBClient; sent: () => number } => {
  const client = createTestClient(harness.endpoint, maxAttempts);
  onTestFinished(() => client.destroy());
  let sent = 0;
  client.middlewareStack.add(
    (next, { commandName }) =>
      async (args) => {
        const result = await next(args);
        if (commandName === 'GetItemCommand') return result;
        sent += 1;
        if (sent > 1) return result;
        await meanwhile();
        throw Object.assign(new Error('socket hang up'), {
          name: 'TimeoutError',
          code: 'ECONNRESET',
          $retryable: {},
        });
      },
    { step: 'deserialize', priority: 'low', name: 'loseReply' },
  );
  return { client, sent: () => sent };
};

/** Stores an item without validation, as a manual edit in the console would. */
export const putRaw = async (
  { client, table }: Table,
  pk: string,
  value: Record<string, unknown>,
): Promise<void> => {
  await client.send(new PutItemCommand({ TableName: table, Item: toItem({ ...value, pk }) }));
};
