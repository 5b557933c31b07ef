import {
  maxWatermark,
  encodeWatermark,
  watermark,
  type Watermark,
} from '../core/safety/watermark.ts';

/**
 * The newest mark as the word of a tag (adapters/os/tag.ts), with the begin of the hash of what was
 * signed there: `consensus-105-0-3.5f2a9c1d`.
 */

const numbers =
  /^(?:(consensus|eip3076)-(\d{1,16})-(\d{1,16})-(\d{1,16})|slot-(\d{1,16}))\.([0-9a-f]{8}|none)$/;

export interface TaggedMark {
  readonly watermark: Watermark;
  readonly content: string;
}

const contentWord = (content: string | null): string => content?.slice(0, 8) ?? 'none';

/** @param content hash of what was signed; null when that is not known. */
export const tagOf = (mark: Watermark, content: string | null): string =>
  `${encodeWatermark(mark)}.${contentWord(content)}`;

/** Null for what no guard has written. */
export const readTag = (word: string): TaggedMark | null => {
  const [, kind, first, second, third, slot, content = ''] = numbers.exec(word) ?? [];
  const [a, b, c] = [first, second, third].map(Number);
  const parts = {
    consensus: { kind, height: a, round: b, step: c },
    eip3076: { kind, slot: a, source: b, target: c },
    slot: { kind: 'slot', slot: Number(slot) },
  }[kind ?? 'slot'];
  const found = watermark.safeParse(parts);
  return found.success ? { watermark: found.data, content } : null;
};

/**
 * The lowest mark that covers what all of these say.
 * @throws RangeError when they are of two kinds.
 */
export const highestOf = (words: readonly string[]): Watermark | null =>
  words.reduce<Watermark | null>(
    (mark, word) => maxWatermark(mark, readTag(word)?.watermark ?? null),
    null,
  );
