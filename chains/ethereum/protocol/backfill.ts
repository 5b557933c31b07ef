import type { KeyHistory } from './eip3076.ts';
import type { EthereumWatermark } from './watermark.ts';

/**
 * Expresses a starting watermark as messages for a client that keeps its own history. Prysm reads
 * EIP-3076 in two ways that matter here:
 *
 * - It compares a new message with the *lowest* one that it knows, so a single high message blocks
 * nothing below it. Every position between the client's last message and the watermark is therefore
 * listed.
 * - If a message that it already has arrives without a signing root, it treats that as a double
 * signature and bans the key permanently. So no such message is listed.
 */

export interface Messages {
  readonly blocks: readonly { readonly slot: number; readonly signingRoot: string | null }[];
  readonly votes: readonly {
    readonly source: number;
    readonly target: number;
    readonly signingRoot: string | null;
  }[];
}

/** How many slots and epochs below the watermark are listed. */
export interface BackfillRange {
  readonly slots: number;
  readonly epochs: number;
}

const maxBackfillMessages = 65_536;

/**
 * A client signs by its clock and the watermark is at the head, so requests are only seconds old.
 * It is enough to list a day for one key, or two epochs each for a thousand keys. A year between
 * two terms then does not cause an import of millions of lines.
 *
 * Lodestar needs only the blocks. It takes an import's lowest vote as a bound, and would write an
 * entry for every epoch that a listed vote spans.
 */
export const getBackfillRange = (
  keys: number,
  slotsPerEpoch: number,
  client?: string,
): BackfillRange => {
  const slots = Math.max(
    2 * slotsPerEpoch,
    Math.min(8_192, Math.floor(maxBackfillMessages / keys)),
  );
  return { slots, epochs: client === 'Lodestar' ? 0 : Math.ceil(slots / slotsPerEpoch) };
};

/** The integers above `after` up to `last`, limited to the highest `maxCount`. */
const rangeAbove = (after: number, last: number, maxCount: number): number[] => {
  const first = Math.max(after + 1, last - maxCount + 1);
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, index) => first + index);
};

const blocksUpTo = (
  history: KeyHistory['block'],
  { slot }: EthereumWatermark,
  { slots }: BackfillRange,
): Messages['blocks'] => {
  // A single message is also the lowest.
  const backfill = history === null ? [slot] : rangeAbove(history.slot, slot, slots);
  return backfill.map((filled) => ({ slot: filled, signingRoot: null }));
};

const votesUpTo = (
  history: KeyHistory['vote'],
  floor: EthereumWatermark,
  { epochs }: BackfillRange,
): Messages['votes'] => {
  const signingRoot = null;
  if (history === null) return [{ source: floor.source, target: floor.target, signingRoot }];
  // None of these surrounds one of the client's own votes, or another of these.
  const source = Math.max(history.source, floor.source);
  if (history.target >= floor.target) {
    return history.source >= floor.source
      ? []
      : [{ source, target: history.target + 1, signingRoot }];
  }
  // The highest of these, one below the watermark, also blocks every vote that it surrounds. That
  // covers the epochs too old to be listed.
  const below = rangeAbove(history.target, floor.target - 1, epochs).map((target) => ({
    source: history.source,
    target,
    signingRoot,
  }));
  // Highest first, so that a Lodestar that was not recognized writes each epoch's entry only once.
  return [...below.toReversed(), { source, target: floor.target, signingRoot }];
};

/**
 * The messages that a client must import for a key, so that it signs nothing up to `floor`.
 * @param history what the client already knows about that key.
 */
export const messagesUpTo = (
  history: KeyHistory,
  floor: EthereumWatermark,
  range: BackfillRange,
): Messages => ({
  blocks: blocksUpTo(history.block, floor, range),
  votes: votesUpTo(history.vote, floor, range),
});

/**
 * For a client that does not export its history: one above the watermark, which it cannot have
 * signed.
 */
export const nextWatermark = ({
  kind,
  slot,
  source,
  target,
}: EthereumWatermark): EthereumWatermark => ({
  kind,
  slot: slot + 1,
  source,
  target: target + 1,
});
