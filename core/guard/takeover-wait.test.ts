import { expect, test } from 'vitest';
import { makeReport } from '../../test/support/core.ts';
import { durationMs } from '../safety/time.ts';
import { encodeTakeoverWait, getTakeoverWait } from './takeover-wait.ts';

const writer = 'a'.repeat(32);

test.each([
  { beat: 1, remainingMs: durationMs(18_579) },
  { beat: 65_535, remainingMs: durationMs(0) },
  { beat: 7, remainingMs: null },
])('a wait fits into a report of the first release: %o', (wait) => {
  const rival = encodeTakeoverWait(writer, wait);
  expect(rival).toMatch(/^[a-f0-9]{32}$/);
  expect(getTakeoverWait(makeReport({ rival }))).toEqual(wait);
});

test('the beat wraps around, and a fraction of a millisecond is rounded up', () => {
  const rival = encodeTakeoverWait(writer, { beat: 65_537, remainingMs: durationMs(0.5) });
  expect(getTakeoverWait({ rival })).toEqual({ beat: 1, remainingMs: 1 });
});

test("a plain rival's id is no wait", () => {
  expect(getTakeoverWait({ rival: writer })).toBeNull();
  expect(getTakeoverWait({})).toBeNull();
  expect(getTakeoverWait(undefined)).toBeNull();
});
