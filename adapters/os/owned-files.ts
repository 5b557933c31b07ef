import {
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { durableDisk, syncFolder } from './durable.ts';

/** Root's changes to files in the folders of the validator's user. */

export const ownership = z.object({ uid: z.number(), gid: z.number(), mode: z.number() });
export type Ownership = Readonly<z.infer<typeof ownership>>;

/**
 * Acts as the owner of the file's folder, so that a link there cannot redirect root. `action` gets a
 * path through the open folder, because the owner of a container's volume may not enter its parents.
 */
export const asFolderOwner = <T>(file: string, action: (path: string) => T): T => {
  if (process.geteuid?.() !== 0) return action(file);
  const fd = openSync(dirname(file), constants.O_DIRECTORY);
  const folder = `/proc/self/fd/${fd}`;
  try {
    const { uid } = fstatSync(fd);
    if (uid !== 0) process.seteuid?.(uid);
    return action(join(folder, basename(file)));
  } catch (error) {
    if (error instanceof Error) error.message = error.message.replaceAll(folder, dirname(file));
    throw error;
  } finally {
    if (process.geteuid() !== 0) process.seteuid?.(0);
    closeSync(fd);
  }
};

export const readOwned = (file: string): Ownership & { readonly bytes: Buffer } => {
  const flags = constants.O_RDONLY | constants.O_NONBLOCK;
  const fd = asFolderOwner(file, (path) => openSync(path, flags));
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
  const suffix = '.baton-new';
  const fd = asFolderOwner(file + suffix, (temporary) => {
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
  asFolderOwner(file, (path) => renameSync(path + suffix, path));
  syncFolder(dirname(file), durableDisk);
};

export const removeOwned = (file: string): void => {
  asFolderOwner(file, (path) => rmSync(path, { force: true }));
  syncFolder(dirname(file), durableDisk);
};

/** Writes a file that only root can read, and reads it back. */
export const writePrivate = (file: string, bytes: Buffer): void => {
  const { uid, gid } = statSync(dirname(file));
  writeOwned(file, bytes, { uid, gid, mode: 0o600 });
  if (!readFileSync(file).equals(bytes)) throw new Error(`${file} was not written correctly`);
};
