import { z } from 'zod';
import { epochMs, monotonicMs } from '../../../core/safety/time.ts';
import type { ViewSent as View } from '../../../local/slack/blocks.ts';
import { people, team } from '../../../local/slack/people.ts';
import { startSlack, type SlackServer } from '../../../local/slack/server.ts';
import { signRequest } from '../../../local/slack/signature.ts';
import type { Workspace } from '../../../local/slack/workspace.ts';
import { systemClock } from '../../../adapters/os/clock.ts';

/**
 * Slack for Baton's tests: the local cloud's workspace, and signed click payloads as Slack sends
 * them.
 */

export { blocks, view } from '../../../local/slack/blocks.ts';
export { signRequest, team };
export type { View };
export const signingSecret = '8f742231b10e8888abcd99yyyzzz85a5';
export const botToken = 'xoxb-1234567890-abcdefghij';
export const channel = 'C0BATON';
export const slackSettings = { signingSecrets: [signingSecret], botToken, team, channel };

interface Scripted {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/**
 * How far the clock advances per read: enough to avoid rate limits, but not enough to expire a
 * trigger.
 */
const clockStepMs = 1_250;

/**
 * The local cloud's workspace at a fixed time, with injectable faults. Any trigger id or response
 * URL is treated as just issued to alex, and a trigger works once. A dialog is closed as soon as it
 * has been recorded.
 */
export class FakeSlack {
  #server: SlackServer | undefined;
  readonly #seen = new Set<string>();
  #repliesSeen = 0;
  readonly calls: string[] = [];
  /** Dialogs that were opened. */
  readonly views: View[] = [];
  /** Ephemeral replies. */
  readonly replies: string[] = [];
  /** Scripted responses to the next requests. */
  script: Scripted[] = [];
  /** If true, it never responds. */
  silent = false;

  get #workspace(): Workspace {
    if (!this.#server) throw new Error('the fake has not started');
    return this.#server.workspace;
  }

  get url(): string {
    return this.#server?.url ?? '';
  }

  /** The current blocks of each message, by ts. */
  get messages(): Map<string, unknown> {
    return new Map([...this.#workspace.messages.values()].map(({ ts, sent }) => [ts, sent]));
  }

  /** The parent of each threaded message. */
  get threads(): Map<string, string> {
    return new Map(
      [...this.#workspace.messages.values()].flatMap(({ ts, threadTs }) =>
        threadTs === undefined ? [] : [[ts, threadTs]],
      ),
    );
  }

  async start(): Promise<void> {
    let nowMs = 0;
    this.#server = await startSlack({
      clock: {
        ...systemClock,
        epochMs: () => epochMs(1_700_000_000_000),
        monotonicMs: () => monotonicMs((nowMs += clockStepMs)),
      },
      team,
      channel,
      channelName: 'failovers',
      people,
      botToken,
      signingSecret,
      requestUrl: () => '',
      instead: ({ method, path, body }) => {
        this.calls.push(`${method} ${path}`);
        if (this.silent) return new Promise(() => undefined);
        const scripted = this.script.shift();
        if (scripted) return { body: '', ...scripted };
        if (path === '/actions') this.#workspace.hook('U0ALEX', undefined, path);
        if (path === '/api/views.open') this.#issueTrigger(body);
        return undefined;
      },
    });
    this.#workspace.onChange(() => {
      this.#collect();
    });
  }

  #issueTrigger(body: string): void {
    const { trigger_id: trigger } = z
      .looseObject({ trigger_id: z.string().regex(/^\d+\.\d+\.\w+$/) })
      .parse(JSON.parse(body));
    if (this.#seen.has(trigger)) return;
    this.#seen.add(trigger);
    this.#workspace.trigger('U0ALEX', trigger);
  }

  #collect(): void {
    const { whispers } = this.#workspace;
    this.replies.push(...whispers.slice(this.#repliesSeen).map(({ text }) => text));
    this.#repliesSeen = whispers.length;
    const view = this.#workspace.getTopView('U0ALEX');
    if (!view) return;
    this.views.push(view.sent);
    this.#workspace.close(view, true);
  }

  async close(): Promise<void> {
    await this.#server?.close();
  }
}

