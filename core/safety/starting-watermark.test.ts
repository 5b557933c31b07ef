import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { at, t } from '../../test/support/core.ts';
import {
  chooseStartingWatermark,
  coverPastEpochs,
  getPromisedSource,
  type WatermarkFacts,
} from './starting-watermark.ts';
import { covers, getHeight, type Watermark } from './watermark.ts';

type Facts = Partial<WatermarkFacts>;

const estimate = (height: number): Watermark => at(height, 2_147_483_647, 3);
const slot = (value: number): Watermark => ({ kind: 'slot', slot: value });
const epochs = (head: number, source: number, target: number): Watermark => ({
  kind: 'eip3076',
  slot: head,
  source,
  target,
});
const choose = (facts: Facts) =>
  chooseStartingWatermark({ duty: { kind: 'consensus' }, head: 100, margin: 2, ...facts });
const withNodes = (...heights: (number | null | undefined)[]): Facts => ({
  nodes: { heights, maxLag: 5 },
});
const record = at(90, 1, 3);
const confirmed = { record, signedAbove: false };
const exactReasons = ['record', 'record-and-past', 'lowered'];

const testCases = (cases: [string, Facts, Watermark | null, string][]): void =>
  test.each(cases)('%s', (_, facts, watermark, reason) => {
    expect(choose(facts)).toEqual({ watermark, reason, isExact: exactReasons.includes(reason) });
  });

describe('without a record', () => {
  testCases([
    ['the head plus the margin', {}, estimate(102), 'no-record'],
    ['a slot', { duty: { kind: 'slot' }, head: 0 }, slot(2), 'no-record'],
    ['a record of another kind', { ...confirmed, record: slot(3) }, estimate(102), 'no-record'],
    ['a lower previous one', { before: at(3, 0, 1) }, estimate(102), 'no-record'],
    ['a higher previous one', { before: at(120, 0, 1) }, at(120, 0, 1), 'no-record'],
    ['imported states', { imported: [null, at(130, 0, 1), slot(900)] }, at(130, 0, 1), 'no-record'],
    ['no head', { head: null, before: record }, null, 'no-record'],
    ['no head, in place', { head: null, before: record, keepsHolder: true }, null, 'no-record'],
    ['a negative head', { head: -1 }, null, 'no-record'],
    ['a head that overflows', { head: Number.MAX_SAFE_INTEGER - 1 }, null, 'no-record'],
    ['nodes that know no more', withNodes(100, 7, null, undefined), estimate(102), 'no-record'],
    ['nodes that have seen more', withNodes(101, 105), estimate(107), 'no-record'],
    ['a node too far ahead', withNodes(106), null, 'no-record'],
    ['only nodes', { ...withNodes(103), head: null }, null, 'no-record'],
  ]);

  test('a previous watermark of another kind cannot be compared', () => {
    expect(() => choose({ before: slot(3) })).toThrow(RangeError);
  });

  test('it is above everything that a correct node has seen, or unknown', async () => {
    const height = fc.nat(1_000);
    await fc.assert(
      fc.property(height, height, fc.nat(50), fc.nat(50), (head, seen, maxLag, margin) => {
        const { watermark } = choose({ head, margin, nodes: { heights: [seen], maxLag } });
        expect(watermark && getHeight(watermark)).toBe(
          seen > head + maxLag ? null : Math.max(head, seen) + margin,
        );
      }),
    );
  });
});

describe('with a record', () => {
  const past = estimate(100);
  testCases([
    ['one that the chain confirms', confirmed, record, 'record'],
    ['one at the previous watermark', { ...confirmed, before: record }, record, 'record'],
    ['nodes do not matter then', { ...confirmed, ...withNodes(999), head: null }, record, 'record'],
    ['an import above it', { ...confirmed, imported: [at(95, 0, 1)] }, at(95, 0, 1), 'record'],
    ['an old one, and silence now', { record, past }, past, 'record-and-past'],
    ['one above that past', { record: at(101, 0, 2), past }, at(101, 0, 2), 'record-and-past'],
    ['a later signature', { record, past, signedAbove: true }, estimate(102), 'stale-record'],
    [
      'one from before its term',
      { ...confirmed, before: at(91, 0, 1) },
      estimate(102),
      'stale-record',
    ],
    [
      'a stale one is a lower bound',
      { record, signedAbove: true, head: 9 },
      record,
      'stale-record',
    ],
    ['a chain that cannot tell', { record, signedAbove: null }, estimate(102), 'unchecked-record'],
    ['no vantage', { record, head: null }, null, 'unchecked-record'],
    ['no vantage, in place', { record, head: null, keepsHolder: true }, record, 'record'],
    ['unchecked, in place', { record, keepsHolder: true }, estimate(102), 'unchecked-record'],
    [
      'a stale one, in place',
      { record, signedAbove: true, head: null, keepsHolder: true },
      null,
      'stale-record',
    ],
  ]);
});

