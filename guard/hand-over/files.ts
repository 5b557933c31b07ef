import { existsSync, lstatSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  readOwned,
  removeOwned,
  writeOwned,
  writePrivate,
  type Ownership,
} from '../../adapters/os/owned-files.ts';
import { getKeptFolder, writeRecord, type HandOverRecord, type KeptFile } from './record.ts';

/** The first of `file`, `file.1`, … that is free or has this content already. */
const findFreeName = (file: string, bytes: Buffer): string => {
  for (let number = 0; ; number += 1) {
    const name = number === 0 ? file : `${file}.${number}`;
    if (!existsSync(name) || readOwned(name).bytes.equals(bytes)) return name;
  }
};

/** Writes a key file. Another key in its place is saved beside it, because no key is ever deleted. */
export const restoreKeyFile = (file: string, key: Buffer, owner: Ownership): void => {
  if (lstatSync(file, { throwIfNoEntry: false })?.isFile() === true) {
    const { bytes, ...ownership } = readOwned(file);
    if (!bytes.equals(key)) writeOwned(findFreeName(`${file}.unused`, bytes), bytes, ownership);
  }
  writeOwned(file, key, owner);
};

/**
 * Moves key files to the guard's state folder. An original is removed only after its copy has been
 * read back and recorded, and no copy is ever overwritten.
 */
export const keepFiles = (
  stateDir: string,
  record: HandOverRecord,
  paths: readonly string[],
): HandOverRecord => {
  const added = paths.map((path, index): KeptFile => {
    const { bytes, ...ownership } = readOwned(path);
    const name = `${record.files.length + index}-${basename(path)}`;
    const kept = findFreeName(join(getKeptFolder(stateDir), name), bytes);
    writePrivate(kept, bytes);
    bytes.fill(0);
    return { path, kept, ...ownership };
  });
  const next = { ...record, files: [...record.files, ...added] };
  writeRecord(stateDir, next);
  for (const path of paths) removeOwned(path);
  return next;
};
