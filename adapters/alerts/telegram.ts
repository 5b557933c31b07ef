import * as z from 'zod';
import { findRunbookUrl } from '../../core/approvals/runbook.ts';
import { tryParseAnyJson, tryParseJson } from '../../core/parse.ts';
import { durationMs } from '../../core/safety/time.ts';
import { truncate, type Alert } from './alert.ts';
import {
  commonSettings,
  isQuiet,
  jsonBody,
  maxChatTextLength,
  type DestinationKind,
} from './destination.ts';

/**
 * Telegram's Bot API, sendMessage. The token is part of the URL. Telegram does not deduplicate
 * messages.
 */

export const telegramSettings = z.strictObject({
  ...commonSettings,
  kind: z.literal('telegram'),
  token: z.string().regex(/^\d{6,20}:[A-Za-z0-9_-]{30,100}$/),
  /** A chat's id, or a public channel's @name. */
  chat: z.string().regex(/^(?:-?\d{1,20}|@[A-Za-z]\w{4,31})$/),
  /** The `message_thread_id` of a topic in a forum group. */
  topic: z.number().int().min(1).optional(),
});

const escapeHtml = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
const escapeAttribute = (text: string): string => escapeHtml(text).replaceAll('"', '&quot;');

/**
 * Telegram makes a mention of each `@name`, and a command of each `/word`, unless it stands in code.
 * It finds no link there either, so the runbook gets one of its own.
 */
const formatMessage = ({ subject, text, links }: Alert): string => {
  const titleTag = /[@/]/.test(subject) ? 'code' : 'b';
  const runbook = findRunbookUrl(text);
  return [
    `<${titleTag}>${escapeHtml(subject)}</${titleTag}>`,
    `<pre>${escapeHtml(truncate(text, maxChatTextLength))}</pre>`,
    ...[...(runbook ? [{ href: runbook, text: 'Runbook' }] : []), ...links].map(
      (link) => `<a href="${escapeAttribute(link.href)}">${escapeHtml(link.text)}</a>`,
    ),
  ].join('\n\n');
};

const rateLimitReply = z.looseObject({
  parameters: z.looseObject({ retry_after: z.number().int().min(0) }),
});
const migrationReply = z.looseObject({
  parameters: z.looseObject({ migrate_to_chat_id: z.number().int() }),
});
const knownReasons =
  /chat not found|message thread not found|TOPIC_CLOSED|bot was kicked|bot was blocked|bot is not a member|not enough rights/;
const okReply = z.looseObject({ ok: z.literal(true) });

export const telegram: DestinationKind<z.output<typeof telegramSettings>> = {
  // A group takes 20 messages a minute.
  intervalMs: durationMs(3_100),
  buildRequest: (alert, { token, chat, topic }, { hosts }) => {
    return {
      url: `${hosts.telegram}/bot${token}/sendMessage`,
      ...jsonBody({
        chat_id: chat,
        message_thread_id: topic,
        text: formatMessage(alert),
        parse_mode: 'HTML',
        link_preview_options: { is_disabled: true },
        disable_notification: isQuiet(alert),
      }),
    };
  },
  buildProbe: ({ token, chat }, hosts) => ({
    request: { url: `${hosts.telegram}/bot${token}/getChat`, ...jsonBody({ chat_id: chat }) },
    isPassed: (reply) =>
      telegram.isAccepted(reply) || tryParseJson(migrationReply, reply.body) !== undefined,
  }),
  isAccepted: ({ status, body }) =>
    status === 200 && okReply.safeParse(tryParseAnyJson(body)).success,
  getRetryAfter: ({ body }) => tryParseJson(rateLimitReply, body)?.parameters.retry_after,
  getReason: ({ body }) => knownReasons.exec(body)?.[0],
  findMove: ({ body }, settings) => {
    const chat = tryParseJson(migrationReply, body)?.parameters.migrate_to_chat_id;
    if (chat === undefined) return undefined;
    const advice = `the group is now a supergroup, so set chat to "${chat}"`;
    return { settings: { ...settings, chat: String(chat) }, advice };
  },
};
