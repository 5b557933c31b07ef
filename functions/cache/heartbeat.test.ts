import { expect, test } from 'vitest';
import { monotonicMs } from '../../core/safety/time.ts';
import { HeartbeatTracker } from './heartbeat.ts';

const at = monotonicMs;
const trackerWith = (
  ...notes: readonly (readonly [atMs: number, sequence: number])[]
): HeartbeatTracker<{ sequence: number }> => {
  const pulse = new HeartbeatTracker<{ sequence: number }>(4_500);
  for (const [atMs, sequence] of notes) pulse.record('amber', { sequence }, at(atMs));
  return pulse;
};

test('a single reading shows neither alive nor silent', () => {
  expect(trackerWith().getState('amber', at(0))).toBe('unknown');
  expect(trackerWith([0, 7]).getState('amber', at(4_499))).toBe('unknown');
});
test('a watcher whose number increases is alive until that is too long ago', () => {
  const pulse = trackerWith([0, 7], [2_000, 8]);
  expect(pulse.getState('amber', at(6_499))).toBe('alive');
  expect(pulse.getState('amber', at(6_500))).toBe('silent');
});
test('a watcher whose number stays the same or falls is silent', () => {
  expect(trackerWith([0, 7], [2_000, 7], [4_500, 7]).getState('amber', at(4_500))).toBe('silent');
  expect(trackerWith([0, 7], [2_000, 5]).getState('amber', at(4_500))).toBe('silent');
});
