import {
  closeSync,
  fdatasyncSync,
  fsync,
  fsyncSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  openSync,
  renameSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { keepAsSpare, takeSpare } from './disk-reserve.ts';
import { syncAfter, writeWhole, type Content, type DurableDisk, type SyncingDisk } from './disk.ts';
import type { Recycler } from './recycler.ts';
import type { Tag } from './tag.ts';

export const durableDisk: DurableDisk = {
  openSync,
  writeSync: (fd, text) => writeSync(fd, text),
  fsyncSync,
  closeSync,
  renameSync,
  lstatSync: (path) => lstatSync(path, { throwIfNoEntry: false }),
  linkSync,
  ftruncateSync,
  fdatasyncSync,
  rmSync,
};

/** Makes the folder's entries durable. */
export const syncFolder = (folder: string, disk: SyncingDisk = durableDisk): void => {
  syncAfter(disk, { path: folder, flags: 'r' });
};

export interface Replacement extends Content {
  readonly file: string;
  readonly temporary: string;
  /** A tag to write beside the file, and its new label. */
  readonly tag?: { readonly writer: Tag; readonly label: string };
  /** For a file that is replaced often, and in a hurry. */
  readonly recycler?: Recycler | undefined;
}

/** @returns true if the disk is full, and the file has come from its folder's reserve. */
const writeTemporary = (
  replacement: Replacement,
  disk: DurableDisk,
  mayUseReserve: boolean,
): boolean => {
  const { temporary } = replacement;
  try {
    syncAfter(disk, { path: temporary, flags: 'w' }, (fd) => writeWhole(disk, fd, replacement));
    return false;
  } catch (error) {
    const isFull = ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '');
    if (isFull && mayUseReserve && takeSpare(temporary, replacement, disk)) return true;
    throw error;
  }
};

/**
 * Replaces a file atomically. On return, its content, its directory entry and its tag are all
 * durable.
 * @throws if a write fails.
 */
export const replaceDurably = (replacement: Replacement, disk: DurableDisk = durableDisk): void => {
  const { file, temporary, tag, recycler } = replacement;
  const isFirstTag = tag !== undefined && !tag.writer.exists;
  const recycled = recycler?.take(replacement) ?? null;
  // A first tag needs space of its own, so each attempt would waste a spare.
  const isReserved = recycled === null && writeTemporary(replacement, disk, !isFirstTag);
  // Write the first tag before the file, so that no power cut leaves a file that claims a tag but
  // has none.
  if (isFirstTag) {
    tag.writer.write(tag.label);
    syncFolder(dirname(file), disk);
  }
  const replace = (): void => {
    disk.renameSync(recycled ?? temporary, file);
    if (!isFirstTag) tag?.writer.write(tag.label);
    syncFolder(dirname(file), disk);
  };
  if (isReserved) keepAsSpare(file, disk);
  if (recycler && !isReserved) recycler.keepThrough(recycled, replace);
  else replace();
};

/** Resolves once another thread has synced the file. */
export type BackgroundSync = (fd: number) => Promise<void>;

export const syncInBackground: BackgroundSync = promisify(fsync);

/** Like `replaceDurably` without a tag or a reserve, but no vote waits for its syncs. */
export const replaceInBackground = async (
  replacement: Omit<Replacement, 'tag' | 'recycler'>,
  disk: DurableDisk,
  sync: BackgroundSync,
): Promise<void> => {
  const { file, temporary } = replacement;
  const syncPath = async (path: string, content?: Content): Promise<void> => {
    const fd = disk.openSync(path, content ? 'w' : 'r', 0o600);
    try {
      if (content) writeWhole(disk, fd, content);
      await sync(fd);
    } finally {
      disk.closeSync(fd);
    }
  };
  await syncPath(temporary, replacement);
  disk.renameSync(temporary, file);
  await syncPath(dirname(file));
};
