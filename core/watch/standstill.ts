import { reportsDistress } from '../legacy-text.ts';
import type { NodeReport } from '../safety/report.ts';

/** A chain that stands still, and whether moving the right to sign can bring it back. */

/** Whose duty the chain waits for; null where nothing shows it. */
export type WaitsFor = 'validator' | 'others' | null;

/**
 * Of the vantages that look at a round in progress: as many as a verdict needs must agree, and none
 * may say the other.
 */
export const agreedOn = (told: readonly WaitsFor[], needed: number): WaitsFor => {
  const count = (what: WaitsFor): number => told.filter((one) => one === what).length;
  const validator = count('validator');
  const others = count('others');
  if (validator >= needed && others === 0) return 'validator';
  return others >= needed && validator === 0 ? 'others' : null;
};

/** Whether the floor of its term is what keeps the holder silent. */
export const isHeldByFloor = (report: NodeReport | undefined): boolean =>
  reportsDistress(report, 'FloorHolds');

/**
 * Whether the holder's own guard shows that the validator does not sign: it says so, or is silent.
 * @param of.before an earlier report of it, so old that a guard that lives has written since;
 * undefined when there is none yet.
 */
export const holderIsDown = ({
  before,
  now,
}: {
  readonly before: NodeReport | undefined;
  readonly now: NodeReport | undefined;
}): boolean => {
  // One that never reported may have no guard, and sign.
  if (!now || isHeldByFloor(now)) return false;
  return (
    now.distress !== null ||
    !now.signing ||
    (before !== undefined && now.sequence <= before.sequence)
  );
};
