import { writeSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
import { durationMs } from '../../../core/safety/time.ts';
import { systemClock } from '../../../adapters/os/clock.ts';

/**
 * Runs in its own thread. If one input blocks the runner indefinitely, it reports that input and
 * ends the process.
 */

const everyMs = durationMs(1_000);
const maxStalledPolls = 30;
const { cells, names, seed } = workerData as {
  cells: Int32Array;
  names: readonly string[];
  seed: number;
};

for (let last = -1, stalledPolls = 0; ;) {
  await systemClock.sleep(everyMs);
  const beat = Atomics.load(cells, 0);
  stalledPolls = beat === last ? stalledPolls + 1 : 0;
  last = beat;
  if (stalledPolls < maxStalledPolls) continue;
  const name = names[Atomics.load(cells, 1)] ?? '?';
  writeSync(
    1,
    `HANG for ever: npm run fuzz -- --target ${name} --seed ${seed} --only ${Atomics.load(cells, 2)}\n`,
  );
  writeSync(1, `${JSON.stringify({ targets: names.length, hangs: 1, stuck: name })}\n`);
  process.kill(process.pid, 'SIGKILL');
}
