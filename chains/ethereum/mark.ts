import type { z } from 'zod';
import { eip3076, type Watermark } from '../../core/safety/watermark.ts';

/**
 * The watermark of a set of keys that move together: the maximum of each field over all keys.
 * Rounding up is safe.
 */
export type EthereumMark = z.infer<typeof eip3076>;

/** @throws if the watermark is of another kind. */
export const ethereumMark = (watermark: Watermark): EthereumMark => eip3076.parse(watermark);

export const toEpoch = (slot: number, slotsPerEpoch: number): number =>
  Math.floor(slot / slotsPerEpoch);
