import { describe, expect, test } from 'vitest';
import {
  evaluateSample,
  computeVerdict,
  type Observation,
  type Sample,
  type VerdictState,
} from './verdict.ts';

const rule = { failing: 3, window: 4, healthy: 3, vantages: 2 };
const letters: Record<string, Observation> = {
  s: 'signing',
  f: 'failing',
  h: 'halted',
  u: 'unobservable',
};
/** `ff` is one round seen as failing from both vantages. */
const rounds = (text: string): Sample[] =>
  text
    .split(' ')
    .filter((item) => item !== '')
    .map((item) => ({
      observations: Object.fromEntries(
        [...item].map((letter, index) => [`v${index}`, letters[letter] ?? 'unobservable']),
      ),
    }));

describe('one round', () => {
  test.each([
    ['ss', 'signing'],
    ['sf', 'signing'],
    ['su', 'signing'],
    ['ff', 'failing'],
    ['fu', 'unobservable'],
    ['uu', 'unobservable'],
    ['hh', 'halted'],
    ['hu', 'halted'],
    ['hf', 'unobservable'],
    ['f', 'unobservable'],
    ['ffu', 'failing'],
  ] as const)('%s is %s', (text, expected) => {
    expect(evaluateSample(rounds(text)[0] as Sample, rule)).toBe(expected);
  });
});

describe('computeVerdict', () => {
  test.each<[string, VerdictState, VerdictState]>([
    ['', 'healthy', 'unobservable'],
    ['ss ss ss', 'suspect', 'healthy'],
    ['ss', 'healthy', 'healthy'],
    ['ss', 'suspect', 'suspect'],
    ['ss ss ff', 'healthy', 'suspect'],
    ['ss ff ff', 'healthy', 'suspect'],
    ['ss ff ff ff', 'healthy', 'failing'],
    ['ff ss ff ff', 'suspect', 'failing'],
    ['ff ff ff ss', 'failing', 'suspect'],
    ['ff ff ss ss', 'failing', 'suspect'],
    ['ff ss ss ss', 'failing', 'healthy'],
    ['ff ff ff uu', 'failing', 'unobservable'],
    ['uu uu uu uu', 'healthy', 'unobservable'],
    ['fu fu fu fu', 'healthy', 'unobservable'],
    ['ff ff hh hh', 'suspect', 'halted'],
    ['hh hh hh hh', 'healthy', 'halted'],
    ['ff uu ff ff', 'suspect', 'failing'],
  ])('%s after %s is %s', (text, before, expected) => {
    expect(computeVerdict(rounds(text), rule, before).state).toBe(expected);
  });
  test('silence alone never becomes failing, however long', () => {
    expect(computeVerdict(rounds('uu '.repeat(50)), rule, 'suspect').state).toBe('unobservable');
  });
  test.each<[string, VerdictState, string]>([
    ['', 'healthy', 'No probe yet.'],
    ['hh', 'healthy', 'The chain has halted.'],
    ['ff ff ff ff', 'suspect', 'The last 4 probes found no signature.'],
    ['ss ss ff ff ff', 'suspect', '3 of the last 4 probes found no signature.'],
    ['ff ff ff', 'suspect', 'The last 3 probes found no signature.'],
    [
      'ff uu',
      'suspect',
      'Too few vantages show whether the validator signs, so Baton assumes that it does.',
    ],
    ['ss', 'healthy', 'Its signatures land on the chain.'],
    [
      'ss ff ff ss ss',
      'suspect',
      '2 of the last 4 probes found no signature. The validator counts as healthy after 3 good probes in a row, and has had 2.',
    ],
    [
      'ff ss ss',
      'healthy',
      '1 of the last 3 probes found no signature. The validator counts as healthy after 3 good probes in a row, and has had 2.',
    ],
  ])('%s after %s has the message: %s', (text, before, expected) => {
    expect(computeVerdict(rounds(text), rule, before).sentence).toBe(expected);
  });
});

test('a verdict that was reached early remains while the misses continue', () => {
  expect(computeVerdict(rounds('ss ff'), rule, 'failing')).toEqual({
    state: 'failing',
    sentence: 'The last probe found no signature.',
  });
});

test('a verdict that was reached without samples remains while no duty is due', () => {
  expect(computeVerdict([], rule, 'failing', 'not-due')).toEqual({
    state: 'failing',
    sentence: 'No signature has landed since the holder went down.',
  });
  expect(computeVerdict([], rule, 'unobservable', 'not-due')).toEqual({
    state: 'healthy',
    sentence: 'No duty has been due, and none was missed.',
  });
});

test('earlier misses still count while no duty is due', () => {
  expect(computeVerdict(rounds('ff ff ff'), rule, 'suspect', 'not-due').state).toBe('failing');
});

test('a validator outside the active set is inactive, and healthy at its first signature', () => {
  expect(computeVerdict(rounds('ff ff ff'), rule, 'failing', 'inactive')).toEqual({
    state: 'inactive',
    sentence: 'It is not in the active set, and has no duties.',
  });
  expect(computeVerdict(rounds('ss'), rule, 'inactive').state).toBe('healthy');
});

test('one signature after a failure does not make a validator healthy', () => {
  expect(computeVerdict(rounds('ss'), rule, 'failing')).toEqual({
    state: 'suspect',
    sentence:
      'The last probe found a signature. The validator counts as healthy after 3 good probes in a row, and has had 1.',
  });
});
