import { createHmac, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { z } from 'zod';
import { readRequestBytes, closeServer, listen } from '../../../local/loopback.ts';
import type { Destination, Hosts, RelaySettings } from '../../../adapters/alerts/index.ts';
import { discordMessage, RateLimits, slackMessage } from './chat-services.ts';

/**
 * Fakes of PagerDuty, Opsgenie, Telegram, Discord, Slack, a webhook receiver and a heartbeat service.
 * They validate requests, and return the documented responses and errors. They were written from the
 * services' documentation, not from adapters/alerts.
 */

export const routingKey = 'R0UT1NGKEY00000000000000000SECRE';
export const apiKey = 'b6f1a8c2-0000-4000-8000-opsgenieSECRET';
export const botToken = '123456789:AAtelegramSECRETtelegramSECRETtele';
export const chat = '-1001234567890';
export const hookSecret = `whsec_${Buffer.from('hook-secret-of-thirty-two-bytes!').toString('base64')}`;
export const oldHookSecret = `whsec_${Buffer.from('the-one-before-it-thirty-two-byt').toString('base64')}`;
/** These must not appear in any log, message or error. */
export const everySecret = [
  routingKey,
  apiKey,
  botToken,
  hookSecret,
  oldHookSecret,
  'hookpathSECRET',
  'discordSECRET',
  'slackSECRET',
  'pingSECRET',
];

const characters = (maxLength: number) => z.string().min(1).max(maxLength);

const dedupKey = characters(255);
const event = z.discriminatedUnion('event_action', [
  z.strictObject({
    event_action: z.literal('trigger'),
    routing_key: z.string().length(32),
    dedup_key: dedupKey,
    payload: z.strictObject({
      summary: characters(1_024),
      source: characters(1_000),
      severity: z.enum(['critical', 'error', 'warning', 'info']),
      timestamp: z.iso.datetime({ offset: true }),
      component: z.string().optional(),
      group: z.string().optional(),
      class: z.string().optional(),
      custom_details: z.record(z.string(), z.string()).optional(),
    }),
    links: z.array(z.strictObject({ href: z.url(), text: z.string().optional() })).optional(),
    client: z.string().optional(),
  }),
  z.strictObject({
    event_action: z.literal('resolve'),
    routing_key: z.string().length(32),
    dedup_key: dedupKey,
  }),
]);

const change = z.strictObject({
  routing_key: z.string().length(32),
  payload: z.strictObject({
    summary: characters(1_024),
    source: z.string().optional(),
    timestamp: z.iso.datetime({ offset: true }).optional(),
    custom_details: z.record(z.string(), z.string()).optional(),
  }),
  links: z.array(z.strictObject({ href: z.url(), text: z.string().optional() })).optional(),
});

const created = z.strictObject({
  message: characters(130),
  alias: characters(512),
  description: characters(15_000),
  tags: z.array(characters(50)).max(20),
  details: z.record(z.string(), z.string()).refine((all) => JSON.stringify(all).length <= 8_000),
  entity: characters(512),
  source: characters(100),
  priority: z.enum(['P1', 'P2', 'P3', 'P4', 'P5']),
});
const closed = z.strictObject({ source: characters(100), note: characters(25_000) });

/** Accepts only what Telegram's parser does: its own tags, and no unescaped markup characters. */
const html = z
  .string()
  .regex(/^(?:[^&<>]|&(?:amp|lt|gt|quot);|<\/?(?:b|code|pre)>|<a href="[^"<>]+">|<\/a>)+$/u)
  .refine(
    (text) => text.replaceAll(/<[^>]+>/g, '').replaceAll(/&\w+;/g, '&').length <= 4_096,
    'message is too long',
  );
const message = z.strictObject({
  chat_id: z.string(),
  message_thread_id: z.number().int().optional(),
  text: html,
  parse_mode: z.literal('HTML'),
  link_preview_options: z.strictObject({ is_disabled: z.literal(true) }),
  disable_notification: z.boolean(),
});

/** The request schema of each kind of destination. */
export const requestSchemas = {
  pagerduty: z.union([event, change]),
  opsgenie: z.union([created, closed]),
  telegram: message,
  discord: discordMessage,
  slack: slackMessage,
} as const;

export interface Scripted {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}
/**
 * `silent` never responds, `reset` closes the connection, `drip` sends an occasional byte forever,
 * and `flood` sends without end.
 */
export type Script = Scripted | 'silent' | 'reset' | 'drip' | 'flood';

interface Received {
  readonly path: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
}

const jsonResponse = (status: number, value: unknown): Scripted => ({
  status,
  body: JSON.stringify(value),
});
const listIssues = (error: z.ZodError): string[] =>
  error.issues.map(({ path, message: why }) => `${path.join('.')}: ${why}`);

/**
 * Verifies as a receiver would: one of the signatures must equal the signature that it computes.
 */
const isSigned = ({ headers, body }: Received, secret: string): boolean => {
  const mac = createHmac('sha256', Buffer.from(secret.replace('whsec_', ''), 'base64'));
  const expected = mac
    .update(`${String(headers['webhook-id'])}.${String(headers['webhook-timestamp'])}.${body}`)
    .digest();
  return String(headers['webhook-signature'])
    .split(' ')
    .some((item) => {
      const [version, text = ''] = item.split(',');
      const given = Buffer.from(text, 'base64');
      return (
        version === 'v1' && given.length === expected.length && timingSafeEqual(given, expected)
      );
    });
};

export class Receivers {
  /** Open alerts by key, with how often each was triggered. A repeat changes only that count. */
  readonly pagerduty = new Map<string, { count: number; event: z.output<typeof event> }>();
  readonly opsgenie = new Map<string, { count: number; alert: z.output<typeof created> }>();
  /** The titles of the alerts that each pager has opened, and so notified someone of. */
  readonly paged = { pagerduty: [] as string[], opsgenie: [] as string[] };
  readonly changes: z.output<typeof change>[] = [];
  readonly telegram: z.output<typeof message>[] = [];
  readonly discord: z.output<typeof discordMessage>[] = [];
  readonly slack: z.output<typeof slackMessage>[] = [];
  readonly limits = new RateLimits();
  /** Set it to turn the Telegram group into a supergroup with this id. */
  supergroup: number | undefined;
  /** The topics of the Telegram group. */
  readonly topics = [7];
  pings = 0;
  /** Webhook bodies, by id. */
  readonly hooks = new Map<string, string>();
  readonly received: Received[] = [];
  /** Called once for each response that is `silent` or a `drip`. */
  onStall = (): void => undefined;
  /** Scripted responses to a service's next requests, by the first segment of its path. */
  readonly scripts: Record<string, Script[]> = {};
  readonly #server = createServer((request, response) => {
    this.#serve(request, response).catch(() => response.destroy());
  });
  url = '';

  async start(): Promise<void> {
    this.url = await listen(this.#server);
  }

  close(): Promise<void> {
    return closeServer(this.#server);
  }

  hosts(): Hosts {
    const at = (path: string): string => `${this.url}/${path}`;
    return {
      pagerduty: { us: at('pagerduty'), eu: at('pagerduty-eu') },
      opsgenie: { us: at('opsgenie'), eu: at('opsgenie-eu'), jsm: at('jsm') },
      telegram: at('telegram'),
    };
  }

  /** The chats that take a webhook URL. */
  chats(): Destination[] {
    return [
      { name: 'guild', kind: 'discord', url: `${this.url}/discord/api/webhooks/1/discordSECRET` },
      { name: 'team', kind: 'slack', url: `${this.url}/slack/services/T1/B1/slackSECRET` },
    ];
  }

  heartbeat(): { url: string } {
    return { url: `${this.url}/ping/pingSECRET` };
  }

  /** One destination of each other kind, as the SSM parameter would list them. */
  settings(): RelaySettings {
    return {
      destinations: [
        { name: 'on-call', kind: 'pagerduty', routingKey, region: 'us' },
        { name: 'ops', kind: 'opsgenie', apiKey, region: 'eu' },
        { name: 'chat', kind: 'telegram', token: botToken, chat },
        {
          name: 'hook',
          kind: 'webhook',
          url: `${this.url}/hook/hookpathSECRET`,
          secrets: [hookSecret, oldHookSecret],
        },
      ],
    };
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = request.url ?? '';
    const body = (
      await readRequestBytes(request, 524_288, () => new Error('larger than PagerDuty takes'))
    ).toString('utf8');
    const item = { path, headers: request.headers, body };
    this.received.push(item);
    const scripted = this.scripts[path.split('/')[1] ?? '']?.shift();
    if (scripted === 'silent') return this.onStall();
    if (scripted === 'reset') {
      request.socket.resetAndDestroy();
      return;
    }
    if (scripted === 'drip' || scripted === 'flood') {
      response.writeHead(200, { 'content-type': 'application/json' });
      const part = scripted === 'drip' ? ' ' : ' '.repeat(65_536);
      for (let parts = 1; !response.destroyed; parts += 1) {
        response.write(part);
        await new Promise((next) => {
          setTimeout(next, scripted === 'drip' ? 20 : 1);
        });
        if (scripted === 'drip' && parts === 3) this.onStall();
      }
      return;
    }
    const isJson =
      request.method === 'POST' && request.headers['content-type'] === 'application/json';
    const isPing = request.method === 'GET' && path === '/ping/pingSECRET';
    if (isPing && !scripted) this.pings += 1;
    const isLookUp = request.method === 'GET' && path.startsWith('/discord/');
    const reply =
      scripted ?? (isJson || isLookUp ? this.#respond(item) : { status: isPing ? 200 : 415 });
    response
      .writeHead(reply.status, { 'content-type': 'application/json', ...reply.headers })
      .end(reply.body ?? '');
  }

  #respond(received: Received): Scripted {
    const [, service = '', ...rest] = received.path.split('/');
    if (service.startsWith('pagerduty') && rest.join('/') === 'v2/enqueue')
      return this.#event(received);
    if (service.startsWith('pagerduty') && rest.join('/') === 'v2/change/enqueue')
      return this.#change(received);
    if (
      (service.startsWith('opsgenie') || service === 'jsm') &&
      rest.slice(0, 2).join('/') === 'v2/alerts'
    ) {
      return this.#alert(received, rest.slice(2));
    }
    if (service === 'telegram') return this.#message(received, rest.join('/'));
    if (service === 'discord') return this.#discord(received);
    if (service === 'slack') return this.#slack(received);
    if (service === 'hook') return this.#hook(received);
    return { status: 404 };
  }

  #change({ body }: Received): Scripted {
    const { data } = change.safeParse(JSON.parse(body));
    if (data?.routing_key !== routingKey) return jsonResponse(400, { status: 'invalid event' });
    this.changes.push(data);
    return jsonResponse(202, { status: 'success', message: 'Change event processed' });
  }

  #event({ body }: Received): Scripted {
    const found = event.safeParse(JSON.parse(body));
    if (!found.success) {
      return jsonResponse(400, {
        status: 'invalid event',
        message: 'Event object is invalid',
        errors: listIssues(found.error),
      });
    }
    const { data } = found;
    if (data.routing_key !== routingKey) {
      return jsonResponse(400, {
        status: 'invalid event',
        message: 'Invalid routing key',
        errors: [],
      });
    }
    const known = this.pagerduty.get(data.dedup_key);
    if (data.event_action === 'resolve') this.pagerduty.delete(data.dedup_key);
    else if (known) known.count += 1;
    else {
      this.pagerduty.set(data.dedup_key, { count: 1, event: data });
      this.paged.pagerduty.push(data.payload.summary);
    }
    return jsonResponse(202, {
      status: 'success',
      message: 'Event processed',
      dedup_key: data.dedup_key,
    });
  }

  #alert({ headers, body }: Received, rest: readonly string[]): Scripted {
    if (headers.authorization !== `GenieKey ${apiKey}`) {
      return jsonResponse(401, { message: 'Could not authenticate', took: 0.001, requestId: 'r' });
    }
    const accepted = jsonResponse(202, {
      result: 'Request will be processed',
      took: 0.3,
      requestId: 'r',
    });
    const refused = (errors: unknown): Scripted =>
      jsonResponse(422, {
        message: 'Request body is not processable. Please check the errors.',
        errors,
        took: 0.001,
      });
    if (rest.length === 0) {
      const found = created.safeParse(JSON.parse(body));
      if (!found.success) return refused(listIssues(found.error));
      const known = this.opsgenie.get(found.data.alias);
      if (known) known.count += 1;
      else {
        this.opsgenie.set(found.data.alias, { count: 1, alert: found.data });
        this.paged.opsgenie.push(found.data.message);
      }
      return accepted;
    }
    const [alias = '', action] = rest;
    if (action !== 'close?identifierType=alias') return { status: 404 };
    const found = closed.safeParse(JSON.parse(body));
    if (!found.success) return refused(listIssues(found.error));
    this.opsgenie.delete(decodeURIComponent(alias));
    return accepted;
  }

  #message({ body }: Received, path: string): Scripted {
    const refused = (status: number, description: string, parameters?: object): Scripted =>
      jsonResponse(status, { ok: false, error_code: status, description, parameters });
    const [, token = '', method = ''] = /^bot([^/]+)\/(\w+)$/.exec(path) ?? [];
    if (token !== botToken) return refused(401, 'Unauthorized');
    if (method === 'getChat') {
      return (JSON.parse(body) as { chat_id?: string }).chat_id === chat
        ? jsonResponse(200, { ok: true, result: { id: Number(chat), type: 'group' } })
        : refused(400, 'Bad Request: chat not found');
    }
    if (method !== 'sendMessage') return refused(404, 'Not Found: method not found');
    const found = message.safeParse(JSON.parse(body));
    if (!found.success) return refused(400, `Bad Request: ${listIssues(found.error).join(', ')}`);
    const { chat_id: id, message_thread_id: topic } = found.data;
    if (id === chat && this.supergroup !== undefined) {
      const description = 'Bad Request: group chat was upgraded to a supergroup chat';
      return refused(400, description, { migrate_to_chat_id: this.supergroup });
    }
    if (id !== String(this.supergroup ?? chat)) return refused(400, 'Bad Request: chat not found');
    if (topic !== undefined && !this.topics.includes(topic)) {
      return refused(400, 'Bad Request: message thread not found');
    }
    const seconds = Math.ceil(this.limits.admit('telegram') ?? 0);
    if (seconds > 0) {
      return refused(429, `Too Many Requests: retry after ${seconds}`, { retry_after: seconds });
    }
    this.telegram.push(found.data);
    return jsonResponse(200, {
      ok: true,
      result: {
        message_id: this.telegram.length,
        chat: { id: Number(chat) },
        date: 1_764_000_000,
        text: found.data.text,
      },
    });
  }

  #discord({ path, headers, body }: Received): Scripted {
    const { pathname, searchParams } = new URL(path, this.url);
    if (!/^DiscordBot \(.+, .+\)/.test(headers['user-agent'] ?? '')) {
      return jsonResponse(403, { message: 'internal network error', code: 40_333 });
    }
    const version = Number(/\/api\/v(\d+)\//.exec(pathname)?.[1] ?? 6);
    if (pathname.replace(`/v${version}/`, '/') !== '/discord/api/webhooks/1/discordSECRET') {
      return jsonResponse(401, { message: 'Invalid Webhook Token', code: 50_027 });
    }
    if (body === '') return jsonResponse(200, { id: '1', type: 1 });
    const found = discordMessage.safeParse(JSON.parse(body));
    if (!found.success) return jsonResponse(400, { message: 'Invalid Form Body', code: 50_035 });
    const seconds = this.limits.admit('discord');
    if (seconds !== undefined) {
      const message = 'You are being rate limited.';
      const delay = version < 8 ? Math.ceil(seconds * 1_000) : seconds;
      return {
        ...jsonResponse(429, { message, retry_after: delay, global: false }),
        headers: { 'retry-after': String(Math.ceil(delay)) },
      };
    }
    this.discord.push(found.data);
    return searchParams.get('wait') === 'true' ? jsonResponse(200, { id: '1' }) : { status: 204 };
  }

  #slack({ path, body }: Received): Scripted {
    if (path !== '/slack/services/T1/B1/slackSECRET') return { status: 403, body: 'invalid_token' };
    if (body === '{}') return { status: 400, body: 'no_text' };
    const found = slackMessage.safeParse(JSON.parse(body));
    if (!found.success) return { status: 400, body: 'invalid_blocks' };
    const seconds = this.limits.admit('slack');
    if (seconds !== undefined) {
      const headers = { 'retry-after': String(Math.ceil(seconds)) };
      return { status: 429, headers, body: 'rate_limited' };
    }
    this.slack.push(found.data);
    return { status: 200, body: 'ok' };
  }

  #hook(received: Received): Scripted {
    const id = String(received.headers['webhook-id']);
    if (
      !/^[\w-]{1,100}$/.test(id) ||
      !/^\d{10}$/.test(String(received.headers['webhook-timestamp'])) ||
      !isSigned(received, hookSecret)
    ) {
      return { status: 401 };
    }
    this.hooks.set(id, received.body);
    return { status: 204 };
  }
}
