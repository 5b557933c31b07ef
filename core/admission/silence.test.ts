import { expect, test } from 'vitest';
import { at, makeReport } from '../../test/support/core.ts';
import type { Observation } from '../watch/verdict.ts';
import {
  addDutyPeriod,
  combineVantages,
  getHealthyHeight,
  getLastSigned,
  hasSignedNothing,
  needsDutyPeriod,
} from './silence.ts';

test.each([
  [['silent', 'silent', 'signs'], 'signs'],
  [['silent', 'silent', 'unknown'], 'stopped'],
  [['silent', 'pending'], 'open'],
  [['silent', 'unknown'], 'unseen'],
] as const)('the vantages %j give %s', (states, expected) => {
  const check = combineVantages(
    states.map((state, index) => ({ state, vantage: `v${index}`, reason: `${state}.` })),
  );
  expect(check.state).toBe(expected);
  expect(check.sentence).toMatchSnapshot();
});

test.each([
  ['signs', false],
  ['still', false],
  ['stopped', true],
  ['open', true],
  ['unseen', true],
] as const)('after the probe "%s" the duty period is read: %s', (state, expected) => {
  expect(needsDutyPeriod({ state, sentence: '' })).toBe(expected);
});

test.each([
  ['stopped', true, 'signs'],
  ['stopped', false, 'stopped'],
  ['stopped', null, 'unseen'],
  ['open', false, 'open'],
  ['open', null, 'open'],
] as const)(
  'the probe "%s", with a vote in the period: %s, gives %s',
  (state, signed, expected) => {
    const check = addDutyPeriod({ state, sentence: 'Probed.' }, 150, signed);
    expect(check.state).toBe(expected);
    expect(check.sentence).toMatchSnapshot();
  },
);

const seen = (observation: Observation, lastSigned: number | null, head: number | null) => ({
  memory: { observation, lastSigned, head, stillMs: 0 },
  atMs: 0,
});

test.each([
  ['the highest that a vantage shows', seen('signing', 7, 9), seen('signing', 8, 9), 8],
  ['the head, if it has no height', seen('signing', 7, 9), seen('signing', null, 9), 9],
  ['unknown without a current one', seen('failing', 7, 9), seen('signing', null, null), null],
])('the last signature is %s', (_, east, west, height) => {
  expect(getLastSigned({ east, west })).toBe(height);
});

test.each([
  [{ height: 7 }, 7],
  [{ synced: false }, null],
  [{ distress: 'down' }, null],
])('a client that reports %j counts as at height %s', (change, height) => {
  expect(getHealthyHeight(makeReport(change))).toBe(height);
});

test.each([
  [at(10, 0, 3), true],
  [at(10, 0, 2), false],
  [{ kind: 'slot', slot: 99 }, false],
  [undefined, false],
] as const)('a signer at 10/0/3 that started at %j has signed nothing: %s', (start, expected) => {
  expect(hasSignedNothing(start, at(10, 0, 3))).toBe(expected);
});
