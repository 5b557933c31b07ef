import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { followGap, measureEnded, measureSoFar, type Gap, type GapRound } from './gap.ts';

interface Run {
  readonly blockMs: number;
  readonly probeMs: number;
  readonly phaseMs: number;
  readonly landingBlocks: number;
  /** The first and last missed height of each gap. */
  readonly gaps: readonly (readonly [number, number])[];
}

/** Probes a chain that shows only the validator's newest signature, as Solana does. */
const watch = (run: Run, change: (round: GapRound) => Partial<GapRound> = () => ({})) => {
  const { blockMs, probeMs, phaseMs, landingBlocks, gaps } = run;
  const findLastSigned = (height: number): number =>
    (gaps.find(([first, last]) => first <= height && height <= last)?.[0] ?? height + 1) - 1;
  const endMs = ((gaps.at(-1)?.[1] ?? 0) + 5) * blockMs + 2 * probeMs;
  let gap: Gap | undefined;
  let before = { head: 0, lastSigned: -Infinity };
  for (let atMs = phaseMs + 3 * blockMs; atMs < endMs; atMs += probeMs) {
    const head = Math.floor(atMs / blockMs);
    const lastSigned = findLastSigned(head - landingBlocks);
    const silent = head > before.head ? 'failing' : 'unobservable';
    const round: GapRound = {
      ...{ atMs, head, lastSigned, landingBlocks, heightsPerDuty: 1, isStalled: false },
      check: lastSigned > before.lastSigned ? 'signing' : silent,
      stopped: { from: lastSigned + 1, to: lastSigned + 1 },
    };
    gap = followGap(gap, { ...round, ...change(round) });
    before = round;
  }
  return gap;
};

const steady: Run = {
  blockMs: 6_000,
  probeMs: 5_000,
  phaseMs: 700,
  landingBlocks: 0,
  gaps: [[10, 19]],
};
const measure = (gap: Gap | undefined, confirmedMs?: number) =>
  gap && measureEnded(gap, confirmedMs);
const near = (expectedMs: number, blockMs: number): unknown =>
  expect.toSatisfy((actual) => actual !== null && Math.abs(actual - expectedMs) <= 2 * blockMs);

test('a figure is within two duties of the chain, at any pace, or there is none', async () => {
  const runs = fc.record({
    blockMs: fc.constantFrom(400, 600, 1_000, 2_500, 6_000, 12_000),
    probeMs: fc.constantFrom(500, 2_000, 5_000),
    phaseMs: fc.integer({ min: 0, max: 4_999 }),
    landingBlocks: fc.integer({ min: 0, max: 2 }),
    missed: fc.integer({ min: 1, max: 300 }),
    verifyDelayMs: fc.option(fc.integer({ min: 0, max: 500 }), { nil: undefined }),
  });
  let figures = 0;
  await fc.assert(
    fc.property(runs, ({ missed, verifyDelayMs, ...run }) => {
      const { blockMs, landingBlocks } = run;
      const shownMs = (40 + missed + landingBlocks) * blockMs;
      const confirmedMs = verifyDelayMs === undefined ? undefined : shownMs + verifyDelayMs;
      const downMs = measure(watch({ ...run, gaps: [[40, 39 + missed]] }), confirmedMs) ?? null;
      if (downMs === null) return;
      figures += 1;
      expect(downMs).toEqual(near(missed * blockMs, blockMs));
    }),
    { seed: 73, numRuns: 3_000 },
  );
  expect(figures).toBeGreaterThan(2_000);
});

test('the gaps of one outage add up', () => {
  const gaps = [...steady.gaps, [23, 42] as const];
  expect(measure(watch({ ...steady, gaps }))).toEqual(near(30 * 6_000, 6_000));
});

test('a vantage that lags does not count the start twice', () => {
  const lags = ({ head }: GapRound) => (head === 14 ? ({ check: 'signing' } as const) : {});
  expect(measure(watch(steady, lags))).toEqual(near(60_000, 6_000));
});

test('a signature from before the gap does not end it', () => {
  const isFirstProbe = ({ head }: GapRound) => (head >= 17 ? ({ check: 'signing' } as const) : {});
  const gap = watch(steady, isFirstProbe);
  expect(gap?.resume?.head).toBe(20);
});

test.each<[string, (round: GapRound) => Partial<GapRound>]>([
  ['the chain stood still', ({ head }) => ({ isStalled: head === 14 })],
  ['the last signature is unknown', ({ head }) => ({ stopped: { from: 1, to: head } })],
])('there is no figure if %s', (_, change) => {
  expect(measure(watch(steady, change))).toBeNull();
});

test('on a fast chain only Verify dates the first signature, unless it came late', () => {
  const gap = watch({ ...steady, blockMs: 400, gaps: [[40, 139]] });
  expect(measure(gap)).toBeNull();
  expect(measure(gap, 140 * 400 + 200)).toEqual(near(40_000, 400));
  expect(measure(gap, 140 * 400 + 80_000)).toBeNull();
});

test('an open gap counts until now', () => {
  const gap = watch(steady, ({ head }) => (head > 15 ? { check: 'unobservable' } : {}));
  expect(measure(gap)).toBeNull();
  expect(gap && measureSoFar(gap, 100_000)).toEqual(near(40_000, 6_000));
});
