import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandResult } from '../../../../adapters/aws/fencing/ssm-command.ts';
import { isBoundToGuard } from '../../../../core/guard/installed-units.ts';
import { hashSettings } from '../../../../core/guard/setting-hashes.ts';
import { durationMs, type Clock } from '../../../../core/safety/time.ts';
import { readGuardConfig } from '../node/guard-run.ts';
import { currentRelease, type ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';

/**
 * A model of infra/scripts/install.sh and guard/install.sh, on a machine whose client has no key of
 * its own.
 */

export interface Job {
  readonly act: string;
  readonly nonce: string;
  /** The job may interrupt the holder. */
  readonly mayStop: boolean;
  /** The guard's new file. Without one, the node keeps its own. */
  readonly settings: ClientMachine['guardFile'] | undefined;
  /** As the guard's `--held-here`. */
  isHeldHere(): boolean;
}

export const region = 'us-east-1';

const script = readFileSync(join(import.meta.dirname, '../../../../guard/install.sh'), 'utf8');
const pollMs = durationMs(100);
/** How long the installer watches a new guard. */
const settleMs = durationMs(3_000);

/** The installer's own words, because they contain advice. */
const refuse = (machine: ClientMachine, beginning: string): CommandResult => {
  const { unit, validator } = readGuardConfig(machine);
  const [, rest] = script.split(`fail "${beginning}`);
  assert(rest !== undefined, `guard/install.sh no longer says: ${beginning}`);
  const reason = `${beginning}${rest.slice(0, rest.indexOf('"'))}`
    .replaceAll(/\$(unit|entry)\b/g, unit)
    .replaceAll('$validator', validator);
  return { outcome: 'failed', code: 'Refused', reason: `install.sh: ${reason}` };
};

/** docs/operations/keys.md#reuse-a-machine. */
export const unmask = (machine: ClientMachine): void => {
  machine.nodeMasked = false;
};

/** A shortcut for `baton node add` and a start of the client, with the chain of validators.yaml. */
export const install = (machine: ClientMachine, { file }: Deployment): void => {
  const { guardFile } = machine;
  const chain = { ...(guardFile['chain'] as object), ...(file.validators[0]['chain'] as object) };
  machine.guardFile = { ...guardFile, chain };
  machine.guardRelease = currentRelease;
  machine.guardMasked = false;
  unmask(machine);
  machine.startGuard();
  machine.systemd.start();
};

/** The guard's state folder stays. */
export const uninstall = (machine: ClientMachine): void => {
  machine.guardRelease = null;
  machine.nodeMasked = true;
  if (!machine.up) return;
  machine.systemd.stop();
  machine.stopGuardUnit(() => undefined);
};

const waitUntil = async (clock: Clock, isDone: () => boolean): Promise<void> => {
  while (!isDone()) await clock.sleep(pollMs);
};

/** A first guard stops a client that it must bind, and restarts a CometBFT node. */
const installGuard = async (machine: ClientMachine, job: Job, clock: Clock): Promise<void> => {
  const isFirst = machine.guardRelease === null;
  const isBound = isBoundToGuard(machine.options.config.chain.kind);
  if (isFirst && isBound) {
    machine.systemd.stop();
    await waitUntil(clock, () => !machine.systemd.isRunning);
  }
  const former = machine.guard;
  machine.guardFile = job.settings ?? machine.guardFile;
  machine.guardRelease = currentRelease;
  machine.guardMasked = false;
  if (former) machine.restartGuard();
  else machine.startGuard();
  await waitUntil(clock, () => machine.guard !== null && machine.guard !== former);
  await clock.sleep(settleMs);
  if (isFirst && !isBound) machine.systemd.restart(() => undefined);
};

const describeInstalled = (machine: ClientMachine, { nonce }: Job): object => ({
  nonce,
  arch: 'x86_64',
  hasNode: true,
  release: machine.guardRelease ?? '',
  config: '',
  settings:
    machine.guardRelease === null ? '' : hashSettings({ ...readGuardConfig(machine), region }),
  guard: machine.guard ? 'active' : 'inactive',
  unit: machine.systemd.isRunning ? 'active' : 'inactive',
  clientVersion: '',
  clientMark: '',
});

/** Never resolves if the machine goes down meanwhile. */
export const runInstallJob = async (machine: ClientMachine, job: Job): Promise<CommandResult> => {
  const { clock } = machine.program('installer');
  const { act, mayStop } = job;
  const isInstalled = machine.guardRelease !== null;
  assert(['look', 'guard', 'uninstall'].includes(act), `the job ${act} is not simulated`);
  if (act !== 'look' && isInstalled && !mayStop && job.isHeldHere()) {
    return { outcome: 'failed', code: 'HolderSigns', reason: 'the lease names this node' };
  }
  if (act === 'guard') {
    if (machine.nodeMasked) {
      return refuse(machine, isInstalled ? '$entry is masked: this' : '$unit is masked, as it is');
    }
    machine.options.log(`The installer installs the guard of ${machine.name}.`);
    await installGuard(machine, job, clock);
  }
  if (act === 'uninstall' && isInstalled) {
    machine.options.log(`The installer removes the guard of ${machine.name}.`);
    uninstall(machine);
    await waitUntil(clock, () => !machine.guard && !machine.systemd.isRunning);
  }
  return { outcome: 'done', output: describeInstalled(machine, job) };
};
