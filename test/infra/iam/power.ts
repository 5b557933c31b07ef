import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import type { OnCall } from '../../safety/sim/cloud/clients.ts';
import { listHolders, startFleet } from '../../safety/sim/fleet.ts';
import { Neighbour, neighbourId } from '../../safety/sim/neighbour.ts';
import { rentServers, toRentedConfig } from '../../safety/sim/rented.ts';
import { advance, startUnattended } from '../../safety/sim/unattended.ts';
import { amber, birch, robin } from '../../support/core.ts';
import { storeItem } from './operators.ts';

/**
 * A holder whose machine another validator shares is cut off from AWS, and its node dies. The
 * machine is then lost, powered off and powered on again.
 */
export const recordSharedMachineCalls = async (onCall: OnCall): Promise<void> => {
  const world = await startUnattended({ mode: 'auto', onCall });
  void new Neighbour(world, amber);
  world.injectFault(amber, 'cutAws', 1e9);
  world.injectFault(amber, 'killNode', 1e9);
  await advance(world, 75_000);
  world.injectFault(amber, 'crash', 0);
  // The neighbour never fails over, and the machine stays off for it for two minutes.
  await advance(world, 200_000);
  // The survey records the sharing for the neighbour too.
  storeItem(world, itemKeys.fleet(), { validators: [world.config.id, neighbourId] });
  void world.lambda.invoke('Survey', {}, undefined);
  await advance(world, 2_000);
  world.scheduler.end();
};

/** A machine with two validators is lost. Their failovers are refused until the standby is back. */
export const recordLostMachineCalls = async (onCall: OnCall): Promise<void> => {
  // The recorded nodes are tagged for hub-1 only, and their guards call nothing new here.
  const skipGuards: OnCall = (call) => {
    if (!call.actor.startsWith('guard ')) onCall(call);
  };
  const world = await startFleet({ validators: 2, approveAfterMs: 5_000, onCall: skipGuards });
  world.injectFault(birch, 'freeze', 25_000);
  world.injectFault(amber, 'crash', 0);
  await advance(world, 90_000, () => !listHolders(world).includes('amber'));
  await advance(world, 15_000);
  world.scheduler.end();
};

/** A real cut confirms a standby's switch. The holder is then lost, powered off and powered on. */
export const recordRentedCalls = async (onCall: OnCall): Promise<void> => {
  const world = await startUnattended({
    mode: 'auto',
    configure: (config) => toRentedConfig(config, 'latitude'),
    onCall: (call) => {
      if (['FenceTest', 'Fence', 'Rejoin'].includes(call.actor)) onCall(call);
    },
  });
  const [holder] = rentServers(world, 'latitude').servers;
  const request = { validator: world.config.id, node: birch, by: robin, cutPower: true };
  void world.lambda.invoke('FenceTest', request, undefined);
  await advance(world, 180_000);
  world.injectFault(amber, 'crash', 0);
  await advance(world, 300_000, () => holder?.orders.includes('on') === true);
  world.scheduler.end();
};
