import { expect, test } from 'vitest';
import { findClosest } from './suggest.ts';

test.each([
  ['M_O_D_E', 'mode'],
  ['mod', 'mode'],
  ['ode', 'mode'],
  ['modes', 'mode'],
  ['xmode', 'mode'],
  ['made', 'mode'],
  ['omde', 'mode'],
  ['mdoe', 'mode'],
  ['moed', 'mode'],
  ['qorun', 'quorum'],
  ['uqormu', 'quorum'],
  ['mo', undefined],
  ['maze', undefined],
  ['mdxe', undefined],
  ['mxoe', undefined],
  ['qxxxum', undefined],
  ['xxxmode', undefined],
  ['rum', undefined],
])('a short word may have one typo and a longer one two: %s is %s', (word, expected) => {
  expect(findClosest(word, ['mode', 'quorum'])).toBe(expected);
});

test('a single letter may lack the one before it', () => {
  expect(findClosest('d', ['id'])).toBe('id');
});

test('the closest candidate wins, in any order', () => {
  expect(findClosest('pollms', ['pullm', 'pollMs', 'polls'])).toBe('pollMs');
});

test('punctuation alone, or more than 64 letters, resembles nothing', () => {
  expect(findClosest('--', ['a'])).toBeUndefined();
  const longest = 'a'.repeat(64);
  expect(findClosest(`${longest}--`, [longest])).toBe(longest);
  expect(findClosest(`${longest}a`, [longest])).toBeUndefined();
});
