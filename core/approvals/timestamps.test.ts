import { expect, test } from 'vitest';
import { stripDurations } from './timestamps.ts';

test.each([
  ['Down for 5 s.', 'Down for.'],
  ['Down for 12 min 30 s, silent for 2 d 3 h.', 'Down for, silent for.'],
  ['It missed 5 slots.', 'It missed 5 slots.'],
])('%j without its durations is %j', (text, expected) => {
  expect(stripDurations(text)).toBe(expected);
});
