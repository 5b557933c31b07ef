import type { Obstacle } from '../../chains/interface/node/launch.ts';
import { refuse } from '../../chains/interface/node/transfer.ts';
import { formatInstallerCommand } from '../../core/guard/key-files.ts';
import type { GuardConfig } from '../config/config.ts';
import { getClientSetup } from './client-setups.ts';
import { takeInventory, type Inventory, type InventoryHost } from './inventory.ts';

/** Baton starts no client that would load a key of its own, whichever validator it belongs to. */

/**
 * A unit whose commands Baton cannot follow is no obstacle: its operator has vouched for it, and it
 * could otherwise never sign.
 */
export const findStartObstacle = (config: GuardConfig, inventory: Inventory): Obstacle | null => {
  const { isLoadedAtNextStart, loaded, foreign, unreadable, layout } = inventory;
  if (isLoadedAtNextStart) {
    return {
      cause: `the client would load this validator's key from ${loaded[0]}`,
      fix: `Run: ${formatInstallerCommand(config, '--hand-over')}`,
    };
  }
  // With a remote signer, a CometBFT node loads no key file, readable or not.
  return foreign ?? layout.unguardedStart ?? (getClientSetup(config).isBound ? unreadable : null);
};

/** For a start that is due now, which also waits until the unit could be read. */
export const findObstacleNow = async (host: InventoryHost): Promise<Obstacle | null> => {
  const inventory = await takeInventory(host);
  const { isUnanswered, gaps } = inventory.context.launch;
  const [gap = null] = isUnanswered ? gaps : [];
  return findStartObstacle(host.config, inventory) ?? gap;
};

/** For `baton protect` and a rejoin. */
export const checkStart = async (host: InventoryHost): Promise<void> => {
  const obstacle = await findObstacleNow(host);
  if (obstacle === null) return;
  throw refuse(`Baton will not start ${host.config.unit}: ${obstacle.cause}`, obstacle.fix);
};

/** For an upgrade that may stop the client. One with this validator's key must stop anyway. */
export const checkUpgrade = async (host: InventoryHost): Promise<void> => {
  const inventory = await takeInventory(host);
  const obstacle = findStartObstacle(host.config, inventory);
  if (obstacle === null || inventory.state === 'own') return;
  throw refuse(
    `this upgrade may stop ${host.config.unit}, and the new guard would not start it again: ${obstacle.cause}`,
    `${obstacle.fix} Then upgrade again.`,
  );
};
