import { expect, test } from 'vitest';
import { at } from '../../test/support/core.ts';
import type { DutyNumbering, Watermark } from '../safety/watermark.ts';
import { getBlockedUntilHeight, isNearHead } from './far-watermark.ts';

const ethereum = { kind: 'eip3076', slotsPerEpoch: 32 } as const;
const signed = (slot: number, source: number, target: number): Watermark => ({
  kind: 'eip3076',
  slot,
  source,
  target,
});

test.each<[string, Watermark, DutyNumbering, number]>([
  ['its height', at(70, 1, 2), { kind: 'consensus' }, 70],
  ['the slot of its last block', signed(400, 9, 10), ethereum, 400],
  ['the epoch before its target', signed(5, 9, 10), ethereum, 288],
  ['the epoch before its source, if that is higher', signed(5, 11, 10), ethereum, 320],
  ['its slot, on a chain without epochs', signed(5, 9, 10), { kind: 'slot' }, 5],
  ['its slot, if it has no epochs', { kind: 'slot', slot: 5 }, ethereum, 5],
])('a watermark blocks signing until %s', (_, watermark, numbering, expected) => {
  expect(getBlockedUntilHeight(watermark, numbering)).toBe(expected);
});

test.each<[string, number | null, Watermark | null, number, number]>([
  ['the head', 100, null, 5, 603],
  ['the head, if the starting watermark is lower', 100, at(50, 0, 3), 5, 603],
  ['a starting watermark above the head', 100, at(2_000, 0, 3), 5, 2_503],
  ['an unknown head', null, null, 5, 503],
  ['the head, with a large maxLag', 100, null, 800, 903],
])('the highest last duty that is near %s', (_, head, before, maxLag, maxHeight) => {
  const isNear = (height: number): boolean =>
    isNearHead(
      { lastDuty: at(height, 0, 3), before, head },
      { kind: 'consensus' },
      { maxLag, watermarkMargin: 3 },
    );
  expect([isNear(maxHeight), isNear(maxHeight + 1)]).toEqual([true, false]);
});
