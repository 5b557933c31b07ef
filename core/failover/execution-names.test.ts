import { expect, test } from 'vitest';
import { run, t, v } from '../../test/support/core.ts';
import { hashJson } from '../canonical.ts';
import {
  isRetry,
  isStartedInTerm,
  parseValidatorFromExecution,
  retryName,
} from './execution-names.ts';

test('a retry is named after the execution that it follows', () => {
  expect(retryName({ validator: v, term: t(12), after: run('first') })).toBe(
    `hub-1.t12.again-${hashJson('first').slice(0, 8)}`,
  );
});

test.each([
  ['hub-1.t1.again-ab', true],
  ['hub-1.t12.again-ab', true],
  ['hub-1.t1.by-hand-ab', false],
  ['again-1.t1.ab', false],
])('whether %s is a retry', (execution, expected) => {
  expect(isRetry(execution)).toBe(expected);
});

test('a name shows the term in which its execution started', () => {
  expect([1, 2, 12].map((term) => isStartedInTerm('hub-1.t12.ab', t(term)))).toEqual([
    false,
    false,
    true,
  ]);
});

test.each([
  ['hub-1.t1.by-hand-ab', 'hub-1'],
  ['t1.t12.ab.t3.cd', 't1'],
  ['enrol', 'enrol'],
])('the validator of %s is %s', (execution, expected) => {
  expect(parseValidatorFromExecution(execution)).toBe(expected);
});
