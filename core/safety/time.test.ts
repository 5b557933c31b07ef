import { describe, expect, test } from 'vitest';
import { errorNamed } from '../../test/support/message-matchers.ts';
import { addMs, durationMs, elapsedMs, epochMs, monotonicMs, formatUtc } from './time.ts';

describe('a duration', () => {
  test.each([0, 0.5, 1, Number.MAX_VALUE])('of %d ms is valid', (value) => {
    expect(durationMs(value)).toBe(value);
  });
  test.each([-1, -0.001, Number.NaN, Infinity, -Infinity])('of %d ms is invalid', (value) => {
    expect(() => durationMs(value)).toThrow(errorNamed('RangeError', value));
  });
});

test('the time between two instants is never negative', () => {
  expect(elapsedMs(monotonicMs(3), monotonicMs(5))).toBe(2);
  expect(elapsedMs(monotonicMs(5), monotonicMs(3))).toBe(0);
});

test('addMs moves an instant by a duration', () => {
  expect(addMs(monotonicMs(5), durationMs(3))).toBe(8);
});

test('branding does not change the value of an instant', () => {
  expect([epochMs(7), monotonicMs(7)]).toEqual([7, 7]);
});

test('formatUtc formats to the second', () => {
  expect(formatUtc(1_764_064_805_999)).toBe('2025-11-25 10:00:05 UTC');
});
