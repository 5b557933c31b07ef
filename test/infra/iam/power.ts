import { itemKeys } from '../../../adapters/aws/items.ts';
import type { OnCall } from '../../safety/sim/clients.ts';
import { Neighbour, neighbourId } from '../../safety/sim/neighbour.ts';
import { advance, startUnattended } from '../../safety/sim/unattended.ts';
import { amber } from '../../support/core.ts';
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
  await advance(world, 120_000);
  // The survey records the sharing for the neighbour too.
  storeItem(world, itemKeys.fleet(), { validators: [world.config.id, neighbourId] });
  void world.lambda.invoke('Survey', {}, undefined);
  await advance(world, 2_000);
  world.scheduler.end();
};
