import { expect, test } from 'vitest';
import { type Outage, updateOutage } from './outage.ts';
import type { Observation } from './verdict.ts';

/** One round per millisecond, and one block per round. */
const after = (checks: Observation[]) =>
  checks.reduce<Outage | undefined>(
    (before, check, nowMs) =>
      updateOutage(before, {
        state: 'suspect',
        checks: [check],
        head: 100 + nowMs,
        lastSigned: null,
        nowMs,
      }),
    undefined,
  );

test.each<[Observation[], object]>([
  [['unobservable'], { sinceMs: null }],
  [
    ['unobservable', 'failing', 'unobservable', 'failing'],
    { beganMs: 0, sinceMs: 1, from: 101, head: 103, backMs: null },
  ],
  [['failing', 'signing', 'signing'], { sinceMs: 0, backMs: 1 }],
  [['failing', 'signing', 'halted'], { beganMs: 0, sinceMs: 2, backMs: null }],
])('an outage counts from the first miss after the last signature: %j', (checks, outage) => {
  expect(after(checks)).toMatchObject({ ...outage, checks });
});

test('a long outage keeps its last forty checks', () => {
  expect(after(Array.from({ length: 99 }, () => 'failing'))?.checks).toHaveLength(40);
});

test.each<[Observation[], string]>([
  [['failing', 'unobservable', 'unobservable'], 'failing'],
  [['failing', 'signing', 'unobservable'], 'unobservable'],
  [['failing', ...Array<Observation>(6).fill('unobservable')], 'unobservable'],
])('a validator stays down through a few inconclusive checks: %j', (checks, state) => {
  const down = { ...after(['failing'])!, state: 'failing' as const };
  expect(
    updateOutage(down, { state: 'unobservable', checks, head: 1, lastSigned: 1, nowMs: 1 }).state,
  ).toBe(state);
});
