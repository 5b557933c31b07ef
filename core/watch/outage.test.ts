import { expect, test } from 'vitest';
import { getOngoingOutage, type Outage, type OutageRound, updateOutage } from './outage.ts';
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

const makeRound = (fields: Partial<OutageRound>): OutageRound => ({
  state: 'suspect',
  checks: ['failing'],
  head: 100,
  lastSigned: 98,
  nowMs: 5,
  ...fields,
});

test('a new outage starts with the last forty checks, and at the last signature', () => {
  const checks: Observation[] = [...Array<Observation>(39).fill('signing'), 'failing'];
  expect(updateOutage(undefined, makeRound({ checks: ['halted', ...checks] }))).toEqual({
    state: 'suspect',
    beganMs: 5,
    sinceMs: 5,
    backMs: null,
    from: 98,
    head: 100,
    checks,
  });
});

test('a round adds only its own check, and keeps the head if it saw none', () => {
  const before = updateOutage(undefined, makeRound({}));
  const round = makeRound({ checks: ['signing', 'failing', 'unobservable'], head: null });
  expect(updateOutage(before, round)).toEqual({ ...before, checks: ['failing', 'unobservable'] });
});

test('an outage is ongoing until the validator is healthy', () => {
  const outage = updateOutage(undefined, makeRound({}));
  expect(getOngoingOutage(outage)).toBe(outage);
  expect(getOngoingOutage({ ...outage, state: 'healthy' })).toBeUndefined();
  expect(getOngoingOutage(undefined)).toBeUndefined();
});
