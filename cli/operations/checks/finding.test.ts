import { describe, expect, test } from 'vitest';
import {
  countByState,
  fail,
  healthStates,
  diagnose,
  ok,
  checkObserved,
  findWorstState,
  type Finding,
  type HealthState,
} from './finding.ts';

const findings = (...states: HealthState[]): Finding[] =>
  states.map((state) => ({
    check: 'table',
    validator: null,
    node: null,
    state,
    sentence: 'It is so.',
    next: null,
  }));

test('only a value is checked: an unread one is unknown, and a broken one fails', () => {
  const check = (value: number) => ok(`It is ${value}.`);
  expect(checkObserved({ value: 1 }, 'next', check)).toStrictEqual(ok('It is 1.'));
  expect(checkObserved({ unknown: 'No answer.' }, 'next', check)).toStrictEqual(
    diagnose('unknown', 'No answer.', 'next'),
  );
  expect(checkObserved({ broken: 'No number.' }, 'next', check)).toStrictEqual(
    fail('No number.', 'next'),
  );
});

describe('findings', () => {
  test('are counted', () => {
    expect(
      countByState(
        findings(
          ...healthStates,
          'warn',
          'fail',
          'fail',
          'unknown',
          'unknown',
          'unknown',
          'unchecked',
        ),
      ),
    ).toStrictEqual({
      ok: 1,
      warn: 2,
      fail: 3,
      unknown: 4,
      unchecked: 2,
    });
  });
  test.each<[HealthState[], string]>([
    [[], 'ok'],
    [['ok', 'warn', 'unchecked'], 'ok'],
    [['ok', 'unknown', 'warn'], 'unknown'],
    [['unknown', 'fail', 'ok'], 'fail'],
  ])('%j are %s', (states, worst) => {
    expect(findWorstState(findings(...states))).toBe(worst);
  });
});
