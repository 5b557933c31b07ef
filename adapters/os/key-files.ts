import {
  chmodSync,
  closeSync,
  fsyncSync,
  lstatSync,
  openSync,
  readdirSync,
  rmdirSync,
  unlinkSync,
  writeSync,
  constants,
  type Stats,
} from 'node:fs';
import { join } from 'node:path';

/** Key files in a tmpfs folder: readable only by root, and overwritten before deletion. */

const maxDepth = 8;

const wipeFile = (file: string, { size, uid }: Stats): void => {
  // The guard may write to another user's file, but not change its mode.
  if (uid === process.getuid?.()) chmodSync(file, 0o600);
  const fd = openSync(file, constants.O_RDWR | constants.O_NOFOLLOW);
  try {
    const zeros = Buffer.alloc(Math.min(size, 65_536));
    for (let offset = 0; offset < size; offset += zeros.length) {
      writeSync(fd, zeros, 0, Math.min(zeros.length, size - offset), offset);
    }
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
};

/**
 * Empties the folder, including anything that a validator left in it. Symbolic links are not
 * followed, because they may point anywhere.
 * @throws if something remains.
 */
export const wipe = (folder: string, depth = 0): void => {
  if (depth > maxDepth) throw new Error(`${folder} is too deep to be wiped`);
  for (const name of readdirSync(folder)) {
    const path = join(folder, name);
    const stats = lstatSync(path);
    if (stats.isDirectory()) {
      wipe(path, depth + 1);
      rmdirSync(path);
      continue;
    }
    if (stats.isFile()) wipeFile(path, stats);
    unlinkSync(path);
  }
};

/**
 * Creates a new file, which no other process can already have open.
 * @throws if it exists, or if the write is incomplete.
 */
export const writeNew = (file: string, content: Buffer | string): void => {
  const bytes = Buffer.from(content);
  const fd = openSync(file, 'wx', 0o400);
  try {
    if (writeSync(fd, bytes) !== bytes.length) {
      throw new Error(`${file} was not written completely`);
    }
  } finally {
    // Wipe this copy. The caller wipes its own.
    bytes.fill(0);
    closeSync(fd);
  }
};
