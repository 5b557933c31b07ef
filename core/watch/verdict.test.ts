import { describe, expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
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
  test.each<[string, VerdictState]>([
    ['', 'healthy'],
    ['hh', 'healthy'],
    ['ff ff ff ff', 'suspect'],
    ['ss ss ff ff ff', 'suspect'],
    ['ff ff ff', 'suspect'],
    ['ff uu', 'suspect'],
    ['ss', 'healthy'],
    ['ss ff ff ss ss', 'suspect'],
    ['ff ss ss', 'healthy'],
  ])('the message for %j after %s', (text, before) => {
    expect(computeVerdict(rounds(text), rule, before).sentence).toEqual(wording());
  });
});

test('a verdict that was reached early remains while the misses continue', () => {
  expect(computeVerdict(rounds('ss ff'), rule, 'failing')).toEqual({
    state: 'failing',
    sentence: wording(),
  });
});

test('a verdict that was reached without samples remains while no duty is due', () => {
  expect(computeVerdict([], rule, 'failing', 'not-due')).toEqual({
    state: 'failing',
    sentence: wording(),
  });
  expect(computeVerdict([], rule, 'unobservable', 'not-due')).toEqual({
    state: 'healthy',
    sentence: wording(),
  });
});

test('earlier misses still count while no duty is due', () => {
  expect(computeVerdict(rounds('ff ff ff'), rule, 'suspect', 'not-due').state).toBe('failing');
});

test('a validator outside the active set is inactive, and healthy at its first signature', () => {
  expect(computeVerdict(rounds('ff ff ff'), rule, 'failing', 'inactive')).toEqual({
    state: 'inactive',
    sentence: wording(),
  });
  expect(computeVerdict(rounds('ss'), rule, 'inactive').state).toBe('healthy');
});

test('one signature after a failure does not make a validator healthy', () => {
  expect(computeVerdict(rounds('ss'), rule, 'failing')).toEqual({
    state: 'suspect',
    sentence: wording(),
  });
});
