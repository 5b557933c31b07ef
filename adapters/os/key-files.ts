import { createHash } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  fsyncSync,
  lstatSync,
  openSync,
  readFileSync,
  unlinkSync,
  writeSync,
  constants,
} from 'node:fs';

/** The guard's own key files: readable only by root, and overwritten before deletion. */

/** Follows no symbolic link, because the client's user may have put one there. */
export const readKeyFile = (file: string): Buffer => {
  const fd = openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    return readFileSync(fd);
  } finally {
    closeSync(fd);
  }
};

export const hashKeyFile = (file: string): string => {
  const bytes = readKeyFile(file);
  const hash = createHash('sha256').update(bytes).digest('hex');
  bytes.fill(0);
  return hash;
};

/** Only for a file that the guard has put there: every hard link to it loses the content too. */
export const wipeFile = (file: string): void => {
  const { size, uid } = lstatSync(file);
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
  unlinkSync(file);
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
