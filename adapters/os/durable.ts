import { closeSync, fsyncSync, openSync, renameSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Tag } from './tag.ts';

/** The calls to the disk, so that their order can be tested. */
export interface DurableDisk {
  readonly openSync: typeof openSync;
  readonly writeSync: (fd: number, text: string) => number;
  readonly fsyncSync: typeof fsyncSync;
  readonly closeSync: typeof closeSync;
  readonly renameSync: typeof renameSync;
}

export const durableDisk: DurableDisk = {
  openSync,
  writeSync: (fd, text) => writeSync(fd, text),
  fsyncSync,
  closeSync,
  renameSync,
};

const withOpen = (
  disk: DurableDisk,
  of: { file: string; flags: string; mode?: number },
  act: (fd: number) => void,
): void => {
  const fd = disk.openSync(of.file, of.flags, of.mode);
  try {
    act(fd);
  } finally {
    disk.closeSync(fd);
  }
};

/** What is in this folder, and under which names, is on the disk when it returns. */
export const syncFolder = (folder: string, disk: DurableDisk = durableDisk): void => {
  withOpen(disk, { file: folder, flags: 'r' }, (fd) => {
    disk.fsyncSync(fd);
  });
};

export interface Replacement {
  readonly file: string;
  readonly temporary: string;
  readonly text: string;
  /** What is written, for the error. */
  readonly what: string;
  /** Says beside the file what it says last. */
  readonly tag?: { readonly of: Tag; readonly word: string };
}

/**
 * Replaces a file as a whole: its content and then its name in the folder are on the disk when it
 * returns, and its tag with it.
 * @throws when the disk did not take it.
 */
export const replaceDurably = (
  { file, temporary, text, what, tag }: Replacement,
  disk: DurableDisk = durableDisk,
): void => {
  withOpen(disk, { file: temporary, flags: 'w', mode: 0o600 }, (fd) => {
    if (disk.writeSync(fd, text) !== Buffer.byteLength(text)) {
      throw new Error(`the disk took only a part of ${what}`);
    }
    disk.fsyncSync(fd);
  });
  // A file that says that it has a tag is never without one, wherever the power goes.
  const isFirst = tag !== undefined && !tag.of.isThere;
  if (isFirst) {
    tag.of.write(tag.word);
    syncFolder(dirname(file), disk);
  }
  disk.renameSync(temporary, file);
  if (!isFirst) tag?.of.write(tag.word);
  syncFolder(dirname(file), disk);
};
