import {
  maxWatermark,
  encodeWatermark,
  watermark,
  type Watermark,
} from '../../../core/safety/watermark.ts';

/**
 * Encodes the latest watermark as the label of a tag (adapters/os/tag.ts), followed by the start of
 * the signed content's hash: `consensus-105-0-3.5f2a9c1d`.
 */

const tagPattern =
  /^(?:(consensus|eip3076)-(\d{1,16})-(\d{1,16})-(\d{1,16})|slot-(\d{1,16}))\.([0-9a-f]{8}|none)$/;

export interface TaggedWatermark {
  readonly watermark: Watermark;
  readonly content: string;
}

const shortenHash = (content: string | null): string => content?.slice(0, 8) ?? 'none';

/** @param content hash of what was signed, or null if unknown. */
export const formatTag = (position: Watermark, content: string | null): string =>
  `${encodeWatermark(position)}.${shortenHash(content)}`;

/** Returns null for a label that no guard wrote. */
export const parseTag = (label: string): TaggedWatermark | null => {
  const [, kind, first, second, third, slot, content = ''] = tagPattern.exec(label) ?? [];
  const [a, b, c] = [first, second, third].map(Number);
  const parts = {
    consensus: { kind, height: a, round: b, step: c },
    eip3076: { kind, slot: a, source: b, target: c },
    slot: { kind: 'slot', slot: Number(slot) },
  }[kind ?? 'slot'];
  const parsed = watermark.safeParse(parts);
  return parsed.success ? { watermark: parsed.data, content } : null;
};

/**
 * The lowest watermark that covers all of these labels.
 * @throws RangeError if they are of different kinds.
 */
export const highestTagged = (labels: readonly string[]): Watermark | null =>
  labels.reduce<Watermark | null>(
    (max, label) => maxWatermark(max, parseTag(label)?.watermark ?? null),
    null,
  );
