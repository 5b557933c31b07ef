import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { at } from '../../test/support/core.ts';
import { errorNamed } from '../../test/support/message-matchers.ts';
import {
  compareWatermarks,
  covers,
  formatDuty,
  getLastCoveredHeight,
  getHeight,
  maxWatermark,
  isSameWatermark,
  checkDuty,
  getWatermarkBelow,
  encodeWatermark,
  estimateWatermark,
  maxOfKind,
  type DutyNumbering,
  type LastDuty,
  type Watermark,
} from './watermark.ts';

const consensus: DutyNumbering = { kind: 'consensus' };
const slots: DutyNumbering = { kind: 'slot' };
const slot = (value: number): Watermark => ({ kind: 'slot', slot: value });

test.each([
  [at(5, 0, 1), at(5, 0, 1), 0],
  [at(5, 0, 1), at(5, 0, 2), -1],
  [at(5, 1, 1), at(5, 0, 3), 1],
  [at(6, 0, 1), at(5, 9, 3), 1],
  [slot(4), slot(5), -1],
  [slot(5), slot(5), 0],
] as const)('compare %j and %j is %i', (a, b, expected) => {
  expect(compareWatermarks(a, b)).toBe(expected);
});

test('watermarks of two kinds have no order', () => {
  expect(() => compareWatermarks(at(1, 0, 0), slot(1))).toThrow(
    errorNamed('RangeError', 'consensus', 'slot'),
  );
});

test('the order is total and lexicographic', async () => {
  const digits = fc.tuple(fc.nat(3), fc.nat(3), fc.nat(3));
  await fc.assert(
    fc.property(digits, digits, (a, b) => {
      const expected = Math.sign(Number(a.join('')) - Number(b.join('')));
      expect(compareWatermarks(at(...a), at(...b))).toBe(expected);
      expect(compareWatermarks(at(...b), at(...a))).toBe(0 - expected);
    }),
  );
});

test('two watermarks are the same only if their kind and every part match', () => {
  expect([isSameWatermark(at(5, 0, 1), at(5, 0, 1)), isSameWatermark(slot(5), slot(5))]).toEqual([
    true,
    true,
  ]);
  for (const other of [at(5, 0, 2), at(5, 0, 0), slot(5)]) {
    expect(isSameWatermark(at(5, 0, 1), other)).toBe(false);
  }
});

test('the watermark below a duty is the previous step, if there is one', () => {
  expect(getWatermarkBelow(at(5, 1, 2))).toEqual(at(5, 1, 1));
  expect(getWatermarkBelow(at(5, 1, 1))).toEqual(at(5, 1, 0));
  expect([getWatermarkBelow(at(5, 1, 0)), getWatermarkBelow(slot(5))]).toEqual([null, null]);
});

test('maxWatermark is never below either argument', () => {
  const low = slot(3);
  expect(maxWatermark(low, slot(3))).toBe(low);
  expect(maxWatermark(at(5, 0, 1), at(4, 3, 3))).toEqual(at(5, 0, 1));
  expect(maxWatermark(at(4, 3, 3), at(5, 0, 1))).toEqual(at(5, 0, 1));
  expect(maxWatermark(null, slot(3))).toEqual(slot(3));
  expect(maxWatermark(slot(3), null)).toEqual(slot(3));
  expect(maxWatermark(null, null)).toBe(null);
});

describe('checkDuty', () => {
  const duty = (height: number, round: number, step: number, content = 'a'): LastDuty => ({
    watermark: at(height, round, step),
    content,
  });
  test.each([
    ['a higher one is signed', duty(5, 0, 1), null, duty(5, 0, 2), 'sign'],
    ['the same again is repeated', duty(5, 0, 2), null, duty(5, 0, 2), 'repeat'],
    ['the same with other content is refused', duty(5, 0, 2), null, duty(5, 0, 2, 'b'), 'refuse'],
    ['a lower step is refused', duty(5, 0, 2), null, duty(5, 0, 1), 'refuse'],
    ['a lower round is refused', duty(5, 1, 1), null, duty(5, 0, 3), 'refuse'],
    ['a lower height is refused', duty(5, 0, 1), null, duty(4, 9, 3), 'refuse'],
    ['the starting watermark itself is refused', null, at(5, 0, 2), duty(5, 0, 2), 'refuse'],
    ['below the starting watermark is refused', null, at(5, 0, 2), duty(5, 0, 1), 'refuse'],
    ['above the starting watermark is signed', null, at(5, 0, 2), duty(5, 0, 3), 'sign'],
    [
      'above the last one but at the starting watermark is refused',
      duty(5, 0, 1),
      at(5, 0, 3),
      duty(5, 0, 3),
      'refuse',
    ],
    [
      'above the last one and the starting watermark is signed',
      duty(5, 0, 1),
      at(5, 0, 2),
      duty(5, 0, 3),
      'sign',
    ],
    [
      'the last one again is repeated below a starting watermark too',
      duty(5, 0, 2),
      at(6, 0, 3),
      duty(5, 0, 2),
      'repeat',
    ],
    ['the first ever is signed', null, null, duty(1, 0, 1), 'sign'],
  ] as const)('%s', (_, last, startingWatermark, next, expected) => {
    expect(checkDuty({ last, startingWatermark, duty: next })).toBe(expected);
  });
  test('two different contents are never signed for one watermark', async () => {
    const duties = fc.array(
      fc.record({
        h: fc.integer({ min: 1, max: 3 }),
        r: fc.integer({ min: 0, max: 1 }),
        s: fc.integer({ min: 1, max: 3 }),
        c: fc.constantFrom('a', 'b'),
      }),
      { maxLength: 60 },
    );
    await fc.assert(
      fc.property(duties, (list) => {
        const signed = new Map<string, string>();
        let last: LastDuty | null = null;
        for (const { h, r, s, c } of list) {
          const next = duty(h, r, s, c);
          const verdict = checkDuty({ last, startingWatermark: null, duty: next });
          if (verdict === 'refuse') continue;
          const key = `${h}/${r}/${s}`;
          expect(signed.get(key) ?? c).toBe(c);
          signed.set(key, c);
          last = next;
        }
      }),
    );
  });
});

