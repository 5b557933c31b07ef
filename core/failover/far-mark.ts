import { heightOf, type DutyNumbering, type Watermark } from '../safety/watermark.ts';

/** A floor never falls, so one that lies far above the head would keep the validator silent. */

/** What a signer has signed may be ahead of what vantages show; not by so much. */
export const farAhead = 500;

/** The height or slot that the chain must have passed before anything is signed. */
export const reachOf = (mark: Watermark, duty: DutyNumbering): number =>
  mark.kind === 'eip3076' && duty.kind === 'eip3076'
    ? Math.max(mark.slot, (Math.max(mark.source, mark.target) - 1) * duty.slotsPerEpoch)
    : heightOf(mark);
