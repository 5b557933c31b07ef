import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readFileStart } from '../../adapters/os/client-files.ts';
import { systemClock } from '../../adapters/os/clock.ts';
import { runCommand } from '../../adapters/os/commands.ts';
import type { RunOnHost } from '../../adapters/os/containers.ts';
import { replaceDurably } from '../../adapters/os/durable.ts';
import { maxScriptBytes } from '../../adapters/os/workload.ts';
import { KeyFolder } from '../../chains/shared/node/key-folder.ts';
import { ensureStopped } from '../../chains/shared/node/node.ts';
import { CheckedUnit, type StartCheck } from './checked-unit.ts';
import type { GuardConfig } from '../config/config.ts';
import { readMarker } from '../state/marker.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { ValidatorUnit, type UnitHost } from './validator-unit.ts';
import { createStopSentinel } from './stop-sentinel.ts';

/** The real machine behind `ValidatorUnit`. */

const timeoutMs = 5_000;

/** Null if the sandbox hides the file, or it is missing. */
export const readHead = (file: string): string | null => readFileStart(file, maxScriptBytes);

const hasProcess = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
};

const observationFile = (file: string): UnitHost['observation'] => {
  let unsaved: string | null = null;
  return {
    read: () => {
      try {
        return unsaved ?? readFileSync(file, 'utf8').trim();
      } catch {
        // Nothing has been observed yet.
        return '';
      }
    },
    write: (line) => {
      unsaved = line;
      try {
        replaceDurably({ file, temporary: `${file}.tmp`, text: `${line}\n`, description: file });
        unsaved = null;
      } catch (error) {
        // A full disk must not prevent a stop.
        logFailure(`Writing ${file}`, error);
      }
    },
  };
};

/** The command with which systemd runs `argv` under these unit settings, outside any sandbox. */
export const toTransientUnit = (argv: readonly string[], settings: readonly string[]): string[] => {
  // Rootless podman leaves a helper behind that its containers share.
  const properties = [`RuntimeMaxSec=${timeoutMs}ms`, 'KillMode=process', ...settings];
  return [
    ...['systemd-run', '--quiet', '--wait', '--pipe', '--collect'],
    ...properties.map((property) => `--property=${property}`),
    // `env` finds a bare name in the unit's PATH.
    ...['--', '/usr/bin/env', ...argv],
  ];
};

/**
 * @param options `isSandboxed`: the guard's own unit hides /tmp and forbids what podman
 * does, so systemd runs these commands in a transient unit.
 */
const createUnitHost = (options: {
  unit: string;
  stateDir: string;
  isSandboxed: boolean;
}): UnitHost => {
  const run: RunOnHost = (argv, settings) => {
    if (!options.isSandboxed && settings.length === 0) return runCommand(argv, { timeoutMs });
    return runCommand(toTransientUnit(argv, settings), { timeoutMs });
  };
  return {
    run,
    hasProcess,
    stopSentinel: options.isSandboxed ? createStopSentinel(options.unit) : undefined,
    readHead: async (file) => {
      const head = readHead(file);
      if (head !== null || !options.isSandboxed) return head;
      const { exitCode, stdout } = await run(['head', '-c', String(maxScriptBytes), file], []);
      return exitCode === 0 ? stdout : null;
    },
    observation: observationFile(join(options.stateDir, 'launch')),
  };
};

/** A guard that is the signer needs only a small `stopMs`, but systemd still needs its time. */
const minSystemctlMs = 3_000;

export const createValidatorUnit = (
  { unit, launches, paths, timing }: Pick<GuardConfig, 'unit' | 'launches' | 'paths' | 'timing'>,
  { isSandboxed, checkStart }: { isSandboxed: boolean; checkStart?: StartCheck | undefined },
): ValidatorUnit => {
  const options = {
    unit,
    launches,
    stopMs: timing.stopMs,
    timeoutMs: Math.max(minSystemctlMs, timing.stopMs),
    clock: systemClock,
    host: createUnitHost({ unit, stateDir: paths.stateDir, isSandboxed }),
  };
  return checkStart ? new CheckedUnit(options, checkStart) : new ValidatorUnit(options);
};

/**
 * Stops the unit and its container without a driver, and wipes the key.
 * @returns null if the validator has its own key, and is left alone.
 * @throws Error if it does not stop.
 */
export const stopUnguarded = async (config: GuardConfig): Promise<ValidatorUnit | null> => {
  const { unit, paths, timing } = config;
  if (readMarker(paths.stateDir) !== null) return null;
  const units = createValidatorUnit(config, { isSandboxed: true });
  try {
    await ensureStopped({ unit, units, stopMs: timing.stopMs, clock: systemClock });
  } finally {
    if (existsSync(paths.keyDir)) new KeyFolder(paths).empty();
  }
  return units;
};
