import {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { syncFolder } from './durable.ts';
import { readKeyFile } from './key-files.ts';

/**
 * Where the guard keeps key files that are in its way and that it did not write:
 * STATE/set-aside/N/ORIGINAL-PATH. Only root can read them, so no client loads them.
 * infra/scripts/fence.sh uses the same layout.
 */

export const getSetAsideFolder = (stateDir: string): string => join(stateDir, 'set-aside');

const createFolders = (folder: string): void => {
  if (existsSync(folder)) return;
  createFolders(dirname(folder));
  mkdirSync(folder, { mode: 0o700 });
  syncFolder(dirname(folder));
};

const holds = (file: string, bytes: Buffer): boolean =>
  lstatSync(file).isFile() && readFileSync(file).equals(bytes);

const store = (stateDir: string, path: string, bytes: Buffer): string => {
  for (let version = 1; ; version += 1) {
    const file = join(getSetAsideFolder(stateDir), String(version), resolve(path));
    if (existsSync(file)) {
      if (holds(file, bytes)) return file;
      continue;
    }
    createFolders(dirname(file));
    const temporary = join(getSetAsideFolder(stateDir), '.partial');
    writeFileSync(temporary, bytes, { mode: 0o600, flush: true });
    if (!holds(temporary, bytes)) throw new Error(`the copy of ${path} was not written correctly`);
    renameSync(temporary, file);
    syncFolder(dirname(file));
    return file;
  }
};

/**
 * Makes a durable copy and reads it back. It never replaces an earlier one. Of a symbolic link it
 * keeps only the target's name, in PATH.link.
 * @returns the copy's path.
 */
export const copyAside = (stateDir: string, path: string): string =>
  lstatSync(path).isSymbolicLink()
    ? store(stateDir, `${path}.link`, Buffer.from(`${readlinkSync(path)}\n`))
    : store(stateDir, path, readKeyFile(path));

/** The original is not overwritten, because a hard link elsewhere may share its content. */
export const moveAside = (stateDir: string, path: string): void => {
  copyAside(stateDir, path);
  unlinkSync(path);
  syncFolder(dirname(path));
};
