import * as z from 'zod';
import { tryParseAnyJson, tryParseJson } from '../../core/parse.ts';
import { truncate } from './alert.ts';
import { destinationName, jsonBody, type DestinationKind } from './destination.ts';

/**
 * Telegram's Bot API, sendMessage. The token is part of the URL. Telegram does not deduplicate
 * messages.
 */

export const telegramSettings = z.strictObject({
  name: destinationName,
  kind: z.literal('telegram'),
  token: z.string().regex(/^\d{6,20}:[A-Za-z0-9_-]{30,100}$/),
  /** A chat's id, or a public channel's @name. */
  chat: z.string().regex(/^(?:-?\d{1,20}|@[A-Za-z]\w{4,31})$/),
});

/** Telegram allows 4096 characters without markup. This leaves room for the subject and links. */
const maxTextLength = 3_000;

const escapeHtml = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
const escapeAttribute = (text: string): string => escapeHtml(text).replaceAll('"', '&quot;');

const rateLimitReply = z.looseObject({
  parameters: z.looseObject({ retry_after: z.number().int().min(0) }),
});
const okReply = z.looseObject({ ok: z.literal(true) });

export const telegram: DestinationKind<z.output<typeof telegramSettings>> = {
  buildRequest: (alert, { token, chat }, { hosts }) => {
    const links = alert.links.map(
      ({ href, text }) => `<a href="${escapeAttribute(href)}">${escapeHtml(text)}</a>`,
    );
    const text = [
      `<b>${escapeHtml(alert.subject)}</b>`,
      escapeHtml(truncate(alert.text, maxTextLength)),
      ...links,
    ].join('\n\n');
    const quiet = alert.over || alert.severity === 'info';
    return {
      url: `${hosts.telegram}/bot${token}/sendMessage`,
      ...jsonBody({
        chat_id: chat,
        text,
        parse_mode: 'HTML',
        link_preview_options: { is_disabled: true },
        disable_notification: quiet,
      }),
    };
  },
  isAccepted: ({ status, body }) =>
    status === 200 && okReply.safeParse(tryParseAnyJson(body)).success,
  getRetryAfter: ({ body }) => tryParseJson(rateLimitReply, body)?.parameters.retry_after,
};
