import * as z from 'zod';
import { tryParseJson } from '../../core/parse.ts';
import { toOneLine } from '../../core/safety/text.ts';
import { durationMs } from '../../core/safety/time.ts';
import { truncate, type Severity } from './alert.ts';
import {
  commonSettings,
  isQuiet,
  jsonBody,
  maxChatTextLength,
  type DestinationKind,
} from './destination.ts';

/** A Discord channel's webhook. The token is part of the URL. Discord does not deduplicate. */

export const discordSettings = (url: z.ZodType<string>) =>
  z.strictObject({ ...commonSettings, kind: z.literal('discord'), url });

const colors: Readonly<Record<Severity | 'resolved', number>> = {
  critical: 0xd1242f,
  error: 0xe16f24,
  warning: 0xd4a72c,
  info: 0x0969da,
  resolved: 0x1a7f37,
};
/** Discord may block a request whose agent is not of this form. */
const userAgent = 'DiscordBot (baton-failover, 1)';
const suppressNotifications = 1 << 12;
/** An embed's description takes 4,096 characters, which leaves this much beside the text. */
const maxLinksLength = 1_000;

const escapeMarkdown = (text: string): string => text.replaceAll(/[\\*_~`|<>[\]()@:#]/g, '\\$&');
/** Nothing in a code block is markup, except for the backticks that would end it. */
const toCodeBlock = (text: string): string => `\`\`\`\n${text.replaceAll('`', "'")}\n\`\`\``;

const errorReply = z.looseObject({ code: z.number().int() });
const rateLimitReply = z.looseObject({ retry_after: z.number().min(0) });
const errorNames: Readonly<Record<number, string>> = {
  10_003: 'unknown channel',
  10_015: 'unknown webhook',
  50_027: 'invalid webhook token',
  220_001: 'a forum channel needs ?thread_id= in the URL',
};

export const discord: DestinationKind<{ readonly url: string }> = {
  // Besides five requests in two seconds, a channel takes 30 webhook messages a minute.
  intervalMs: durationMs(2_100),
  buildRequest: (alert, settings) => {
    const url = new URL(settings.url);
    // A URL without a version means version 6, which states its delays in milliseconds.
    url.pathname = url.pathname.replace(/\/api\/(v\d+\/)?webhooks\//, '/api/v10/webhooks/');
    // Otherwise Discord answers before it has stored the message, and hides a failure.
    url.searchParams.set('wait', 'true');
    const links = alert.links.map(({ href, text }) => `\n[${text}](<${href}>)`).join('');
    const text = toCodeBlock(truncate(alert.text, maxChatTextLength));
    const { headers, body } = jsonBody({
      content: `**${escapeMarkdown(toOneLine(alert.subject))}**`,
      embeds: [
        {
          description: links.length > maxLinksLength ? text : `${text}${links}`,
          color: colors[alert.over ? 'resolved' : alert.severity],
        },
      ],
      allowed_mentions: { parse: [] },
      ...(isQuiet(alert) && { flags: suppressNotifications }),
    });
    return { url: url.href, headers: { ...headers, 'user-agent': userAgent }, body };
  },
  buildProbe: ({ url }) => ({
    request: { method: 'GET', url, headers: { 'user-agent': userAgent }, body: '' },
    isPassed: discord.isAccepted,
  }),
  isAccepted: ({ status }) => status === 200 || status === 204,
  getRetryAfter: ({ body }) => tryParseJson(rateLimitReply, body)?.retry_after,
  getReason: ({ body }) => errorNames[tryParseJson(errorReply, body)?.code ?? 0],
};
