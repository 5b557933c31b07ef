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

/**
 * An operator may have accepted a high watermark at enrolment, so the term's starting watermark,
 * `before`, counts as a known height, like the head.
 */
export const isNearHead = (
  record: {
    readonly lastDuty: Watermark;
    readonly before: Watermark | null;
    readonly head: number | null;
  },
  duty: DutyNumbering,
  { maxLag, watermarkMargin }: { readonly maxLag: number; readonly watermarkMargin: number },
): boolean => {
  const { lastDuty, before, head } = record;
  const knownHeight = Math.max(
    head ?? 0,
    before === null ? 0 : getBlockedUntilHeight(before, duty),
  );
  return (
    getBlockedUntilHeight(lastDuty, duty) <=
    knownHeight + Math.max(maxLeadOverHead, maxLag) + watermarkMargin
  );
};
