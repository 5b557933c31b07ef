import type { OnCall } from '../../safety/sim/cloud/clients.ts';
import { planDrain, runDrain, sendRequest } from '../../safety/sim/drain-requests.ts';
import { startFleet } from '../../safety/sim/fleet.ts';
import { advance } from '../../safety/sim/unattended.ts';
import { amber, birch } from '../../support/core.ts';

/** A drain that ends safe, one that is undone before its approval, and one that is blocked. */
export const recordDrainCalls = async (onCall: OnCall): Promise<void> => {
  const world = await startFleet({ validators: 2, approveAfterMs: 10_000, onCall });
  const { state } = await runDrain(world, planDrain(world, amber, birch));
  if (state !== 'safe') throw new Error(`the drain ended as ${state}: its calls are not recorded`);
  await sendRequest(world, { want: 'undo-drain', machines: [amber] });
  await advance(world, 30_000);
  await sendRequest(world, planDrain(world, birch, amber));
  // The second request attaches.
  await sendRequest(world, planDrain(world, birch, amber));
  await advance(world, 5_000);
  await sendRequest(world, { want: 'undo-drain', machines: [birch] });
  await advance(world, 15_000);
  // Blocked, because birch keeps its validators and nobody has adopted the table.
  world.table.restore(world.table.copy(), 1);
  await runDrain(world, { ...planDrain(world, birch, amber), moves: [] });
  world.scheduler.end();
};
