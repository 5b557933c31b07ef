import { expect, test } from 'vitest';
import {
  appendRecent,
  decodeHistory,
  findCurrentSpan,
  getRate,
  predictBlocksToJail,
  type MissHistory,
} from './miss-history.ts';

/** Each digit is the misses in a reading of ten blocks, and `x` is all ten. */
const follow = (readings: string): number => {
  const recent = readings
    .split('')
    .map((digit) => ({ blocks: 10, missed: digit === 'x' ? 10 : Number(digit) }))
    .reduce<MissHistory>((spans, span) => appendRecent(spans, span, 10_000), []);
  return getRate(findCurrentSpan(recent));
};

const outages = `${'0'.repeat(50)}${'x'.repeat(15)}`.repeat(4) + '0'.repeat(50);
const noisy = '5463755465'.repeat(3);

test.each([
  ['an outage, without the reading in which it began', `${outages}7xx`, 1],
  ['its end', `${outages}xxxx400`, 0],
  ['a noisy rate', outages + noisy, 0.5],
  ['the end of a noisy rate, after many outages', `${outages}${noisy}000`, 0],
  ['a drop to a lower rate', `${outages}${noisy}2121221212`, 0.16],
])('the current rate shows %s', (_, readings, rate) => {
  expect(follow(readings)).toBeCloseTo(rate, 1);
});

test.each([
  ['an empty window', '0/100', 1, 0, 51],
  ['half of the rate that jails', '0/100', 0.25, 0, null],
  ['exactly the allowed rate', '0/100', 0.5, 0, null],
  ['old misses that leave last', '0/70 30/30', 1, 0, 21],
  ['old misses that leave first', '30/30 0/70', 1, 0, 51],
  ['a grace period', '0/100', 1, 80, 81],
  ['a whole window of grace', '0/100', 1, 100, 101],
  ['too many misses, which leave within the grace period', '60/60 0/40', 0, 20, null],
])('blocks to jail with %s', (_, text, rate, graceBlocks, expected) => {
  const window = decodeHistory(text);
  const missed = window.reduce((sum, span) => sum + span.missed, 0);
  expect(predictBlocksToJail(window, { rate, missed, allowed: 50, graceBlocks })).toBe(expected);
});
