import type { BackgroundSync } from '../../../../adapters/os/durable.ts';
import type { Disk } from '../../../../chains/shared/signer/watermark-file.ts';
import { durationMs, type Clock } from '../../../../core/safety/time.ts';
import type { Prng } from '../prng.ts';

/** A guard syncs the records of its reports in another thread, and goes on meanwhile. */

export const drawMaxSyncMs = (random: Prng): number | undefined =>
  random.chance(0.6) ? random.pick([20, 300, 1_500]) : undefined;

interface SlowSyncOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Prng;
  readonly maxSyncMs?: number | undefined;
}

/** A power cut during the delay may lose the write. Most syncs are short, even on a slow disk. */
export const createSlowSync = (options: SlowSyncOptions): BackgroundSync | undefined => {
  const { disk, clock, random, maxSyncMs } = options;
  if (maxSyncMs === undefined) return undefined;
  return async (fd) => {
    await clock.sleep(durationMs(Math.ceil(maxSyncMs * random.next() ** 4)));
    disk.fsyncSync(fd);
  };
};
