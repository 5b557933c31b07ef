import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { LeaseStore } from '../../adapters/aws/lease.ts';
import { createRecords } from '../../adapters/aws/records.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { runCommand } from '../../adapters/os/commands.ts';
import { ensureStopped } from '../../chains/node.ts';
import { BatonError } from '../../core/errors.ts';
import { durationMs } from '../../core/safety/time.ts';
import { connectToAws, requireRegion } from '../aws-connection.ts';
import type { GuardConfig } from '../config.ts';
import { createValidatorUnit } from '../unit-host.ts';
import { handBack } from './hand-back.ts';
import { handOver, setUpStandby } from './hand-over.ts';
import { findUser, inspectUnitLaunch } from './launch.ts';
import type { HandOptions, NodeMachine } from './machine.ts';
import { releaseStandby } from './release-standby.ts';

/** Runs the hand-over or the hand-back on this machine, for install.sh. */

const readMs = durationMs(15_000);
/** Longer than systemd's default for a stop, so that the validator can save its state. */
const systemctlMs = 200_000;

const print = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

const systemctl = async (...args: readonly string[]): Promise<void> => {
  const { exitCode } = await runCommand(['systemctl', ...args], { timeoutMs: systemctlMs });
  if (exitCode === 0) return;
  throw new BatonError('SetupFailed', `systemctl ${args.join(' ')} failed`, {
    fix: 'See journalctl -e for the cause. Then run the same command again: it continues.',
  });
};

const createMachine = (config: GuardConfig): NodeMachine => {
  const { validator, node, unit, timing } = config;
  const units = createValidatorUnit(config, { isSandboxed: false });
  const { table } = connectToAws(config, { region: requireRegion(config), log: print });
  return {
    config,
    clock: systemClock,
    print,
    systemctl,
    property: (name, property) => units.property(name, property),
    stopValidator: async () => {
      await units.resolve();
      await systemctl('stop', unit);
      await ensureStopped({ unit, units, stopMs: timing.stopMs, clock: systemClock });
    },
    launch: () => inspectUnitLaunch(units, unit),
    findUid: async (user) => (await findUser(user))?.uid ?? null,
    readLease: () => new LeaseStore(table).read(validator, systemClock.timeout(readMs)),
    readReport: () => createRecords(table).readReport(validator, node, systemClock.timeout(readMs)),
    unitFolder: '/etc/systemd/system',
    readDropIn: () =>
      readFileSync(`/opt/baton/${validator}/current/installed/validator.conf`, 'utf8'),
  };
};

const actions: Readonly<
  Record<string, (machine: NodeMachine, options: HandOptions) => Promise<void>>
> = { over: handOver, back: handBack, standby: setUpStandby, release: releaseStandby };

/** @returns the exit code: 4 if it was refused and changed nothing, 3 if it failed halfway. */
export const runHandCommand = async (
  config: GuardConfig,
  action: string,
  options: HandOptions,
): Promise<number> => {
  try {
    const run = actions[action];
    if (!run) throw new Error(`--hand is ${action}: expected ${Object.keys(actions).join(', ')}`);
    const keyFiles = options.keyFiles.map((file) => resolve(file));
    const home = options.home === undefined ? undefined : resolve(options.home);
    await run(createMachine(config), { ...options, keyFiles, home });
    return 0;
  } catch (error) {
    const isKnown = error instanceof BatonError;
    const fix = isKnown ? error.fix : 'Remove the cause, then run the same command again.';
    process.stderr.write(`install.sh: ${(error as Error).message}.\nNext: ${fix}\n`);
    return isKnown && error.code === 'GuardRefused' ? 4 : 3;
  }
};
