import { closeSync, fsyncSync, openSync, renameSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { diskReserve, type DiskReserve } from './disk-reserve.ts';
import type { Tag } from './tag.ts';

/** The file system calls, injected so that tests can check their order. */
export interface DurableDisk {
  readonly openSync: typeof openSync;
  readonly writeSync: (fd: number, text: string) => number;
  readonly fsyncSync: typeof fsyncSync;
  readonly closeSync: typeof closeSync;
  readonly renameSync: typeof renameSync;
}

export interface ReservingDisk extends DurableDisk {
  readonly reserve?: DiskReserve;
}

export const durableDisk: ReservingDisk = {
  reserve: diskReserve,
  openSync,
  writeSync: (fd, text) => writeSync(fd, text),
  fsyncSync,
  closeSync,
  renameSync,
};

const withOpen = (
  disk: DurableDisk,
  target: { file: string; flags: string; mode?: number },
  action: (fd: number) => void,
): void => {
  const fd = disk.openSync(target.file, target.flags, target.mode);
  try {
    action(fd);
  } finally {
    disk.closeSync(fd);
  }
};

/** Makes the folder's entries durable. */
export const syncFolder = (folder: string, disk: DurableDisk = durableDisk): void => {
  withOpen(disk, { file: folder, flags: 'r' }, (fd) => {
    disk.fsyncSync(fd);
  });
};

export interface Replacement {
  readonly file: string;
  readonly temporary: string;
  readonly text: string;
  /** Names the content in error messages. */
  readonly description: string;
  /** A tag to write beside the file, and its new label. */
  readonly tag?: { readonly writer: Tag; readonly label: string };
}

/** @returns true if the disk is full, and the file has come from its folder's reserve. */
const writeTemporary = (
  { temporary, text, description }: Replacement,
  disk: ReservingDisk,
  mayUseReserve: boolean,
): boolean => {
  try {
    withOpen(disk, { file: temporary, flags: 'w', mode: 0o600 }, (fd) => {
      if (disk.writeSync(fd, text) !== Buffer.byteLength(text)) {
        throw new Error(`only a part of ${description} was written to disk`);
      }
      disk.fsyncSync(fd);
    });
    return false;
  } catch (error) {
    const isFull = ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '');
    if (isFull && mayUseReserve && disk.reserve?.take(temporary, text) === true) return true;
    throw error;
  }
};

/**
 * Replaces a file atomically. On return, its content, its directory entry and its tag are all
 * durable.
 * @throws if a write fails.
 */
export const replaceDurably = (
  replacement: Replacement,
  disk: ReservingDisk = durableDisk,
): void => {
  const { file, temporary, tag } = replacement;
  const isFirstTag = tag !== undefined && !tag.writer.exists;
  // A first tag needs space of its own, so each attempt would waste a spare.
  const isReserved = writeTemporary(replacement, disk, !isFirstTag);
  // Write the first tag before the file, so that no power cut leaves a file that claims a tag but
  // has none.
  if (isFirstTag) {
    tag.writer.write(tag.label);
    syncFolder(dirname(file), disk);
  }
  if (isReserved) disk.reserve?.recycle(file);
  disk.renameSync(temporary, file);
  if (!isFirstTag) tag?.writer.write(tag.label);
  syncFolder(dirname(file), disk);
};
