import { getHeight, type DutyNumbering, type Watermark } from '../safety/watermark.ts';

/**
 * A starting watermark never falls, so one that is far above the head would keep the validator from
 * signing.
 */

/** A signer may be ahead of what the vantages show, but not by this much. */
export const maxLeadOverHead = 500;

/** The height or slot that the chain must pass before anything can be signed. */
export const getBlockedUntilHeight = (watermark: Watermark, numbering: DutyNumbering): number =>
  watermark.kind === 'eip3076' && numbering.kind === 'eip3076'
    ? Math.max(
        watermark.slot,
        (Math.max(watermark.source, watermark.target) - 1) * numbering.slotsPerEpoch,
      )
    : getHeight(watermark);