/** The payload of a button click, with overrides. */
export const makeClickPayload = (
  options: Readonly<Record<string, unknown>> = {},
): Record<string, unknown> => ({
  type: 'block_actions',
  user: { id: 'U0ALEX', username: 'alex', name: 'alex', team_id: team },
  api_app_id: 'A0BATON',
  token: 'deprecated-verification-token',
  container: {
    type: 'message',
    message_ts: '1700000000.000100',
    channel_id: channel,
    is_ephemeral: false,
  },
  trigger_id: '1.2.3',
  team: { id: team, domain: 'baton' },
  enterprise: null,
  is_enterprise_install: false,
  channel: { id: channel, name: 'failovers' },
  message: { type: 'message', ts: '1700000000.000100', text: 'Approve or deny: hub-1' },
  state: { values: {} },
  response_url: 'https://hooks.slack.com/actions/T0BATON/1/abc',
  actions: [
    {
      type: 'button',
      action_id: 'baton_approve',
      block_id: 'x',
      text: { type: 'plain_text', text: 'Approve', emoji: true },
      value: `${'a'.repeat(32)}.${'f'.repeat(64)}`,
      style: 'primary',
      action_ts: '1700000001.000200',
    },
  ],
  ...options,
});

const typed = (value: string | null) => ({ type: 'plain_text_input', value });

/** The payload of a dialog submission, with overrides. `view` overrides fields of the dialog. */
export const makeSubmission = (options: {
  /** Without it, the dialog is one of a release before 0.5.0. */
  readonly fact?: string;
  readonly statement?: string | null;
  readonly node?: string | null;
  readonly view?: Readonly<Record<string, unknown>>;
  readonly more?: Readonly<Record<string, unknown>>;
}): Record<string, unknown> => ({
  type: 'view_submission',
  team: { id: team, domain: 'baton' },
  user: { id: 'U0ALEX', username: 'alex', name: 'alex', team_id: team },
  api_app_id: 'A0BATON',
  token: 'deprecated-verification-token',
  trigger_id: '4.5.6',
  view: {
    id: 'V0BATON',
    team_id: team,
    type: 'modal',
    callback_id: 'baton_attest',
    private_metadata: `${'a'.repeat(32)}.${'f'.repeat(64)} ${channel} 1700000000.000100`,
    title: { type: 'plain_text', text: 'Attest', emoji: true },
    state: {
      values: {
        ...(options.fact !== undefined && {
          fact: { fact: { type: 'radio_buttons', selected_option: { value: options.fact } } },
        }),
        statement: {
          statement: typed(
            options.statement === undefined ? 'I pulled the plug of rack 7.' : options.statement,
          ),
        },
        validator: { validator: typed(options.node === undefined ? 'amber' : options.node) },
      },
    },
    hash: '1700000001.abc',
    root_view_id: 'V0BATON',
    app_id: 'A0BATON',
    bot_id: 'B0BATON',
    ...options.view,
  },
  response_urls: [],
  is_enterprise_install: false,
  enterprise: null,
  ...options.more,
});

export const toFormBody = (payload: unknown): string =>
  new URLSearchParams({ payload: JSON.stringify(payload) }).toString();

/** The request as API Gateway passes it to the function. */
export const makeSlackEvent = (
  body: string | Uint8Array,
  nowMs: number,
  options: {
    secret?: string;
    timestamp?: string;
    headers?: Readonly<Record<string, unknown>>;
    event?: Readonly<Record<string, unknown>>;
  } = {},
): Record<string, unknown> => {
  const timestamp = options.timestamp ?? String(Math.floor(nowMs / 1_000));
  return {
    version: '2.0',
    routeKey: 'POST /slack',
    headers: {
      'content-type': 'application/x-www-form-urlencoded',
      'x-slack-request-timestamp': timestamp,
      'x-slack-signature': signRequest(options.secret ?? signingSecret, timestamp, body),
      ...options.headers,
    },
    requestContext: { accountId: '123456789012', http: { method: 'POST', path: '/slack' } },
    body: Buffer.from(body).toString('base64'),
    isBase64Encoded: true,
    ...options.event,
  };
};
