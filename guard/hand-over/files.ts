import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { durableDisk, syncFolder } from '../../adapters/os/durable.ts';
import { getKeptFolder, writeRecord, type HandOverRecord, type KeptFile } from './record.ts';

/** Root's changes to files in the folders of the validator's user. */

export type Ownership = Pick<KeptFile, 'uid' | 'gid' | 'mode'>;

/** Acts as the owner of the file's folder, so that a link there cannot redirect root. */
export const asFolderOwner = <T>(file: string, action: () => T): T => {
  const { uid } = statSync(dirname(file));
  if (process.geteuid?.() !== 0 || uid === 0) return action();
  process.seteuid?.(uid);
  try {
    return action();
  } finally {
    process.seteuid?.(0);
  }
};

export const readOwned = (file: string): Ownership & { readonly bytes: Buffer } => {
  const flags = constants.O_RDONLY | constants.O_NONBLOCK;
  const fd = asFolderOwner(file, () => openSync(file, flags));
  try {
    const facts = fstatSync(fd);
    if (!facts.isFile()) throw new Error(`${file} is not a regular file`);
    return { bytes: readFileSync(fd), uid: facts.uid, gid: facts.gid, mode: facts.mode & 0o777 };
  } finally {
    closeSync(fd);
  }
};

/** Replaces the file atomically and durably. */
export const writeOwned = (file: string, content: Buffer | string, owner: Ownership): void => {
  const temporary = `${file}.baton-new`;
  const fd = asFolderOwner(file, () => {
    rmSync(temporary, { force: true });
    return openSync(temporary, 'wx', 0o600);
  });
  try {
    writeFileSync(fd, content);
    fchownSync(fd, owner.uid, owner.gid);
    fchmodSync(fd, owner.mode);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
  asFolderOwner(file, () => renameSync(temporary, file));
  syncFolder(dirname(file), durableDisk);
};

export const removeOwned = (file: string): void => {
  asFolderOwner(file, () => rmSync(file, { force: true }));
  syncFolder(dirname(file), durableDisk);
};

/** Writes a file that only root can read, and reads it back. */
export const writePrivate = (file: string, bytes: Buffer): void => {
  const { uid, gid } = statSync(dirname(file));
  writeOwned(file, bytes, { uid, gid, mode: 0o600 });
  if (!readFileSync(file).equals(bytes)) throw new Error(`${file} was not written correctly`);
};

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
