import { reportsDistress, reportsNodeFault } from '../compat/legacy-text.ts';
import type { NodeReport } from '../safety/report.ts';

/** Decides whether a failover can restart a halted chain. */

/**
 * Whose duty the chain waits for, or null if unknown. `network` means an upgrade or a restart of the
 * whole network, during which a holder that is down is normal.
 */
export type WaitsFor = 'validator' | 'others' | 'network' | null;

/**
 * Combines the vantages' views of the consensus round in progress. As many must agree as a verdict
 * needs, and none may contradict them. One is enough to show that the whole network has stopped.
 */
export const findAgreedCause = (observed: readonly WaitsFor[], needed: number): WaitsFor => {
  const count = (cause: WaitsFor): number => observed.filter((value) => value === cause).length;
  const validator = count('validator');
  const others = count('others');
  if (validator >= needed && others === 0) return 'validator';
  if (others >= needed && validator === 0) return 'others';
  return count('network') > 0 ? 'network' : null;
};

/** True if the term's starting watermark is what keeps the holder from signing. */
export const isBlockedByWatermark = (report: NodeReport | undefined): boolean =>
  reportsDistress(report, 'FloorHolds');

/**
 * True if the holder's own guard shows that the validator is not signing: it reports that, or it is
 * silent. `before` is an earlier report, old enough that a live guard has written since, or
 * undefined if there is none yet.
 */
export const isHolderDown = ({
  before,
  now,
}: {
  readonly before: NodeReport | undefined;
  readonly now: NodeReport | undefined;
}): boolean => {
  // A node that never reported may be signing without a guard.
  if (!now || isBlockedByWatermark(now)) return false;
  return (
    reportsNodeFault(now) ||
    !now.signing ||
    (before !== undefined && now.sequence <= before.sequence)
  );
};

/** Beside a vantage that sees no signature, a node that has lost the chain explains the misses too. */
export const reportsFailure = (holder: NodeReport | undefined): boolean =>
  isHolderDown({ before: undefined, now: holder }) || holder?.synced === false;
