import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, lstatSync } from 'node:fs';
import { join } from 'node:path';
import { BatonError } from '../../../core/errors.ts';
import { formatList } from '../../../core/format.ts';
import { samconfigFile } from '../../io/samconfig.ts';
import { defaultFile } from '../../operations/discovery/fleet.ts';

/** Writes the ejected folder. */

const cannotWrite = (folder: string, cause: unknown): BatonError =>
  new BatonError('InputInvalid', `${folder} cannot take the stack: ${(cause as Error).message}`, {
    cause,
    field: 'FOLDER',
    fix: 'Name a new folder: baton eject FOLDER',
  });

const listNewPaths = (from: string, folder: string): string[] =>
  [...readdirSync(from), defaultFile].map((name) => join(folder, name));

/** @throws BatonError InputInvalid if the stack would replace something. */
export const requireRoom = (from: string, folder: string): void => {
  try {
    const taken = listNewPaths(from, folder).filter((path) =>
      lstatSync(path, { throwIfNoEntry: false }),
    );
    if (taken.length > 0) throw new Error(`that would replace ${formatList(taken)}`);
  } catch (cause) {
    throw cannotWrite(folder, cause);
  }
};

/** While a signal has a listener, it does not end the process. The work takes under a second. */
const withoutInterruption = async (work: () => Promise<void>): Promise<void> => {
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  const ignore = (): void => undefined;
  for (const signal of signals) process.on(signal, ignore);
  try {
    await work();
  } finally {
    for (const signal of signals) process.off(signal, ignore);
  }
};

/**
 * Writes everything or nothing.
 * @param finish adds the operator's own files to the copy.
 * @throws BatonError InputInvalid.
 */
export const createFolder = (
  from: string,
  folder: string,
  finish: () => Promise<void>,
): Promise<void> =>
  withoutInterruption(async () => {
    requireRoom(from, folder);
    let written: string[] = [];
    try {
      const created = mkdirSync(folder, { recursive: true });
      written = created === undefined ? listNewPaths(from, folder) : [created];
      cpSync(from, folder, { recursive: true });
      await finish();
    } catch (cause) {
      for (const path of written) rmSync(path, { recursive: true, force: true });
      throw cannotWrite(folder, cause);
    }
  });

/** @throws BatonError InputInvalid. */
export const updateFolder = (from: string, folder: string): Promise<void> =>
  withoutInterruption(async () => {
    const filter = (_from: string, to: string): boolean =>
      !(to.endsWith(samconfigFile) && existsSync(to));
    try {
      cpSync(from, folder, { recursive: true, filter });
    } catch (cause) {
      throw cannotWrite(folder, cause);
    }
  });
