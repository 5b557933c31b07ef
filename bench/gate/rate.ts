import { elapsedMs, type Clock, type DurationMs } from '../../core/safety/time.ts';
import { percentile } from '../figures.ts';

/**
 * Measures how fast a set of keys signs. Each key signs its duties in sequence, and at most
 * `maxConcurrentKeys` keys sign at a time.
 */

export interface Round {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly signatures: number;
  /** The number of refusals by reason. */
  readonly refused: Readonly<Record<string, number>>;
}

export const maxConcurrentKeys = 32;

export const summarizeRound = (
  tookMs: readonly number[],
  totalMs: number,
  refused: Readonly<Record<string, number>> = {},
): Round => ({
  perSecond: totalMs > 0 ? (tookMs.length / totalMs) * 1_000 : 0,
  p50Ms: percentile(tookMs, 0.5),
  p99Ms: percentile(tookMs, 0.99),
  signatures: tookMs.length,
  refused,
});

export interface Load {
  /**
   * The idle keys, longest waiting first. The queue is kept between rounds, so that every key gets
   * a turn.
   */
  readonly idle: number[];
  readonly lengthMs: DurationMs;
  /** Returns null, or the reason for a refusal. */
  readonly sign: (key: number) => Promise<string | null>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

export const measureRate = async ({ idle, lengthMs, sign, clock }: Load): Promise<Round> => {
  const beganMs = clock.monotonicMs();
  const tookMs: number[] = [];
  const refused: Record<string, number> = {};
  const isOver = (): boolean => elapsedMs(beganMs, clock.monotonicMs()) >= lengthMs;
  const worker = async (): Promise<void> => {
    for (let key = idle.shift(); key !== undefined; key = isOver() ? undefined : idle.shift()) {
      const requestedMs = clock.monotonicMs();
      const reason = await sign(key);
      if (reason === null) tookMs.push(elapsedMs(requestedMs, clock.monotonicMs()));
      else refused[reason] = (refused[reason] ?? 0) + 1;
      idle.push(key);
    }
  };
  await Promise.all(Array.from({ length: Math.min(idle.length, maxConcurrentKeys) }, worker));
  return summarizeRound(tookMs, elapsedMs(beganMs, clock.monotonicMs()), refused);
};