test('getHeight returns the height or the slot, depending on the kind', () => {
  expect([getHeight(at(7, 1, 2)), getHeight(slot(9))]).toEqual([7, 9]);
});

test.each<[Watermark, string, string]>([
  [
    { kind: 'consensus', height: 12, round: 1, step: 2 },
    'height 12, round 1, step 2',
    'consensus-12-1-2',
  ],
  [{ kind: 'slot', slot: 98 }, 'slot 98', 'slot-98'],
])('formats and encodes a watermark', (value, text, encoded) => {
  expect([formatDuty(value), encodeWatermark(value)]).toEqual([text, encoded]);
});

test('a duty covers the chain up to the height above which a signature would contradict it', () => {
  expect([
    getLastCoveredHeight(at(7, 0, 1), consensus),
    getLastCoveredHeight(at(7, 0, 2), consensus),
    getLastCoveredHeight(at(7, 0, 3), consensus),
    getLastCoveredHeight(slot(7), consensus),
  ]).toEqual([6, 6, 7, 7]);
});

test('the highest watermark of a kind ignores those of other chains', () => {
  const low = at(10, 0, 3);
  const high = at(30, 0, 3);
  expect(maxOfKind('consensus', [low, null, high, slot(99), undefined, low])).toEqual(high);
  expect(maxOfKind('consensus', [slot(99)])).toBeNull();
});

describe('Ethereum: slot, source and target are compared separately', () => {
  const eth: DutyNumbering = { kind: 'eip3076', slotsPerEpoch: 32 };
  const ethereumWatermark = (slot: number, source: number, target: number): Watermark => ({
    kind: 'eip3076',
    slot,
    source,
    target,
  });
  test('one watermark covers another if no part of it is lower', () => {
    expect(covers(ethereumWatermark(5, 3, 4), ethereumWatermark(5, 3, 4))).toBe(true);
    expect(covers(ethereumWatermark(6, 3, 4), ethereumWatermark(5, 3, 4))).toBe(true);
    expect(covers(ethereumWatermark(9, 3, 3), ethereumWatermark(5, 3, 4))).toBe(false);
    expect(covers(ethereumWatermark(9, 2, 9), ethereumWatermark(5, 3, 4))).toBe(false);
    expect(covers(ethereumWatermark(4, 9, 9), ethereumWatermark(5, 3, 4))).toBe(false);
    expect(() => covers(ethereumWatermark(1, 1, 1), slot(1))).toThrow(
      errorNamed('RangeError', 'eip3076', 'slot'),
    );
  });
  test('the other kinds cover what is not above them', () => {
    expect([
      covers(at(5, 0, 2), at(5, 0, 2)),
      covers(at(5, 0, 1), at(5, 0, 2)),
      covers(at(5, 1, 1), at(5, 0, 2)),
    ]).toEqual([true, false, true]);
    expect([covers(slot(5), slot(5)), covers(slot(4), slot(5))]).toEqual([true, false]);
  });
  test('these watermarks have no total order', () => {
    expect(() => compareWatermarks(ethereumWatermark(1, 1, 1), ethereumWatermark(1, 1, 1))).toThrow(
      errorNamed('RangeError', 'eip3076'),
    );
  });
  test('the maximum is taken for each part', () => {
    expect(maxWatermark(ethereumWatermark(5, 3, 4), ethereumWatermark(9, 1, 2))).toEqual(
      ethereumWatermark(9, 3, 4),
    );
    expect(maxWatermark(ethereumWatermark(5, 1, 4), ethereumWatermark(4, 3, 2))).toEqual(
      ethereumWatermark(5, 3, 4),
    );
    expect(maxWatermark(ethereumWatermark(5, 3, 2), ethereumWatermark(4, 1, 4))).toEqual(
      ethereumWatermark(5, 3, 4),
    );
    expect(maxWatermark(ethereumWatermark(5, 3, 4), ethereumWatermark(5, 3, 4))).toEqual(
      ethereumWatermark(5, 3, 4),
    );
    expect(() => maxWatermark(ethereumWatermark(5, 3, 4), slot(1))).toThrow(RangeError);
  });
  test('an estimate allows for a node that was one epoch ahead', () => {
    expect(estimateWatermark(63, eth)).toEqual(ethereumWatermark(63, 1, 2));
    expect(estimateWatermark(64, eth)).toEqual(ethereumWatermark(64, 2, 3));
  });
  test('an attestation may land in any slot of its target epoch', () => {
    expect(getLastCoveredHeight(ethereumWatermark(70, 1, 2), eth)).toBe(95);
    expect(getLastCoveredHeight(ethereumWatermark(99, 1, 2), eth)).toBe(99);
    expect(getLastCoveredHeight(ethereumWatermark(70, 1, 2), slots)).toBe(70);
    expect(getLastCoveredHeight(slot(70), eth)).toBe(70);
  });
  test('is formatted, encoded and reduced to its slot', () => {
    expect(formatDuty(ethereumWatermark(70, 1, 2))).toBe('slot 70, source 1, target 2');
    expect(encodeWatermark(ethereumWatermark(70, 1, 2))).toBe('eip3076-70-1-2');
    expect(getHeight(ethereumWatermark(70, 1, 2))).toBe(70);
  });
});
