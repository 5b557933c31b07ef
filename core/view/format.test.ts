import { expect, test } from 'vitest';
import { amber, makeConfig } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { getNodeName } from '../config/node-names.ts';
import { describeStateFailure, formatPercent } from './format.ts';

test('a node is shown by its id if the configuration could not be read', () => {
  expect(getNodeName({ config: makeConfig() }, amber)).toBe('amber');
  expect(getNodeName({ config: undefined }, amber)).toBe(amber);
});

test.each([
  [1, undefined, '100 %'],
  [0.9999, undefined, '99 %'],
  [0.29, undefined, '29 %'],
  [0.99999, 2, '99.99 %'],
])('a share of %d with %s digits is %s', (share, digits, expected) => {
  expect(formatPercent(share, digits)).toBe(expected);
});

test.each([
  ['RequestApproval', 'States.Timeout', undefined, wording()],
  ['Fence', 'States.Timeout', undefined, wording()],
  ['Fence', 'Throttled', '{"errorMessage":"slow down"}', 'Throttled: slow down.'],
  ['Fence', 'Lambda.Unknown', 'It died.', 'Lambda.Unknown: It died.'],
  ['Fence', 'Lambda.Unknown', undefined, wording('Lambda.Unknown')],
])('explains why %s failed with %s and the cause %s', (state, error, cause, expected) => {
  expect(describeStateFailure(state, error, cause)).toEqual(expected);
});
