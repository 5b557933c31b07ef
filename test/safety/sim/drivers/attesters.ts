import { runFenceCommand, type Attester } from '../attester.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';

/** The operators who get a request for an attestation. */

/**
 * - `powers-off` and `fences` do what the request says.
 * - `careless` only ends the client, and later starts it as a standby.
 * - `absent` never answers.
 */
export type AttesterKind = 'powers-off' | 'fences' | 'careless' | 'absent';

/** docs/promises.md covers a client that stays down for 15 s. The guard must also notice its end. */
const minDownMs = 20_000;
/** It excludes a stop while the guard carries out an operator's restart. */
const restartMs = 10_000;
const pollMs = 200;

/** `then` learns whether the operator saw it succeed. */
type Ending = (
  machine: ClientMachine,
  deployment: Deployment,
  then: (isDown: boolean) => void,
) => void;

const stop: Ending = ({ systemd }, _, then) => systemd.stop(({ exitCode }) => then(exitCode === 0));

const killAndStop: Ending = (machine, deployment, then) => {
  machine.systemd.kill();
  deployment.after(deployment.world.random.between(0, 3_000), () =>
    stop(machine, deployment, then),
  );
};

const terminate: Ending = (machine, deployment, then) => {
  const { process, systemd } = machine;
  const { pid } = process;
  if (!process.isServing) return stop(machine, deployment, then);
  systemd.kill('SIGTERM');
  const look = (): void => {
    if (process.pid === pid && process.isStopping) deployment.after(pollMs, look);
    else then(process.stage === 'down');
  };
  look();
};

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

  const beCareless: Attester = (node, request, attest) => {
    const machine = node as ClientMachine;
    const { systemd } = machine;
    const retry = (): void => deployment.after(restartMs, () => beCareless(node, request, attest));
    if (!machine.up) return powerOff(machine, request, attest);
    if (deployment.nowMs - deployment.startedByHandMs < restartMs) return retry();
    const end = random.pick([stop, stop, killAndStop, terminate]);
    world.log(`An operator only ends the client of ${machine.name}: ${end.name}.`);
    deployment.keptDown.add(systemd);
    deployment.extraStarts += 1;
    end(machine, deployment, (isDown) => {
      if (!isDown) return retry();
      attest('fenced');
      deployment.after(minDownMs, () => {
        deployment.keptDown.delete(systemd);
        deployment.startClientAfter(random.between(0, 60_000), machine);
      });
    });
  };

  return { 'powers-off': powerOff, fences: fence, careless: beCareless, absent: () => {} }[kind];
};
