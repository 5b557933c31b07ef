import type { HealthMemory } from '../../../core/health/reading.ts';
import { readNumbers } from '../../shared/observe/health-memory.ts';
import type { Tally } from './validators.ts';

/** Derives recent rates of misses from NEAR's counters, which cover the whole epoch. */

/** About ten minutes. */
const windowBlocks = 1_000;
/** A small pool owes a block every 20 minutes, so its window is longer. */
const minWindowDuties = 10;

export interface Trend {
  /** The epoch's counters. */
  readonly total: Tally;
  /** Since the previous reading. Null at the first. */
  readonly added: Tally | null;
  /** Recent duties and misses. The weight of each falls exponentially with its age. */
  readonly due: number;
  readonly missed: number;
}

export interface Interval {
  /** Blocks since the epoch began. */
  readonly elapsed: number;
  /** Blocks since the previous reading. */
  readonly blocks: number;
  readonly isSameEpoch: boolean;
}

export const getMissed = ({ produced, expected }: Tally): number => expected - produced;
export const getMissRate = ({ due, missed }: Trend): number => (due > 0 ? missed / due : 0);

export const encodeTrend = ({ total, due, missed }: Trend): string =>
  [total.produced, total.expected, +due.toFixed(1), +missed.toFixed(1)].join();

export const decodeTrend = (memory: HealthMemory, key: string): Trend | undefined => {
  const [produced, expected = 0, due = 0, missed = 0] = readNumbers(memory, key);
  if (produced === undefined) return undefined;
  return { total: { produced, expected }, added: null, due, missed };
};

/** Without history the epoch's average stands in. A young epoch is padded with duties done. */
const startTrend = (total: Tally, elapsed: number): Trend => {
  const windowDuties = Math.max(minWindowDuties, (total.expected * windowBlocks) / elapsed);
  const weight = Math.min(1, windowDuties / Math.max(1, total.expected));
  return { total, added: null, due: windowDuties, missed: getMissed(total) * weight };
};

export const getAdded = (total: Tally, before: Trend, { isSameEpoch }: Interval): Tally =>
  isSameEpoch
    ? {
        produced: total.produced - before.total.produced,
        expected: total.expected - before.total.expected,
      }
    : total;

/** @param isExcused the interval's misses were the network's, so the rate stays as it was. */
export const updateTrend = (
  total: Tally,
  before: Trend | undefined,
  interval: Interval,
  isExcused = false,
): Trend => {
  if (!before) return startTrend(total, interval.elapsed);
  const added = getAdded(total, before, interval);
  if (isExcused) return { ...before, total, added };
  const kept = Math.max(
    Math.exp(-interval.blocks / windowBlocks),
    Math.min(1, (minWindowDuties - added.expected) / Math.max(1, before.due)),
  );
  return {
    total,
    added,
    due: before.due * kept + added.expected,
    missed: before.missed * kept + getMissed(added),
  };
};
