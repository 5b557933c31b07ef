import { closeSync, fsyncSync, openSync, renameSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Tag } from './tag.ts';

/** The file system calls, injected so that tests can check their order. */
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

/**
 * Replaces a file atomically. On return, its content, its directory entry and its tag are all
 * durable.
 * @throws if a write fails.
 */
export const replaceDurably = (
  { file, temporary, text, description, tag }: Replacement,
  disk: DurableDisk = durableDisk,
): void => {
  withOpen(disk, { file: temporary, flags: 'w', mode: 0o600 }, (fd) => {
    if (disk.writeSync(fd, text) !== Buffer.byteLength(text)) {
      throw new Error(`only a part of ${description} was written to disk`);
    }
    disk.fsyncSync(fd);
  });
  // Write the first tag before the file, so that no power cut leaves a file that claims a tag but
  // has none.
  const isFirstTag = tag !== undefined && !tag.writer.exists;
  if (isFirstTag) {
    tag.writer.write(tag.label);
    syncFolder(dirname(file), disk);
  }
  disk.renameSync(temporary, file);
  if (!isFirstTag) tag?.writer.write(tag.label);
  syncFolder(dirname(file), disk);
};
