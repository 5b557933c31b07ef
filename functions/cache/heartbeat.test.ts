import { expect, test } from 'vitest';
import { steadyMs } from '../../core/safety/time.ts';
import { HeartbeatTracker } from './heartbeat.ts';

const at = steadyMs;
const pulseOf = (
  ...notes: readonly (readonly [atMs: number, sequence: number])[]
): HeartbeatTracker<{ sequence: number }> => {
  const pulse = new HeartbeatTracker<{ sequence: number }>(4_500);
  for (const [atMs, sequence] of notes) pulse.record('amber', { sequence }, at(atMs));
  return pulse;
};

test('one look shows no life, and no death', () => {
  expect(pulseOf().getState('amber', at(0))).toBe('unknown');
  expect(pulseOf([0, 7]).getState('amber', at(4_499))).toBe('unknown');
});
test('who rises lives, until it is long ago', () => {
  const pulse = pulseOf([0, 7], [2_000, 8]);
  expect(pulse.getState('amber', at(6_499))).toBe('alive');
  expect(pulse.getState('amber', at(6_500))).toBe('silent');
});
test('who stands still, or falls back, is silent', () => {
  expect(pulseOf([0, 7], [2_000, 7], [4_500, 7]).getState('amber', at(4_500))).toBe('silent');
  expect(pulseOf([0, 7], [2_000, 5]).getState('amber', at(4_500))).toBe('silent');
});
