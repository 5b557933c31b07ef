import { sign } from 'node:crypto';
import { fdatasyncSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { systemClock as clock } from '../../adapters/os/clock.ts';
import { toPrivateKey } from '../../adapters/os/ed25519.ts';
import { durationMs } from '../../core/safety/time.ts';
import { GuardSocket } from '../failover/guard-socket.ts';

/** Requests the votes, in a thread of its own so that the local table delays no measurement. */

export interface NodeOptions {
  /** By signer. */
  readonly sockets: Readonly<Record<string, string>>;
  readonly floorFolder: string;
}

export interface Phase {
  readonly lengthMs: number;
  /** Before each request. */
  readonly pauseMs: number;
}

/** The milliseconds of each vote, by signer. A refusal is NaN. */
export type Timings = Record<string, number[]>;

type Vote = (height: number) => Promise<boolean>;

const voteBytes = 120;

/** One signature, and one synced write that changes no metadata. */
const createFloor = (folder: string): Vote => {
  const key = toPrivateKey(Buffer.alloc(32, 1));
  const file = openSync(join(folder, 'floor'), 'w');
  return async (height) => {
    const signature = sign(null, Buffer.alloc(voteBytes, String(height)), key);
    writeSync(file, signature, 0, signature.length, 0);
    fdatasyncSync(file);
    return true;
  };
};

const { sockets, floorFolder } = workerData as NodeOptions;
const voters = Object.entries(sockets).map(([name, path]): [string, Vote] => {
  const socket = new GuardSocket(path, 'amber');
  return [name, (next) => socket.sign(next)];
});
voters.push(['floor', createFloor(floorFolder)]);

let height = 0;

const runPhase = async ({ lengthMs, pauseMs }: Phase): Promise<Timings> => {
  const timings: Timings = {};
  const endMs = clock.monotonicMs() + lengthMs;
  while (clock.monotonicMs() < endMs) {
    height += 1;
    // A sync also flushes what the signer before it has left, so the order varies.
    for (const [name, vote] of height % 2 === 0 ? voters : voters.toReversed()) {
      await clock.sleep(durationMs(pauseMs));
      const startedMs = clock.monotonicMs();
      const isSigned = await vote(height);
      const tookMs = clock.monotonicMs() - startedMs;
      (timings[name] ??= []).push(isSigned ? tookMs : Number.NaN);
    }
  }
  return timings;
};

parentPort?.on('message', (phase: Phase) => {
  void runPhase(phase).then((timings) => parentPort?.postMessage(timings));
});
