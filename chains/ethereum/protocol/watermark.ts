import type { z } from 'zod';
import { eip3076, type Watermark } from '../../../core/safety/watermark.ts';

/**
 * The watermark of a set of keys that move together: the maximum of each field over all keys.
 * Rounding up is safe.
 */
export type EthereumWatermark = z.infer<typeof eip3076>;

/** @throws if the watermark is of another kind. */
export const toEthereumWatermark = (watermark: Watermark): EthereumWatermark =>
  eip3076.parse(watermark);

export const toEpoch = (slot: number, slotsPerEpoch: number): number =>
  Math.floor(slot / slotsPerEpoch);
