import { describe, expect, test } from 'vitest';
import { t } from '../../test/support/core.ts';
import { computeStartingWatermark, getPromisedSource, type Watermark } from './watermark.ts';

describe('a ceiling counts', () => {
  const report = { node: 'amber', floor: 2, ceiling: { term: t(2), source: 40 } };
  const fenced = { holder: 'amber', releasedTerm: 2, phase: 'FENCED' };
  const fencing = { ...fenced, phase: 'FENCING' };

  test('once the holder cannot withdraw it', () => {
    expect(getPromisedSource(report, fenced)).toBe(40);
    expect(getPromisedSource({ ...report, floor: 3 }, fencing)).toBe(40);
    expect(getPromisedSource(report, fencing)).toBeUndefined();
  });
  test('only from the holder, for the term of its release', () => {
    expect(getPromisedSource(undefined, fenced)).toBeUndefined();
    expect(getPromisedSource({ node: 'amber', floor: 2 }, fenced)).toBeUndefined();
    expect(getPromisedSource({ ...report, node: 'birch' }, fenced)).toBeUndefined();
    expect(getPromisedSource(report, { ...fenced, releasedTerm: 3 })).toBeUndefined();
  });
});

describe('the starting watermark under a ceiling', () => {
  const ethereumWatermark = (slot: number, source: number, target: number): Watermark => ({
    kind: 'eip3076',
    slot,
    source,
    target,
  });
  const crash = {
    duty: { kind: 'eip3076', slotsPerEpoch: 8 },
    evidence: {},
    head: 800,
    margin: 2,
    before: ethereumWatermark(160, 20, 21),
  } as const;

  test.each([
    [undefined, 100],
    [19, 100],
    [20, 20],
    [40, 40],
    [101, 100],
  ])('of %s has the source %i, and the slot and target of the head', (promised, source) => {
    expect(computeStartingWatermark({ ...crash, promised })).toEqual(
      ethereumWatermark(802, source, 101),
    );
  });
  test('needs no previous watermark', () => {
    expect(computeStartingWatermark({ ...crash, before: null, promised: 40 })).toEqual(
      ethereumWatermark(802, 40, 101),
    );
  });
  test('is never below an exact record', () => {
    const evidence = { watermark: ethereumWatermark(790, 50, 99) };
    expect(computeStartingWatermark({ ...crash, evidence, promised: 40 })).toEqual(
      evidence.watermark,
    );
  });
  test('ignores the ceiling on other chains', () => {
    const startingWatermark = computeStartingWatermark({
      ...crash,
      duty: { kind: 'slot' },
      before: null,
      promised: 40,
    });
    expect(startingWatermark).toEqual({ kind: 'slot', slot: 802 });
  });
});
