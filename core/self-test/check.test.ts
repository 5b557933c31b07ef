import { expect, test } from 'vitest';
import { failed, passed, selfTestCheck, skipped, unknown, warning } from './check.ts';

const outcome = { reason: 'Code', message: 'What happened.', next: 'baton doctor' };
const check = { name: 'lease-writes', state: 'failed', ...outcome, durationMs: 5 };

test.each([
  ['failed', failed],
  ['warning', warning],
  ['unknown', unknown],
  ['skipped', skipped],
])('a check that is %s has a reason and a next step', (state, build) => {
  expect(build('Code', 'What happened.', 'baton doctor')).toEqual({ state, ...outcome });
  expect(selfTestCheck.parse({ ...check, state })).toEqual({ ...check, state });
});

test('a check that passed has no reason, and one that was skipped needs no next step', () => {
  expect(passed('Fine.')).toEqual({ state: 'passed', reason: null, message: 'Fine.', next: null });
  expect(skipped('Code', 'What happened.')).toEqual({ state: 'skipped', ...outcome, next: null });
});

test('a message is cut to one line of 2,000 characters', () => {
  const { message } = selfTestCheck.parse({ ...check, message: `a\n${'b'.repeat(2_000)}` });
  expect(message).toBe(`a ${'b'.repeat(1_998)}`);
});

test.each([{ name: '' }, { reason: '' }, { message: '' }, { durationMs: -1 }, { extra: 1 }])(
  'a check with %j is rejected',
  (changes) => {
    expect(selfTestCheck.safeParse({ ...check, ...changes }).success).toBe(false);
  },
);
