import { publicKey } from '../../test/safety/sim/enrolment.ts';
import type { Daemon } from '../../test/safety/sim/node/guard-run.ts';
import type { Machine } from '../../test/safety/sim/node/machine.ts';
import { advance, createUnattended } from '../../test/safety/sim/unattended.ts';
import type { World } from '../../test/safety/sim/world.ts';

/** The baseline: the same chain and the same machine, with a key file and without Baton. */

const warmUpMs = 10_000;

const refuseGuard = (): never => {
  throw new Error('a node without Baton has no guard');
};

/** Signs whatever it is asked to, as long as it can write its state file. */
const createKeyFileDaemon = (machine: Machine): Daemon => ({
  guardFile: {},
  publicKey,
  requestSignature: (duty) => {
    if (!machine.disk.full) machine.options.onSigned(duty, 'key file', publicKey);
  },
  openUnit: refuseGuard,
  openSuccession: refuseGuard,
  setStartLock: refuseGuard,
  hostGuard: (_proc, guard) => guard(),
  fence: () => false,
  onBoot: () => undefined,
  onPowerLoss: () => undefined,
  onGuardExit: () => undefined,
});

/** Only the holder's machine exists. No guard and no watcher runs. */
export const startPlainNode = async (seed: number): Promise<World> => {
  const world = await createUnattended({ mode: 'auto', seed });
  const node = world.machine(world.lease().holder);
  for (const machine of world.machines.values()) machine.destroyed = machine !== node;
  node.guardMasked = true;
  node.daemon = createKeyFileDaemon(node);
  node.boot();
  world.chain.start();
  await advance(world, warmUpMs);
  return world;
};
