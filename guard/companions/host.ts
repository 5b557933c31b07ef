import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { systemClock } from '../../adapters/os/clock.ts';
import { runCommand } from '../../adapters/os/commands.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { GuardConfig } from '../config/config.ts';
import { CompanionSupervisor, type SupervisorOptions } from './supervisor.ts';
import { CompanionUnits } from './units.ts';

/** The real machine behind the companions. */

const timeoutMs = 5_000;

/** @param signal kills a `systemctl` that hangs, which would keep the guard's process alive. */
export const openCompanionUnits = (config: GuardConfig, signal?: AbortSignal): CompanionUnits =>
  new CompanionUnits(config, (args) => runCommand(['systemctl', ...args], { timeoutMs, signal }));

/** systemd starts a companion only while this file exists (guard/systemd/companion.conf). */
export const setPermit = ({ validator }: GuardConfig, isGranted: boolean): void => {
  const file = join(process.env['BATON_ROOT'] ?? '/', 'run/baton-companions', validator, 'open');
  if (!isGranted) {
    rmSync(file, { force: true });
    return;
  }
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, '');
};

/**
 * Starts the supervisor in the background, where neither its failure nor its end concerns the guard.
 * Undefined if there are no companions.
 */
export const superviseCompanions = (
  config: GuardConfig,
  signal: AbortSignal,
  options: Pick<SupervisorOptions, 'getGate' | 'report' | 'log'>,
): CompanionSupervisor | undefined => {
  const { companions: names = [] } = config;
  if (names.length === 0) return undefined;
  const supervisor = new CompanionSupervisor({
    ...options,
    names,
    units: openCompanionUnits(config, signal),
    clock: systemClock,
    setPermit: (isGranted) => setPermit(config, isGranted),
  });
  supervisor.run(signal).catch(logAndReturn('Supervising the companion services', undefined));
  return supervisor;
};
