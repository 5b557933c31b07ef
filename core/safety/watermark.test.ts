import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { at } from '../../test/support/core.ts';
import { errorNamed } from '../../test/support/message-matchers.ts';
import {
  boundLastDuty,
  compareWatermarks,
  covers,
  formatDuty,
  getLastCoveredHeight,
  computeStartingWatermark,
  getHeight,
  getWideMargin,
  maxWatermark,
  isSameWatermark,
  checkDuty,
  getWatermarkBelow,
  encodeWatermark,
  validateLastDuty,
  findLastPossibleDuty,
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

describe('the last duty that a fenced node may have signed', () => {
  test('is exact when the proof carries it', () => {
    expect(
      findLastPossibleDuty({
        duty: consensus,
        evidence: { watermark: at(7, 1, 2) },
        head: 9,
        margin: 2,
      }),
    ).toEqual(at(7, 1, 2));
  });
  test('is otherwise the head plus a margin, at the last round and step', () => {
    expect(findLastPossibleDuty({ duty: consensus, evidence: {}, head: 9, margin: 2 })).toEqual(
      at(11, 2_147_483_647, 3),
    );
    expect(findLastPossibleDuty({ duty: slots, evidence: {}, head: 9, margin: 2 })).toEqual(
      slot(11),
    );
    expect(
      findLastPossibleDuty({
        duty: slots,
        evidence: { watermark: at(7, 1, 2) },
        head: 0,
        margin: 2,
      }),
    ).toEqual(slot(2));
  });
  test('is unknown without either', () => {
    expect(findLastPossibleDuty({ duty: consensus, evidence: {}, head: null, margin: 2 })).toBe(
      null,
    );
    expect(
      findLastPossibleDuty({
        duty: consensus,
        evidence: { watermark: slot(3) },
        head: null,
        margin: 2,
      }),
    ).toBe(null);
    expect(
      findLastPossibleDuty({ duty: consensus, evidence: {}, head: Number.NaN, margin: 2 }),
    ).toBe(null);
    expect(findLastPossibleDuty({ duty: consensus, evidence: {}, head: -1, margin: 2 })).toBe(null);
    expect(
      findLastPossibleDuty({
        duty: slots,
        evidence: {},
        head: Number.MAX_SAFE_INTEGER - 1,
        margin: 2,
      }),
    ).toBe(null);
  });
  describe('when the vantages lag', () => {
    const after = (
      head: number | null,
      heights: (number | null | undefined)[],
      duty: DutyNumbering = slots,
    ) =>
      findLastPossibleDuty({ duty, evidence: {}, head, margin: 2, nodes: { heights, maxLag: 5 } });
    test.each<[string, number, (number | null | undefined)[], number]>([
      ['nodes that know no more change nothing', 100, [100, 7], 102],
      ['nodes without a height change nothing', 100, [null, undefined], 102],
      ['a node that has seen more is believed', 100, [103, null], 105],
      ['so is the further of two', 100, [101, 104], 106],
      ['up to the maximum lag', 100, [105, 0], 107],
    ])('%s', (_, head, heights, slotReached) => {
      expect(after(head, heights)).toEqual(slot(slotReached));
      expect(after(head, heights, consensus)).toEqual(at(slotReached, 2_147_483_647, 3));
    });
    test('a node that is too far ahead makes it unknown, and is neither ignored nor followed', () => {
      expect(after(100, [106])).toBe(null);
      expect(after(100, [null, Number.MAX_SAFE_INTEGER])).toBe(null);
    });
    test("the nodes' heights do not replace a missing head", () => {
      expect(after(null, [103])).toBe(null);
    });
    test('an exact last duty needs neither', () => {
      const exact = {
        duty: slots,
        evidence: { watermark: slot(7) },
        head: 9,
        margin: 2,
        nodes: { heights: [1_000], maxLag: 5 },
      } as const;
      expect(findLastPossibleDuty(exact)).toEqual(slot(7));
    });
    test('the estimate is above everything that a correct node has seen, or unknown', async () => {
      const height = fc.nat({ max: 1_000 });
      await fc.assert(
        fc.property(
          height,
          height,
          height,
          fc.nat({ max: 50 }),
          fc.integer({ min: 1, max: 50 }),
          (head, item, other, maxLag, margin) => {
            const startingWatermark = findLastPossibleDuty({
              duty: slots,
              evidence: {},
              head,
              margin,
              nodes: { heights: [item, other], maxLag },
            });
            expect(startingWatermark === null).toBe(Math.max(item, other) > head + maxLag);
            if (startingWatermark)
              expect(getHeight(startingWatermark)).toBe(Math.max(head, item, other) + margin);
          },
        ),
      );
    });
  });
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

describe('the starting watermark of a new term', () => {
  const input = { duty: consensus, evidence: {}, head: 9, margin: 2 } as const;
  test('covers what may have been signed', () => {
    expect(computeStartingWatermark({ ...input, before: null })).toEqual(at(11, 2_147_483_647, 3));
    expect(computeStartingWatermark({ ...input, before: at(3, 0, 1) })).toEqual(
      at(11, 2_147_483_647, 3),
    );
  });
  test('never falls below the previous one', () => {
    expect(computeStartingWatermark({ ...input, before: at(12, 0, 1) })).toEqual(at(12, 0, 1));
    expect(
      computeStartingWatermark({
        ...input,
        evidence: { watermark: at(7, 1, 2) },
        before: at(12, 0, 1),
      }),
    ).toEqual(at(12, 0, 1));
  });
  test('is unknown if the last duty is unknown, whatever the previous one was', () => {
    expect(computeStartingWatermark({ ...input, head: null, before: at(12, 0, 1) })).toBe(null);
  });
  test('does not compare heights with slots', () => {
    expect(() => computeStartingWatermark({ ...input, before: slot(3) })).toThrow(RangeError);
  });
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

describe('the exact last duty in a proof', () => {
  test('is accepted if nothing shows that the disk is stale', () => {
    expect(validateLastDuty({ lastDuty: at(7, 1, 2), before: null, signedAbove: false })).toEqual(
      at(7, 1, 2),
    );
    expect(
      validateLastDuty({ lastDuty: at(7, 1, 2), before: at(7, 1, 2), signedAbove: false }),
    ).toEqual(at(7, 1, 2));
    expect(validateLastDuty({ lastDuty: undefined, before: null, signedAbove: false })).toBe(
      undefined,
    );
    expect(validateLastDuty({ lastDuty: undefined, before: at(7, 1, 2), signedAbove: false })).toBe(
      undefined,
    );
  });
  test.each([
    ['the chain shows a later signature', null, true],
    ['the chain cannot be observed', null, null],
    ['it is below the starting watermark of its own term', at(7, 1, 3), false],
    ['the starting watermark is of another kind', slot(3), false],
  ])('is discarded if %s', (_, before, signedAbove) => {
    expect(validateLastDuty({ lastDuty: at(7, 1, 2), before, signedAbove })).toBe(undefined);
  });
  test('covers the chain up to the height above which a signature would contradict it', () => {
    expect([
      getLastCoveredHeight(at(7, 0, 1), consensus),
      getLastCoveredHeight(at(7, 0, 2), consensus),
      getLastCoveredHeight(at(7, 0, 3), consensus),
      getLastCoveredHeight(slot(7), consensus),
    ]).toEqual([6, 6, 7, 7]);
  });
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
  test('an estimate from the head allows for a node that was one epoch ahead', () => {
    expect(findLastPossibleDuty({ duty: eth, evidence: {}, head: 61, margin: 2 })).toEqual(
      ethereumWatermark(63, 1, 2),
    );
    expect(findLastPossibleDuty({ duty: eth, evidence: {}, head: 62, margin: 2 })).toEqual(
      ethereumWatermark(64, 2, 3),
    );
    expect(
      findLastPossibleDuty({
        duty: eth,
        evidence: { watermark: ethereumWatermark(7, 1, 2) },
        head: 62,
        margin: 2,
      }),
    ).toEqual(ethereumWatermark(7, 1, 2));
    expect(
      findLastPossibleDuty({ duty: eth, evidence: { watermark: slot(7) }, head: 62, margin: 2 }),
    ).toEqual(ethereumWatermark(64, 2, 3));
  });
  test('no duty up to that slot is above the estimate, for any epochs', async () => {
    await fc.assert(
      fc.property(
        fc.nat(10_000),
        fc.integer({ min: 1, max: 64 }),
        fc.nat(10_000),
        fc.nat(400),
        (head, slotsPerEpoch, signedAt, back) => {
          fc.pre(signedAt <= head + 2);
          const startingWatermark = findLastPossibleDuty({
            duty: { kind: 'eip3076', slotsPerEpoch },
            evidence: {},
            head,
            margin: 2,
          });
          const target = Math.floor(signedAt / slotsPerEpoch);
          const signed = ethereumWatermark(signedAt, Math.max(0, target - 1 - back), target);
          expect(startingWatermark !== null && covers(startingWatermark, signed)).toBe(true);
        },
      ),
    );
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
  test("a last duty with any part below its term's starting watermark is discarded", () => {
    const validate = (before: Watermark) =>
      validateLastDuty({ lastDuty: ethereumWatermark(70, 1, 2), before, signedAbove: false });
    expect(validate(ethereumWatermark(60, 1, 2))).toEqual(ethereumWatermark(70, 1, 2));
    expect(validate(ethereumWatermark(60, 1, 3))).toBe(undefined);
    expect(validate(ethereumWatermark(60, 2, 2))).toBe(undefined);
  });
});

describe('a last duty that too few vantages can check', () => {
  const lastDuty = at(100, 0, 3);
  const bound = (head: number, heights: number[] = []): Watermark | null =>
    boundLastDuty({ lastDuty, duty: consensus, head, margin: 2, nodes: { heights, maxLag: 5 } });
  const estimate = (height: number): Watermark => at(height, 2_147_483_647, 3);
  test('counts as it is while nobody knows of a later block', () => {
    expect(bound(99)).toEqual(lastDuty);
    expect(bound(100, [100])).toEqual(lastDuty);
  });
  test('is raised to the estimate if a vantage or a node knows of one', () => {
    expect(bound(101)).toEqual(estimate(103));
    expect(bound(100, [105])).toEqual(estimate(107));
  });
  test('is unknown if a node is too far ahead of the vantages', () => {
    expect(bound(100, [106])).toBeNull();
  });
});

test('the wide margin covers the usual estimate from any view that lags by at most maxLag', () => {
  const estimate = (head: number, margin: number) =>
    findLastPossibleDuty({ duty: { kind: 'consensus' }, evidence: {}, head, margin })!;
  for (const lag of [0, 1, 5]) {
    expect(covers(estimate(100 - lag, getWideMargin(2, 5)), estimate(100, 2))).toBe(true);
  }
});
