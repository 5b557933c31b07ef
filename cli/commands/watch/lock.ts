import { once } from 'node:events';
import { chmodSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { connect } from 'node:net';
import { getSocketPath } from '../../operations/local-watch/paths.ts';

/**
 * Locks a file by listening on a socket beside it. Unlike a process id in a file, this cannot outlive
 * its owner, and it holds between containers that share the folder.
 */

const hasCode = (error: unknown, ...codes: string[]): boolean =>
  codes.includes(String((error as NodeJS.ErrnoException).code));

const tryListen = async (path: string): Promise<Server | null> => {
  const server = createServer().unref();
  try {
    await once(server.listen(path), 'listening');
    // Whoever can connect can silence the watch.
    if (process.platform !== 'win32') chmodSync(path, 0o600);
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
 * @returns the server that holds the lock until it closes, or null if another process has the lock.
 */
export const tryLock = async (file: string): Promise<Server | null> => {
  const path = getSocketPath(file);
  let server = await tryListen(path);
  if (server === null && !(await isHeld(path))) {
    rmSync(path, { force: true });
    server = await tryListen(path);
  }
  return server;
};
