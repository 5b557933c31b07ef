import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hashJson } from '../../../core/canonical.ts';

/**
 * Locks a file by listening on a socket beside it. Unlike a process id in a file, this cannot outlive
 * its owner, and it holds between containers that share the folder.
 */

/** macOS allows 103 bytes, and Linux 107. */
const maxSocketPathBytes = 103;

const getSocketPath = (file: string): string => {
  const name = `baton-${hashJson(file).slice(0, 16)}.lock`;
  if (process.platform === 'win32') return `\\\\.\\pipe\\${name}`;
  const beside = `${file}.lock`;
  return Buffer.byteLength(beside) <= maxSocketPathBytes ? beside : join(tmpdir(), name);
};

const hasCode = (error: unknown, ...codes: string[]): boolean =>
  codes.includes(String((error as NodeJS.ErrnoException).code));

const tryListen = async (path: string): Promise<Server | null> => {
  const server = createServer((socket) => socket.destroy()).unref();
  try {
    await once(server.listen(path), 'listening');
    return server;
  } catch (error) {
    if (hasCode(error, 'EADDRINUSE')) return null;
    throw error;
  }
};

const isHeld = async (path: string): Promise<boolean> => {
  const socket = connect(path);
  try {
    await once(socket, 'connect');
    return true;
  } catch (error) {
    if (hasCode(error, 'ECONNREFUSED', 'ENOENT')) return false;
    throw error;
  } finally {
    socket.destroy();
  }
};

/**
 * @param file an absolute path without symbolic links.
 * @returns the function that unlocks it, or null if another process has the lock.
 */
export const tryLock = async (file: string): Promise<(() => void) | null> => {
  const path = getSocketPath(file);
  let server = await tryListen(path);
  if (server === null && !(await isHeld(path))) {
    rmSync(path, { force: true });
    server = await tryListen(path);
  }
  return server && (() => void server.close());
};
