import { DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { request as httpRequest } from 'node:http';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { Slack } from '../../../adapters/aws/messaging/slack.ts';
import { SlackParameter } from '../../../adapters/aws/secrets/slack-settings.ts';
import { SlackThreads } from '../../../adapters/aws/stores/slack-threads.ts';
import type { ApprovalRecord } from '../../../core/safety/approval.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { slack as contract } from '../../../functions/contract.ts';
import type { Deps } from '../../../functions/middleware/deps.ts';
import { createHttpHandler } from '../../../functions/middleware/http.ts';
import { parseEvent, getReply, slack } from '../../../functions/operators/slack.ts';
import { startApprovalsApi, type ApprovalsApi } from '../../../local/aws/approvals-api.ts';
import { startDynamo, type LocalDynamo } from '../../../local/dynamo.ts';
import { randomHex, systemClock } from '../../../adapters/os/clock.ts';
import { putPendingApproval } from '../approvals.ts';
import { toFactories, FakeWorld } from '../deps.ts';
import { botToken, channel, signRequest, signingSecret, FakeSlack, team } from './slack.ts';
import { ManualTimeouts } from '../patient-clock.ts';

/**
 * The deployed path from Slack to the table: the gateway's route, the real handler, a real table,
 * and a fake Slack.
 */

export interface RawRequest {
  readonly method?: string;
  readonly path?: string;
  /** Header overrides. Undefined removes a header, and a list sends it several times. */
  readonly headers?: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: string | Uint8Array;
  /** The signed content, if it differs from the body. */
  readonly signed?: string | Uint8Array;
  readonly secret?: string;
  /** The signed timestamp, in seconds from now. */
  readonly atSeconds?: number;
}

export interface GatewayResponse {
  readonly status: number;
  readonly body: string;
}

export class SlackGateway {
  readonly fakeSlack = new FakeSlack();
  readonly world = new FakeWorld();
  readonly timeouts = new ManualTimeouts();
  #dynamo: LocalDynamo | undefined;
  #client: DynamoDBClient | undefined;
  #api: ApprovalsApi | undefined;
  #deps: Deps | undefined;
  /** Every key that has been written. */
  readonly #written = new Set<string>();
  #writes = 0;
  /** The time stands still after each request is sent, so that its signature does not age. */
  #nowMs = systemClock.epochMs();
  approvals = undefined as unknown as Approvals;
  /** Simulates that the messages' locations have not been recorded yet. */
  forgetThreads = false;

  /** The dependencies of every function. */
  deps(): Deps {
    if (this.#deps === undefined) throw new Error('not started');
    return this.#deps;
  }

  async start(records: readonly ApprovalRecord[]): Promise<void> {
    const clock: Clock = {
      ...systemClock,
      epochMs: () => this.#nowMs,
      timeout: this.timeouts.timeout,
      // A pause takes no time, but ends each timeout that it would have outlasted.
      sleep: async (length, signal) => {
        this.timeouts.expire({ shorterThanMs: length });
        signal?.throwIfAborted();
      },
    };
    await this.fakeSlack.start();
    this.#dynamo = await startDynamo('baton');
    const credentials = { accessKeyId: 'AKLOCAL', secretAccessKey: 'local' };
    this.#client = new DynamoDBClient({
      endpoint: this.#dynamo.endpoint,
      region: 'us-east-1',
      credentials,
    });
    this.#client.middlewareStack.add(
      (next, { commandName = '' }) =>
        async (args) => {
          const { Item: item, Key: key } = args.input as {
            Item?: { pk: { S: string } };
            Key?: { pk: { S: string } };
          };
          if (commandName !== 'GetItemCommand') {
            this.#written.add((item ?? key)?.pk.S ?? '');
            this.#writes += 1;
          }
          return next(args);
        },
      { step: 'initialize' },
    );
    const table = { client: this.#client, table: 'baton' };
    this.approvals = new Approvals(table);
    for (const record of records) await putPendingApproval(this.approvals, record);
    const settings = JSON.stringify({ signingSecrets: [signingSecret], botToken, team, channel });
    const parameter = { send: async () => ({ Parameter: { Value: settings } }) };
    const slackSettings = new SlackParameter({
      client: parameter as never,
      name: '/baton/slack',
      clock,
    });
    const real = new Slack({
      settings: slackSettings,
      clock,
      api: `${this.fakeSlack.url}/api`,
    });
    const threads = new SlackThreads({ table, randomHex });
    const noted = threads.read.bind(threads);
    this.#deps = {
      ...this.world.deps(),
      clock,
      approvals: this.approvals,
      slackSettings,
      slackThreads: Object.assign(threads, {
        read: async (execution: string) =>
          this.forgetThreads ? { messages: [], said: [] } : noted(execution),
      }),
      slack: {
        post: real.post.bind(real),
        update: real.update.bind(real),
        open: real.open.bind(real),
        // A click's response URL must be on Slack's own host, so redirect the reply to the fake.
        checkToken: (signal) => real.checkToken(signal),
        reply: (_, text, signal) => real.reply(`${this.fakeSlack.url}/actions`, text, signal),
      },
    };
    const handler = createHttpHandler(
      { name: 'Slack', ...contract },
      parseEvent,
      slack,
      toFactories(this.#deps),
      getReply,
    );
    this.#api = await startApprovalsApi({
      region: 'us-east-1',
      clock,
      holder: () => undefined,
      invoke: () => Promise.reject(new Error('the other route')),
      invokeSlack: async (event) => ({
        ok: true,
        payload: await handler(
          event,
          { getRemainingTimeInMillis: () => 10_000 },
          undefined as never,
        ),
      }),
      throttle: { perSecond: 1_000, burst: 1_000 },
    });
  }

  async close(): Promise<void> {
    await this.#api?.close();
    await this.#dynamo?.close();
    await this.fakeSlack.close();
  }

  /** Every item byte for byte, the number of writes, and the decisions sent to the execution. */
  async state(): Promise<string> {
    const items: unknown[] = [];
    for (const pk of [...this.#written].sort()) {
      const { Item: item } =
        (await this.#client?.send(
          new GetItemCommand({ TableName: 'baton', Key: { pk: { S: pk } }, ConsistentRead: true }),
        )) ?? {};
      items.push(item);
    }
    return JSON.stringify([items, this.#writes, this.world.sentDecisions, this.world.notices]);
  }

  /**
   * Sends the request over the network as it is, without the corrections that an HTTP client would
   * make.
   */
  async send(request: RawRequest): Promise<GatewayResponse> {
    this.#nowMs = systemClock.epochMs();
    const timestamp = String(Math.floor(this.#nowMs / 1_000) + (request.atSeconds ?? 0));
    const bodiless = request.method === 'HEAD' || request.method === 'GET';
    const headers = Object.entries({
      ...(bodiless ? {} : { 'content-length': String(Buffer.byteLength(request.body)) }),
      'content-type': 'application/x-www-form-urlencoded',
      'x-slack-request-timestamp': timestamp,
      'x-slack-signature': signRequest(
        request.secret ?? signingSecret,
        timestamp,
        request.signed ?? request.body,
      ),
      ...request.headers,
    }).flatMap(([name, sent]) =>
      sent === undefined ? [] : [[name, typeof sent === 'string' ? sent : [...sent]] as const],
    );
    return new Promise((resolve, reject) => {
      const url = new URL(request.path ?? '/slack', this.#api?.url);
      const sent = httpRequest(
        url,
        { method: request.method ?? 'POST', headers: Object.fromEntries(headers) },
        (response) => {
          const chunks: Buffer[] = [];
          response.on('data', (chunk: Buffer) => chunks.push(chunk));
          response.on('end', () => {
            resolve({
              status: response.statusCode ?? 0,
              body: Buffer.concat(chunks).toString('utf8'),
            });
          });
        },
      );
      sent.on('error', reject);
      sent.end(bodiless ? undefined : request.body);
    });
  }
}
