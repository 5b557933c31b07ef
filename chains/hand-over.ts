import { resolve } from 'node:path';
import { findFlag, type Launch } from './client-check.ts';
import type { DriverConfig, Health } from './driver.ts';
import type { RunProgram } from './node.ts';

/** What the guard must know about a chain's client while that client has its own key. */

export interface UnitLaunch extends Launch {
  /** The arguments of `ExecStart` alone: what the next start will use. */
  readonly configuredArgs: readonly string[];
  readonly workingDirectory: string;
  /** The home folder of the unit's user; null if it is unknown or the client is in a container. */
  readonly userHome: string | null;
  /** The names in a folder; empty if it cannot be read. */
  readonly list: (folder: string) => readonly string[];
}

export type Progress = Pick<Health, 'synced' | 'height'>;

export interface HandOverRules {
  /** Unlike `Driver.health`, this never acts on a client that has the key. */
  readProgress(config: DriverConfig, run: RunProgram, signal: AbortSignal): Promise<Progress>;
  /** The files and folders from which the client loads a key. */
  listKeyPlaces(config: DriverConfig, launch: UnitLaunch): string[];
  /** `possible`: a key file that does not show its public key. */
  recognize(
    config: DriverConfig,
    file: { readonly name: string; readonly text: string },
  ): 'key' | 'possible' | 'other';
  /** Folders that the guard may wipe. The hand-over keeps all their files, passwords included. */
  listWipedFolders?(config: DriverConfig): readonly string[];
  /** What the operator must change before the hand-over, as instructions. */
  listMissingSteps(config: DriverConfig, launch: UnitLaunch): string[];
}

/** The absolute paths given to these flags, by the unit or by its running processes. */
export const listFlagPaths = (launch: UnitLaunch, flags: readonly string[]): string[] => {
  const values = launch.args.flatMap((_, index) =>
    flags.flatMap(
      (flag) => findFlag({ ...launch, args: launch.args.slice(0, index + 2) }, flag) ?? [],
    ),
  );
  return [...new Set(values)]
    .filter((value) => value !== '' && !value.includes('$'))
    .map((value) => resolve(launch.workingDirectory, value));
};

/** The value that the next start gives to a flag. */
export const findConfiguredFlag = (launch: UnitLaunch, flag: string): string | undefined =>
  findFlag({ ...launch, args: launch.configuredArgs }, flag);
