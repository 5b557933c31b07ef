import * as z from 'zod';
import { durationMs } from '../../core/safety/time.ts';
import { escapeSlackText } from '../../core/slack/message.ts';
import { truncate } from './alert.ts';
import {
  commonSettings,
  jsonBody,
  maxChatTextLength,
  type DestinationKind,
} from './destination.ts';

/** A Slack incoming webhook, which needs no app with buttons. The token is part of the URL. */

export const slackSettings = (url: z.ZodType<string>) =>
  z.strictObject({ ...commonSettings, kind: z.literal('slack'), url });

/** A channel takes one message a second. */
export const slackIntervalMs = durationMs(1_100);
const maxPreviewLength = 300;
/** Slack objects to an empty message only after it has accepted the webhook's token. */
const emptyMessageErrors = [
  'no_text',
  'invalid_payload',
  'missing_text_or_fallback_or_attachments',
];

export const slack: DestinationKind<{ readonly url: string }> = {
  intervalMs: slackIntervalMs,
  buildRequest: ({ subject, text, links }, { url }) => {
    // Slack shows rich text literally, so nothing in it becomes a mention or markup.
    const elements = [
      { type: 'text', text: subject, style: { bold: true } },
      { type: 'text', text: `\n${truncate(text, maxChatTextLength)}` },
      ...links.flatMap((link) => [
        { type: 'text', text: '\n' },
        { type: 'link', url: link.href, text: link.text },
      ]),
    ];
    return {
      url,
      ...jsonBody({
        text: escapeSlackText(subject, maxPreviewLength),
        mrkdwn: false,
        unfurl_links: false,
        blocks: [{ type: 'rich_text', elements: [{ type: 'rich_text_section', elements }] }],
      }),
    };
  },
  buildProbe: ({ url }) => ({
    request: { url, ...jsonBody({}) },
    isPassed: ({ body }) => emptyMessageErrors.includes(body.trim()),
  }),
  isAccepted: ({ status, body }) => status === 200 && body.trim() === 'ok',
  getReason: ({ body }) => /^[a-z]+(_[a-z]+){1,6}$/.exec(body.trim())?.[0],
};
