import { join } from 'node:path';
import { durationMs, elapsedMs, type Clock, type DurationMs } from '../../core/safety/time.ts';
import { percentile } from '../figures.ts';
import { tableArbiter } from './arbiters.ts';
import { signCometbftDuty, memberSigner, member, listOpenRequests } from './signers.ts';

/**
 * Counts the table's requests when three signers of one key get the same duty at the same moment.
 */

export interface Together {
  readonly signers: number;
  /** A signer that was not first last time reads the arbiter before it claims. */
  readonly looks: boolean;
  readonly duties: number;
  /** The duties for which every signer returned the signature. */
  readonly signedByAll: number;
  readonly writesPerDuty: number;
  readonly readsPerDuty: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

const signers = 3;
const intervalMs = durationMs(100);

export const measureTogether = async (options: {
  looks: boolean;
  folder: string;
  lengthMs: DurationMs;
  clock: Clock;
}): Promise<Together> => {
  const { looks, folder, lengthMs, clock } = options;
  const arbiter = await tableArbiter();
  try {
    for (const opening of await listOpenRequests.cometbft(1)) await arbiter.open(opening);
    const team = Array.from({ length: signers }, (_, index) =>
      memberSigner({
        ...{
          index: 0,
          node: member(index),
          folder: join(folder, `together-${looks}-${index}`),
          claim: arbiter.claim,
        },
        look: looks ? arbiter.look : undefined,
      }),
    );
    await arbiter.counted();
    const tookMs: number[] = [];
    let duties = 0;
    let signedByAll = 0;
    const beganMs = clock.monotonicMs();
    while (elapsedMs(beganMs, clock.monotonicMs()) < lengthMs) {
      const requestedMs = clock.monotonicMs();
      const refusals = await Promise.all(
        team.map(async (signer) => {
          const refusal = await signCometbftDuty(signer, duties);
          tookMs.push(elapsedMs(requestedMs, clock.monotonicMs()));
          return refusal;
        }),
      );
      duties += 1;
      if (refusals.every((refusal) => refusal === null)) signedByAll += 1;
      await clock.sleep(
        durationMs(Math.max(0, intervalMs - elapsedMs(requestedMs, clock.monotonicMs()))),
      );
    }
    for (const signer of team) signer.unload();
    const { writes, reads } = await arbiter.counted();
    return {
      ...{
        signers,
        looks,
        duties,
        signedByAll,
        writesPerDuty: writes / duties,
        readsPerDuty: reads / duties,
      },
      p50Ms: percentile(tookMs, 0.5),
      p99Ms: percentile(tookMs, 0.99),
    };
  } finally {
    await arbiter.close();
  }
};
