import type { ChildProcess } from 'node:child_process';
import { endKept } from './kept-process.ts';

/** What systemd is to a client on a node, of a process on this machine. */
export const unitOf = (start: () => ChildProcess, stopSignal: 'KILL' | 'TERM') => {
  let child: ChildProcess | null = null;
  const end = async (signal: 'KILL' | 'TERM'): Promise<void> => {
    if (child !== null) await endKept(child, signal);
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
