import { spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock as clock } from '../../adapters/os/clock.ts';
import { durationMs } from '../../core/safety/time.ts';
import { GuardSocket } from '../failover/guard-socket.ts';
import { startGuard, startRpc } from '../votes/guard.ts';
import { getSocketPath } from '../votes/signers.ts';
import { readCpuMs } from './process-usage.ts';
import { waitFor } from './stack.ts';

/** The CPU time of an installed holder that signs one vote a second, beside bare.mjs. */

/** Until V8 has compiled what runs often. */
const warmUpSeconds = 30;

export const measureIdle = async (
  folder: string,
  seconds: number,
): Promise<{ guardPercent: number; barePercent: number }> => {
  const home = join(folder, `idle-${process.pid}`);
  const bareFolder = join(folder, 'bare');
  for (const path of [home, bareFolder]) mkdirSync(path);
  const socket = new GuardSocket(getSocketPath(home), 'amber');
  const guard = await startGuard(home);
  let height = 1;
  await waitFor('a signature', () => socket.sign((height += 1)));
  await guard.calmDown();
  const program = join(import.meta.dirname, 'bare.mjs');
  const bare = spawn(process.execPath, [program, await startRpc(), bareFolder]);
  process.on('exit', () => bare.kill());
  const vote = async (count: number): Promise<number[]> => {
    for (let second = 0; second < count; second += 1) {
      const pause = clock.sleep(durationMs(1_000));
      if (!(await socket.sign((height += 1)))) throw new Error('the guard refused a vote');
      await pause;
    }
    return [readCpuMs(guard.pid), readCpuMs(Number(bare.pid))];
  };
  const before = await vote(warmUpSeconds);
  const [guardPercent = 0, barePercent = 0] = (await vote(seconds)).map(
    (cpuMs, index) => (cpuMs - (before[index] ?? 0)) / (10 * seconds),
  );
  bare.kill();
  await guard.stop();
  return { guardPercent, barePercent };
};
