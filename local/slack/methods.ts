import { z } from 'zod';
import { elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { blocks, formatErrors, view, type Block } from './blocks.ts';
import { app, type Message, type View, type Workspace } from './workspace.ts';

/**
 * A fake of Slack's Web API, from docs.slack.dev/reference/methods: the methods that Baton calls,
 * with their errors.
 */

export interface MethodReply {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string;
}

const jsonReply = (value: Readonly<Record<string, unknown>>): MethodReply => ({
  status: 200,
  body: JSON.stringify(value),
});
const refusal = (error: string, details: readonly string[] = []): MethodReply =>
  jsonReply({
    ok: false,
    error,
    ...(error === 'invalid_blocks' ? { errors: details } : {}),
    ...(details.length > 0
      ? { response_metadata: { messages: details.map((detail) => `[ERROR] ${detail}`) } }
      : {}),
  });

const maxTextLength = 40_000;
const maxEditLength = 4_000;
const maxViewBytes = 250_000;

const posted = z.looseObject({
  channel: z.string(),
  text: z.string().optional(),
  blocks: z.unknown().optional(),
  thread_ts: z.string().optional(),
  reply_broadcast: z.boolean().optional(),
  unfurl_links: z.boolean().optional(),
  unfurl_media: z.boolean().optional(),
});
const edited = z.looseObject({
  channel: z.string(),
  ts: z.string(),
  text: z.string().optional(),
  blocks: z.unknown().optional(),
  reply_broadcast: z.boolean().optional(),
});
const opened = z.looseObject({ trigger_id: z.string(), view: z.unknown() });
const updated = z.looseObject({
  view_id: z.string().optional(),
  external_id: z.string().optional(),
  hash: z.string().optional(),
  view: z.unknown(),
});
const nothing = z.looseObject({});

type Refused = { readonly refused: MethodReply };
const refused = (error: string, details?: readonly string[]): Refused => ({
  refused: refusal(error, details),
});

const toWireMessage = (message: Message): Record<string, unknown> => ({
  type: 'message',
  user: app.botUser,
  bot_id: app.bot,
  app_id: app.id,
  ts: message.ts,
  text: message.text,
  ...(message.threadTs === undefined ? {} : { thread_ts: message.threadTs }),
  ...(message.blocks === undefined ? {} : { blocks: message.blocks }),
  ...(message.edited ? { edited: { user: app.botUser, ts: message.ts } } : {}),
});

/** A view in the format that Slack sends to the app. */
export const toWireView = (
  modal: View,
  team: string,
  values: Readonly<Record<string, unknown>> = {},
): Record<string, unknown> => ({
  id: modal.id,
  team_id: team,
  type: 'modal',
  blocks: modal.blocks,
  private_metadata: modal.sent.private_metadata ?? '',
  callback_id: modal.sent.callback_id ?? '',
  state: { values },
  hash: modal.hash,
  title: modal.sent.title,
  clear_on_close: modal.sent.clear_on_close ?? false,
  notify_on_close: modal.sent.notify_on_close ?? false,
  close: modal.sent.close ?? null,
  submit: modal.sent.submit ?? null,
  previous_view_id: modal.previousId,
  root_view_id: modal.rootId,
  app_id: app.id,
  external_id: modal.sent.external_id ?? '',
  app_installed_team_id: team,
  bot_id: app.bot,
});

const parseBlocks = (
  args: unknown,
): { readonly blocks: readonly Block[] | undefined } | Refused => {
  if (args === undefined) return { blocks: undefined };
  if (!Array.isArray(args)) return refused('invalid_blocks_format');
  const parsed = blocks.safeParse(args, { reportInput: true });
  return parsed.success
    ? { blocks: parsed.data }
    : refused('invalid_blocks', formatErrors(parsed.error, '/blocks'));
};

const parseView = (args: unknown): { readonly sent: z.infer<typeof view> } | Refused => {
  if (JSON.stringify(args ?? null).length > maxViewBytes) return refused('view_too_large');
  const parsed = view.safeParse(args, { reportInput: true });
  return parsed.success
    ? { sent: parsed.data }
    : refused('invalid_arguments', formatErrors(parsed.error, '/view'));
};

type Method = (workspace: Workspace, args: Record<string, unknown>) => MethodReply;

/** Validates the argument types, and leaves the rest to `handler`. */
const method =
  <S extends z.ZodType>(
    schema: S,
    handler: (workspace: Workspace, args: z.output<S>) => MethodReply,
  ): Method =>
  (workspace, args) => {
    const parsed = schema.safeParse(args, { reportInput: true });
    return parsed.success
      ? handler(workspace, parsed.data)
      : refusal('invalid_arguments', formatErrors(parsed.error, ''));
  };

const post = method(posted, (workspace, args) => {
  if (args.channel !== workspace.options.channel) return refusal('channel_not_found');
  const read = parseBlocks(args.blocks);
  if ('refused' in read) return read.refused;
  if ((args.text ?? '') === '' && read.blocks === undefined) return refusal('no_text');
  if ((args.text ?? '').length > maxTextLength) return refusal('msg_too_long');
  const parent = args.thread_ts === undefined ? undefined : workspace.messages.get(args.thread_ts);
  // A reply to a reply joins the same thread.
  if (args.thread_ts !== undefined && parent === undefined) {
    return refusal('cannot_reply_to_message');
  }
  const message = workspace.post({
    text: args.text ?? '',
    blocks: read.blocks,
    threadTs: parent && (parent.threadTs ?? parent.ts),
    broadcast: parent !== undefined && args.reply_broadcast === true,
  });
  return jsonReply({
    ok: true,
    channel: args.channel,
    ts: message.ts,
    message: toWireMessage(message),
  });
});

const edit = method(edited, (workspace, args) => {
  if (args.channel !== workspace.options.channel) return refusal('channel_not_found');
  const message = workspace.messages.get(args.ts);
  // An ephemeral message cannot be edited.
  if (workspace.whispers.some(({ ts }) => ts === args.ts)) return refusal('cant_update_message');
  if (message === undefined) return refusal('message_not_found');
  const read = parseBlocks(args.blocks);
  if ('refused' in read) return read.refused;
  if (args.text === undefined && read.blocks === undefined) return refusal('no_text');
  if ((args.text ?? '').length > maxEditLength) return refusal('msg_too_long');
  const now = workspace.edit(message, {
    ...(args.text === undefined ? {} : { text: args.text }),
    ...(read.blocks === undefined ? {} : { blocks: read.blocks }),
  });
  return jsonReply({
    ok: true,
    channel: args.channel,
    ts: now.ts,
    text: now.text,
    message: toWireMessage(now),
  });
});

const open = method(opened, (workspace, args) => {
  const read = parseView(args.view);
  if ('refused' in read) return read.refused;
  const { external_id: external } = read.sent;
  if (external !== undefined && workspace.named(external)) return refusal('duplicate_external_id');
  const trigger = workspace.exchange(args.trigger_id);
  if ('error' in trigger) {
    return trigger.error === 'invalid'
      ? refusal('invalid_arguments', ['invalid `trigger_id`'])
      : refusal(trigger.error);
  }
  const created = workspace.open(trigger.user, read.sent);
  return created
    ? jsonReply({ ok: true, view: toWireView(created, workspace.options.team) })
    : refusal('push_limit_reached');
});

const update = method(updated, (workspace, args) => {
  const read = parseView(args.view);
  if ('refused' in read) return read.refused;
  const old =
    args.view_id === undefined
      ? workspace.named(args.external_id ?? '')
      : workspace.view(args.view_id);
  if (!old) return refusal('not_found');
  if (args.hash !== undefined && args.hash !== old.hash) return refusal('hash_conflict');
  return jsonReply({
    ok: true,
    view: toWireView(workspace.replace(old, read.sent), workspace.options.team),
  });
});

const test = method(nothing, ({ options: { team } }) =>
  jsonReply({
    ok: true,
    url: 'https://baton.slack.com/',
    team: 'Baton',
    user: 'baton',
    team_id: team,
    user_id: app.botUser,
    bot_id: app.bot,
  }),
);

/**
 * Calls per minute, from docs.slack.dev/apis/web-api/rate-limits. A channel takes about one message
 * per second.
 */
const methods: Readonly<
  Record<string, { readonly run: Method; readonly perMinute: number; readonly burst: number }>
> = {
  'chat.postMessage': { run: post, perMinute: 60, burst: 10 },
  'chat.update': { run: edit, perMinute: 50, burst: 50 },
  'views.open': { run: open, perMinute: 100, burst: 100 },
  'views.update': { run: update, perMinute: 100, burst: 100 },
  'auth.test': { run: test, perMinute: 300, burst: 300 },
};

export interface MethodCall {
  readonly method: string;
  readonly httpMethod: string;
  readonly contentType: string;
  readonly authorization: string | undefined;
  readonly body: string;
}

const parseObject = (text: string): Record<string, unknown> | undefined => {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null && !Array.isArray(value)
      ? (value as Record<string, unknown>)
      : undefined;
  } catch {
    return undefined;
  }
};

