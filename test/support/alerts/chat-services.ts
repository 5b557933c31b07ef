import { z } from 'zod';

/** What Discord and Slack accept from a webhook, and the rate limits of the three chats. */

const characters = (maxLength: number) => z.string().min(1).max(maxLength);

export const discordMessage = z.strictObject({
  content: characters(2_000),
  embeds: z
    .array(
      z.strictObject({ description: characters(4_096), color: z.number().int().max(0xffffff) }),
    )
    .max(10),
  allowed_mentions: z.strictObject({ parse: z.array(z.enum(['users', 'roles', 'everyone'])) }),
  /** SUPPRESS_NOTIFICATIONS. */
  flags: z.literal(4_096).optional(),
});

const richText = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('text'),
    text: characters(12_000),
    style: z.strictObject({ bold: z.boolean() }).optional(),
  }),
  z.strictObject({ type: z.literal('link'), url: z.url(), text: characters(3_000) }),
]);

export const slackMessage = z.strictObject({
  /** Angle brackets would start a mention or a link. */
  text: characters(40_000).regex(/^[^<>]+$/),
  mrkdwn: z.boolean(),
  unfurl_links: z.boolean(),
  blocks: z
    .array(
      z.strictObject({
        type: z.literal('rich_text'),
        elements: z.array(
          z.strictObject({ type: z.literal('rich_text_section'), elements: z.array(richText) }),
        ),
      }),
    )
    .max(50),
});

/** Slack allows one message a second, and tolerates a short burst. */
const limits = {
  telegram: [{ count: 20, windowMs: 60_000 }],
  slack: [{ count: 3, windowMs: 3_000 }],
  discord: [
    { count: 5, windowMs: 2_000 },
    { count: 30, windowMs: 60_000 },
  ],
} as const;

export class RateLimits {
  /** How many messages were refused. */
  refused = 0;
  nowMs: () => number = () => Date.now();
  readonly #accepted: Record<keyof typeof limits, number[]> = {
    telegram: [],
    slack: [],
    discord: [],
  };

  /** Counts a message, or returns the seconds to wait if it is over the limit. */
  admit(service: keyof typeof limits): number | undefined {
    const nowMs = this.nowMs();
    const times = this.#accepted[service];
    for (const { count, windowMs } of limits[service]) {
      const freeMs = (times.at(-count) ?? -Infinity) + windowMs;
      if (freeMs <= nowMs) continue;
      this.refused += 1;
      return (freeMs - nowMs) / 1_000;
    }
    times.push(nowMs);
    return undefined;
  }
}
