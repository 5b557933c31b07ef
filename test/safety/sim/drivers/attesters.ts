import { runFenceCommand, type Attester } from '../attester.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';

/** The operators who get a request for an attestation. */

/**
 * - `powers-off` and `fences` do what the request says.
 * - `careless` only stops the client, and later starts it as a standby.
 * - `absent` never answers.
 */
export type AttesterKind = 'powers-off' | 'fences' | 'careless' | 'absent';

/** docs/promises.md covers a client that stays down for 15 s. The guard must also notice its end. */
const minDownMs = 20_000;

export const createAttester = (deployment: Deployment, kind: AttesterKind): Attester => {
  const { hosting, world } = deployment;
  const { random } = world;

  const powerOff: Attester = (machine, _request, attest) => {
    hosting.setPower(machine, false);
    attest('off');
    deployment.after(random.between(30_000, 120_000), () => hosting.setPower(machine, true));
  };

  const fence: Attester = (machine, request, attest) =>
    runFenceCommand(machine, request, {
      onSuccess: () => attest('fenced'),
      otherwise: () => powerOff(machine, request, attest),
    });

  const stopClient = (machine: ClientMachine, onStopped: () => void): void => {
    world.log(`An operator only stops the client of ${machine.name}.`);
    const { systemd } = machine;
    deployment.keptDown.add(systemd);
    deployment.extraStarts += 1;
    systemd.stop(() => {
      onStopped();
      deployment.after(minDownMs, () => {
        deployment.keptDown.delete(systemd);
        deployment.startClientAfter(random.between(0, 60_000), machine);
      });
    });
  };

  /** The promises exclude a stop between a first crash and the restart, which leaves no trace. */
  const beCareless: Attester = (node, request, attest) => {
    const machine = node as ClientMachine;
    if (!machine.up) return powerOff(machine, request, attest);
    const { stage, recentCrashes, pid } = machine.process;
    const stop = (): void => stopClient(machine, () => attest('fenced'));
    if (stage !== 'down' || recentCrashes >= 2) return stop();
    deployment.after(minDownMs, () => {
      if (machine.up && machine.process.pid === pid) stop();
      else beCareless(machine, request, attest);
    });
  };

  return { 'powers-off': powerOff, fences: fence, careless: beCareless, absent: () => {} }[kind];
};
