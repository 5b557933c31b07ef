import type { NodeId } from '../../../core/safety/ids.ts';
import type { World } from './world.ts';

/**
 * A Cosmos SDK upgrade, as test/system/chains/cometbft-upgrade.slow.test.ts shows it. All times
 * count from the upgrade height.
 */

export interface UpgradeOptions {
  /** When each node runs the new binary. A node that is not listed never does. */
  readonly upgradedMs: Readonly<Partial<Record<NodeId, number>>>;
  /**
   * These nodes run under cosmovisor, and migrate until then. The others stay up with the old
   * binary until an operator replaces it.
   */
  readonly cosmovisor?: readonly NodeId[];
  /** When the vantages and over a third of the voting power have upgraded. */
  readonly gatheringMs: number;
  /** When the other validators are back. */
  readonly othersBackMs: number;
  /** The others are not enough: from then on every block needs this validator. */
  readonly isNeeded?: boolean;
  /** The nodes stop at `halt-height`, so the chain has no upgrade plan. */
  readonly isUnplanned?: boolean;
}

/** Makes the next block the upgrade height. */
export const beginUpgrade = (world: World, options: UpgradeOptions): void => {
  const { chain, scheduler } = world;
  chain.stopForUpgrade({ isPlanned: options.isUnplanned !== true }, (height) => {
    world.log(`The chain stops for an upgrade at height ${height}.`);
    for (const machine of world.machines.values()) {
      const id = machine.id as NodeId;
      const stage = options.cosmovisor?.includes(id) === true ? 'migrating' : 'refused';
      machine.upgrade = { height, stage };
      machine.synced = false;
      const upgradedMs = options.upgradedMs[id];
      if (upgradedMs === undefined) continue;
      scheduler.after(upgradedMs, 'upgrade', () => {
        world.log(`${machine.name} runs the new binary.`);
        machine.upgrade = null;
        machine.killNode(0);
      });
    }
    scheduler.after(options.gatheringMs, 'upgrade', () => chain.gatherAfterUpgrade());
    scheduler.after(options.othersBackMs, 'upgrade', () => {
      if (options.isNeeded === true) chain.requireValidator();
      chain.resumeAfterUpgrade();
    });
  });
};
