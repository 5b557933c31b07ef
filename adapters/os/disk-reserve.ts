import {
  closeSync,
  fsyncSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { logFailure } from './failure-log.ts';

/**
 * Spare files that let a folder's small files be replaced on a full disk. Space that is freed would
 * go to whatever has filled the disk, so none is: a spare is overwritten in place, and the file that
 * it replaces becomes a spare. A copy-on-write file system may refuse even that.
 */
export interface DiskReserve {
  /** Creates the spares that this folder lacks, as far as there is space. */
  fill(folder: string): void;
  /** Moves a spare to `temporary`, with `text` synced in it. False if none can hold the text. */
  take(temporary: string, text: string): boolean;
  /** Keeps the space of a file that is about to be replaced. */
  recycle(file: string): void;
}

/** One block, which every file that is not empty has. */
const spareBytes = 4_096;
/** A file's first version uses one up, and a guard has about a dozen files. */
const spareCount = 32;

/** Not in a subfolder: XFS gives a folder with few entries no block, so a rename could need one. */
const listSlots = (folder: string): string[] =>
  Array.from({ length: spareCount }, (_, index) => join(folder, `.spare-${index}`));

const stat = (path: string) => lstatSync(path, { throwIfNoEntry: false });

/** A second link belongs to a backup, or to a file whose replacement was interrupted. */
const isSpare = (slot: string): boolean => {
  const stats = stat(slot);
  return stats !== undefined && stats.isFile() && stats.nlink === 1 && stats.size > 0;
};

/** A reader may still have the latest one open. */
const findOldestSpare = (folder: string): string | undefined =>
  listSlots(folder)
    .filter(isSpare)
    .sort((first, second) => (stat(first)?.ctimeMs ?? 0) - (stat(second)?.ctimeMs ?? 0))[0];

const syncAfter = (path: string, flags: string, change?: (fd: number) => void): void => {
  const fd = openSync(path, flags);
  try {
    change?.(fd);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
};

export const diskReserve: DiskReserve = {
  fill: (folder) => {
    try {
      for (const slot of listSlots(folder).filter((path) => !isSpare(path))) {
        rmSync(slot, { force: true });
        writeFileSync(slot, Buffer.alloc(spareBytes, ' '), { flag: 'wx', mode: 0o600 });
      }
    } catch (error) {
      logFailure(`Reserving space in ${folder}`, error);
    }
  },

  take: (temporary, text) => {
    const bytes = Buffer.from(text);
    const spare = findOldestSpare(dirname(temporary));
    if (spare === undefined || bytes.length > spareBytes) return false;
    renameSync(spare, temporary);
    // Otherwise a power cut could give the spare its former name back, with this text.
    syncAfter(dirname(temporary), 'r');
    syncAfter(temporary, 'r+', (fd) => {
      writeFileSync(fd, bytes);
      ftruncateSync(fd, bytes.length);
    });
    return true;
  },

  recycle: (file) => {
    try {
      const slot = listSlots(dirname(file)).find((path) => stat(path) === undefined);
      if (slot !== undefined && isSpare(file)) linkSync(file, slot);
    } catch (error) {
      logFailure(`Keeping the space of ${file}`, error);
    }
  },
};