describe('with a minority of the vantages', () => {
  const few = (head: number, node: number, more = {}): Facts => ({
    ...withNodes(node),
    head: null,
    minority: { head, mayEstimate: false, ...more },
  });
  const approved = { mayEstimate: true };
  const past = estimate(100);
  testCases([
    ['nobody knows a later block', { record, ...few(90, 89) }, record, 'record'],
    ['a vantage knows one', { record, ...few(91, 90) }, estimate(93), 'unchecked-record'],
    ['a node knows one', { record, ...few(90, 95, approved) }, estimate(97), 'unchecked-record'],
    ['a node is too far ahead', { record, ...few(90, 96) }, null, 'unchecked-record'],
    ['silence now', { record, ...few(101, 100, { past }) }, past, 'record-and-past'],
    [
      'a node is past that',
      { record, ...few(100, 101, { past }) },
      estimate(103),
      'unchecked-record',
    ],
    ['no record', few(100, 100), null, 'no-record'],
    ['no record, but approval', few(100, 100, approved), estimate(107), 'no-record'],
    [
      'no node either',
      { head: null, minority: { head: 9, ...approved } },
      estimate(11),
      'no-record',
    ],
    ['a stale record', { record, signedAbove: true, ...few(100, 100) }, null, 'stale-record'],
  ]);
});

describe('without a head that matters', () => {
  const lowered = at(80, 0, 2);
  testCases([
    ['what approvers have accepted', { lowered, before: estimate(82) }, lowered, 'lowered'],
  ]);
});

describe('on Ethereum', () => {
  const duty = { kind: 'eip3076', slotsPerEpoch: 8 } as const;
  const crash = { duty, head: 800, before: epochs(160, 20, 21) };

  test('an estimate covers every duty up to its slot, for any epochs', async () => {
    const length = fc.integer({ min: 1, max: 64 });
    await fc.assert(
      fc.property(fc.nat(10_000), length, fc.nat(400), (head, slotsPerEpoch, back) => {
        const { watermark } = choose({ duty: { kind: 'eip3076', slotsPerEpoch }, head });
        const signedAt = Math.max(0, head + 2 - back);
        const target = Math.floor(signedAt / slotsPerEpoch);
        expect(covers(watermark!, epochs(signedAt, Math.max(0, target - 1), target))).toBe(true);
      }),
    );
  });
  test.each([epochs(159, 50, 99), epochs(790, 19, 99), epochs(790, 20, 20)])(
    'a record with any part below the previous watermark is stale: %o',
    (stale) => {
      expect(choose({ ...crash, record: stale, signedAbove: false }).reason).toBe('stale-record');
    },
  );
  test.each([
    [807, 40, epochs(807, 40, 99)],
    [808, 100, epochs(808, 100, 100)],
    [808, 101, epochs(808, 100, 100)],
    [3, 0, epochs(3, 0, 0)],
  ])(
    'the past at slot %i, with %i justified, leaves this epoch free',
    (headSlot, justified, past) => {
      expect(coverPastEpochs({ headSlot, justified }, 8)).toEqual(past);
    },
  );

  test.each([
    [undefined, 100],
    [19, 100],
    [20, 20],
    [40, 40],
    [101, 100],
  ])(
    'a ceiling of %s gives the source %i, and the slot and target of the head',
    (promised, source) => {
      expect(choose({ ...crash, promised }).watermark).toEqual(epochs(802, source, 101));
    },
  );
  test('a ceiling needs no previous watermark', () => {
    expect(choose({ ...crash, before: null, promised: 40 }).watermark).toEqual(
      epochs(802, 40, 101),
    );
  });
  test('a ceiling is never below a record', () => {
    const exact = { record: epochs(790, 50, 99), signedAbove: false };
    expect(choose({ ...crash, ...exact, promised: 40 }).watermark).toEqual(exact.record);
  });
  test('other chains ignore a ceiling', () => {
    expect(choose({ duty: { kind: 'slot' }, promised: 40 }).watermark).toEqual(slot(102));
  });
});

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
