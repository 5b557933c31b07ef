import type { ChildProcess } from 'node:child_process';
import { NodeUnits } from '../systemd/node-units.ts';
import { stopSupervised } from './supervised-process.ts';

/** A local process as a unit of the model of systemd. */
export const createProcessUnit = (start: () => ChildProcess, stopSignal: 'KILL' | 'TERM') => {
  let child: ChildProcess | null = null;
  return new NodeUnits('client.service', {
    get up() {
      return child !== null;
    },
    start: async () => {
      child = start();
    },
    stop: async (signal) => {
      if (child !== null) await stopSupervised(child, signal === 'SIGKILL' ? 'KILL' : stopSignal);
      child = null;
    },
  }).bind();
};
