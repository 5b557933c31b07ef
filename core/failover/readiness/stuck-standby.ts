import type { NodeReport } from '../../safety/report.ts';
import { hasPassedUpgrade } from '../../watch/cross-check.ts';
import type { Outage } from '../../watch/outage.ts';

/**
 * What stops the holder at an upgrade or a fork also stops a standby with the same client. For a
 * few blocks that standby is within `policy.maxLag`, and its node may call itself synced.
 */

export interface Obstacle {
  /** `upgrade`: the chain stands at this height. `outage`: it has gone on without the holder. */
  readonly kind: 'upgrade' | 'outage';
  readonly height: number;
}

/** A report is a little older than the head. */
const slackBlocks = 2;

/** The height that a standby must have passed to do better than the holder, or null. */
export const findObstacle = (
  { head, upgradeHeight }: { readonly head: number | null; readonly upgradeHeight: number | null },
  outage: Outage | undefined,
): Obstacle | null => {
  if (upgradeHeight !== null) return { kind: 'upgrade', height: upgradeHeight };
  if (outage?.state === 'healthy' || outage?.backMs !== null || outage.from === null) return null;
  // The holder may have voted on one more block than the chain shows.
  const height = outage.from + 1;
  return head !== null && head > height + slackBlocks ? { kind: 'outage', height } : null;
};

/** Why this node cannot do better than the holder, or null. */
export const explainStuck = (report: NodeReport, { kind, height }: Obstacle): string | null => {
  if (kind === 'upgrade') {
    return hasPassedUpgrade(report, height)
      ? null
      : `nothing shows that it runs past the upgrade at height ${height}`;
  }
  return report.height === null || report.height > height
    ? null
    : `it has not got past height ${height}, where the holder stopped signing`;
};
