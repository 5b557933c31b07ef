import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import type { LayoutContext } from '../../interface/node/layout.ts';
import { parseNode } from '../config.ts';
import { withOwnRpc } from './layout.ts';
import { readLoadedKey } from './node-status.ts';

/** Whether the running node signs through its guard. Its files may have changed since its start. */

const acceptsConnection = async (path: string): Promise<boolean> => {
  const socket = connect(path);
  try {
    await once(socket, 'connect');
    return true;
  } catch (error) {
    // The listener's queue is full.
    return (error as NodeJS.ErrnoException).code === 'EAGAIN';
  } finally {
    socket.destroy();
  }
};

/** A killed node leaves its socket's file behind, and a running one can lose it. */
export const listensForGuard = async ({ config }: LayoutContext): Promise<boolean> => {
  const path = parseNode(config.chain).socket.replace('unix://', '');
  const table = await readFile('/proc/net/unix', 'utf8').catch(
    logAndReturn('Reading the socket table', ''),
  );
  // The table lacks the listeners of a container that has its own network.
  return table.includes(` ${path}\n`) || acceptsConnection(path);
};

export const signsWithoutGuard = async (context: LayoutContext): Promise<boolean> => {
  const node = withOwnRpc(context);
  if ((await readLoadedKey(node, context.signal)) !== node.publicKey) return false;
  return !(await listensForGuard(context));
};
