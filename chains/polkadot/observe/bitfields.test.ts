import { expect, test } from 'vitest';
import { wording } from '../../../test/support/message-matchers.ts';
import { findBitfieldSigners } from './bitfields.ts';

const timestamp = '0x280403000b609c1c3b8c01';
/** 59 cores in 8 bytes, the index, and the signature. */
const bitfield = (index: string, cores = 'ec'): string =>
  `${cores}00a42e0408620000${index}${'5a'.repeat(64)}`;
const three = `0c${bitfield('00000000')}${bitfield('07000000')}${bitfield('28010000')}`;
/** The decoder skips the length, so any in the four-byte form will do. */
const enter = (bitfields: string, call = '043600'): string =>
  `0x9e1b0300${call}${bitfields}${'ff'.repeat(100)}`;

test.each<[string, string[], number[]]>([
  ['after the timestamp', [timestamp, enter(three)], [0, 7, 296]],
  ['in format 5 and another pallet', [timestamp, enter(three, '050900')], [0, 7, 296]],
  ['after another call with an empty list', ['0x1004140000', enter(three)], [0, 7, 296]],
  ['before a transaction that imitates them', [enter('00'), enter(three)], []],
])('finds the bitfields %s', (_, extrinsics, signers) => {
  expect([...findBitfieldSigners(extrinsics, 297)]).toEqual(signers);
});

test.each<[string, string[]]>([
  ['an empty block', []],
  ['a signed transaction', [enter(three, '843600')]],
  ['a general transaction', [enter(three, '453600')]],
  ['another call', [enter(three, '043601')]],
  ['a call that follows the inherents', [timestamp, timestamp, timestamp, enter(three)]],
  ['a truncated list', [enter(three).slice(0, 300)]],
  ['a count beyond the list', [enter(`feffffff${three.slice(2)}`)]],
  ['an index outside the set', [enter(`04${bitfield('29010000')}`)]],
  ['a repeated index', [enter(`08${bitfield('07000000').repeat(2)}`)]],
  [
    'bitfields of different lengths',
    [enter(`08${bitfield('00000000')}${bitfield('07000000', 'f0')}`)],
  ],
])('rejects %s', (_, extrinsics) => {
  expect(() => findBitfieldSigners(extrinsics, 297)).toThrow(wording());
});
