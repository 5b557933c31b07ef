import type { closeSync, fsyncSync, openSync, renameSync, rmSync, Stats } from 'node:fs';

/** The file system calls, injected so that tests can check their order and cut the power. */

export interface SyncingDisk {
  readonly openSync: typeof openSync;
  readonly writeSync: (fd: number, text: string) => number;
  readonly fsyncSync: typeof fsyncSync;
  readonly closeSync: typeof closeSync;
  readonly renameSync: typeof renameSync;
}

export type EntryStats = Pick<Stats, 'isFile' | 'nlink' | 'size' | 'ctimeMs'>;

/** All that the replacement of a file needs, also on a full disk. */
export interface DurableDisk extends SyncingDisk {
  /** Undefined if there is no such entry. */
  readonly lstatSync: (path: string) => EntryStats | undefined;
  readonly linkSync: (file: string, name: string) => void;
  readonly ftruncateSync: (fd: number, bytes: number) => void;
  readonly fdatasyncSync: (fd: number) => void;
  readonly rmSync: typeof rmSync;
}

/** Opens a file or folder, applies the change, and syncs it. A new file is private. */
export const syncAfter = (
  disk: SyncingDisk,
  { path, flags }: { readonly path: string; readonly flags: string },
  change?: (fd: number) => void,
): void => {
  const fd = disk.openSync(path, flags, 0o600);
  try {
    change?.(fd);
    disk.fsyncSync(fd);
  } finally {
    disk.closeSync(fd);
  }
};

export interface Content {
  readonly text: string;
  /** Names the content in error messages. */
  readonly description: string;
}

export const writeWhole = (disk: SyncingDisk, fd: number, { text, description }: Content): void => {
  if (disk.writeSync(fd, text) === Buffer.byteLength(text)) return;
  throw new Error(`only a part of ${description} was written to disk`);
};
