import { maxWatermark, type Watermark } from '../../../core/safety/watermark.ts';
import type { Lanes } from '../../interface/chain.ts';
import { toEthereumWatermark } from './watermark.ts';

/**
 * Active-active: each key has one lane for blocks and one for votes. Blocks are ordered by slot,
 * and votes by target, with a source that never falls.
 */

export const blockLane = (publicKey: string): string => `${publicKey}block`;
export const voteLane = (publicKey: string): string => `${publicKey}vote`;

const blockPart = (watermark: Watermark): Watermark => ({
  kind: 'slot',
  slot: toEthereumWatermark(watermark).slot,
});
const votePart = (watermark: Watermark): Watermark => ({
  ...toEthereumWatermark(watermark),
  slot: 0,
});

/** Extracts the part of a watermark that each lane decides. */
export const laneParts = { block: blockPart, vote: votePart } as const;

export const buildLanes = (publicKeys: readonly string[]): Lanes => ({
  all: publicKeys.flatMap((key) => [
    { lane: blockLane(key), part: blockPart },
    { lane: voteLane(key), part: votePart },
  ]),
  combine: (parts) => {
    let combined: Watermark = { kind: 'eip3076', slot: 0, source: 0, target: 0 };
    for (const part of parts) {
      combined =
        maxWatermark(
          combined,
          part.kind === 'slot' ? { kind: 'eip3076', slot: part.slot, source: 0, target: 0 } : part,
        ) ?? combined;
    }
    return combined;
  },
});
