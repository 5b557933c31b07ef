import { dirname, join } from 'node:path';
import { syncAfter, writeWhole, type Content, type DurableDisk, type EntryStats } from './disk.ts';
import { logFailure } from './failure-log.ts';

/**
 * Spare files that let a folder's small files be replaced on a full disk. Space that is freed would
 * go to whatever has filled the disk, so none is: a spare is overwritten in place, and the file that
 * it replaces becomes a spare. A copy-on-write file system may refuse even that.
 */

/** One block, which every file that is not empty has. */
const spareBytes = 4_096;
/** A file's first version uses one up, and a guard has about a dozen files. */
const spareCount = 32;
const filler: Content = { text: ' '.repeat(spareBytes), description: 'a spare file' };

/** Not in a subfolder: XFS gives a folder with few entries no block, so a rename could need one. */
const listSlots = (folder: string): string[] =>
  Array.from({ length: spareCount }, (_, index) => join(folder, `.spare-${index}`));

/** A second link belongs to a backup, or to a file whose replacement was interrupted. */
export const isSpare = (stats: EntryStats | undefined): stats is EntryStats =>
  stats !== undefined && stats.isFile() && stats.nlink === 1 && stats.size > 0;

/** A reader may still have the latest one open. */
const findOldestSpare = (folder: string, disk: DurableDisk): string | undefined => {
  const spares = listSlots(folder).flatMap((slot) => {
    const stats = disk.lstatSync(slot);
    return isSpare(stats) ? [{ slot, changedAtMs: stats.ctimeMs }] : [];
  });
  return spares.sort((first, second) => first.changedAtMs - second.changedAtMs)[0]?.slot;
};

/** Creates the spares that this folder lacks, as far as there is space. */
export const fillReserve = (folder: string, disk: DurableDisk): void => {
  try {
    const missing = listSlots(folder).filter((slot) => !isSpare(disk.lstatSync(slot)));
    for (const path of missing) {
      disk.rmSync(path, { force: true });
      // A power cut would leave an unsynced spare empty, and so without its block.
      syncAfter(disk, { path, flags: 'wx' }, (fd) => writeWhole(disk, fd, filler));
    }
    if (missing.length > 0) syncAfter(disk, { path: folder, flags: 'r' });
  } catch (error) {
    logFailure(`Reserving space in ${folder}`, error);
  }
};

/** Moves a spare to `temporary`, with the content synced in it. False if none can hold it. */
export const takeSpare = (temporary: string, content: Content, disk: DurableDisk): boolean => {
  const bytes = Buffer.byteLength(content.text);
  const spare = findOldestSpare(dirname(temporary), disk);
  if (spare === undefined || bytes > spareBytes) return false;
  disk.renameSync(spare, temporary);
  // Otherwise a power cut could give the spare its former name back, with this text.
  syncAfter(disk, { path: dirname(temporary), flags: 'r' });
  syncAfter(disk, { path: temporary, flags: 'r+' }, (fd) => {
    writeWhole(disk, fd, content);
    disk.ftruncateSync(fd, bytes);
  });
  return true;
};

/** Keeps the space of a file that is about to be replaced. */
export const keepAsSpare = (file: string, disk: DurableDisk): void => {
  try {
    const slot = listSlots(dirname(file)).find((path) => disk.lstatSync(path) === undefined);
    if (slot !== undefined && isSpare(disk.lstatSync(file))) disk.linkSync(file, slot);
  } catch (error) {
    logFailure(`Keeping the space of ${file}`, error);
  }
};