export class WebApi {
  readonly #workspace: Workspace;
  readonly #token: string;
  readonly #buckets = new Map<string, { tokens: number; atMs: MonotonicMs }>();

  constructor(workspace: Workspace, botToken: string) {
    this.#workspace = workspace;
    this.#token = botToken;
  }

  /** Returns the seconds to wait, or zero if the call may proceed. */
  #takeToken(
    name: string,
    { perMinute, burst }: { readonly perMinute: number; readonly burst: number },
  ): number {
    const nowMs = this.#workspace.options.clock.monotonicMs();
    const bucket = this.#buckets.get(name) ?? { tokens: burst, atMs: nowMs };
    const tokens = Math.min(
      burst,
      bucket.tokens + (elapsedMs(bucket.atMs, nowMs) * perMinute) / 60_000,
    );
    this.#buckets.set(name, { tokens: tokens < 1 ? tokens : tokens - 1, atMs: nowMs });
    return tokens < 1 ? Math.ceil(((1 - tokens) * 60) / perMinute) : 0;
  }

  handle(call: MethodCall): MethodReply {
    if (call.httpMethod !== 'POST') return { status: 405, body: '' };
    const entry = methods[call.method];
    if (!Object.hasOwn(methods, call.method) || entry === undefined)
      return refusal('unknown_method');
    const [type = '', charset] = call.contentType.split(/;\s*charset=/i);
    if (type !== 'application/json') return refusal('invalid_post_type');
    if (charset !== undefined && !/^"?utf-8"?$/i.test(charset)) return refusal('invalid_charset');
    if (call.authorization === undefined) return refusal('not_authed');
    if (call.authorization !== `Bearer ${this.#token}`) return refusal('invalid_auth');
    const seconds = this.#takeToken(call.method, entry);
    if (seconds > 0) {
      return {
        status: 429,
        headers: { 'retry-after': String(seconds) },
        body: JSON.stringify({ ok: false, error: 'ratelimited' }),
      };
    }
    const args = parseObject(call.body);
    return args === undefined ? refusal('invalid_json') : entry.run(this.#workspace, args);
  }
}
