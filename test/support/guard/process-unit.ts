import type { ChildProcess } from 'node:child_process';
import { stopSupervised } from './supervised-process.ts';

/** Manages a local process the way systemd manages a client on a node. */
export const createProcessUnit = (start: () => ChildProcess, stopSignal: 'KILL' | 'TERM') => {
  let child: ChildProcess | null = null;
  const end = async (signal: 'KILL' | 'TERM'): Promise<void> => {
    if (child !== null) await stopSupervised(child, signal);
    child = null;
  };
  return {
    start: async () => {
      child ??= start();
      return true;
    },
    stop: () => end(stopSignal),
    kill: () => end('KILL'),
    isDown: async () => child === null,
    properties: async () => new Map([['ActiveState', child === null ? 'inactive' : 'active']]),
  };
};
