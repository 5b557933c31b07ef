import { expect, test } from 'vitest';
import { counter, daemon, key, keySet } from '../../test/support/admission.ts';
import { v } from '../../test/support/core.ts';
import {
  areSameKeys,
  classifyChange,
  planAllKeys,
  planChangedKeys,
  withBoxedKeys,
} from './plan.ts';

const a = key('A');
const b = key('B');
const c = key('C');
const renamed = key('B', 'next');
const set = keySet('A', 'B');
const reclaim = ['old-1'];

test.each([
  ['another order', 'none', set, set, [b, a]],
  ['a renamed network', 'rename', set, set, [a, renamed]],
  ['a daemon’s new counter', 'rename', daemon, daemon, [counter('new')]],
  ['a replaced key', 'keys', set, set, [a, c]],
  ['a removed key', 'keys', set, set, [a]],
  ['an added key', 'keys', set, set, [a, b, c]],
  ['another kind of chain', 'keys', set, daemon, [a, b]],
  ['another KMS key', 'keys', set, { ...set, kmsKey: 'other' }, [a, b]],
])('%s is the change "%s"', (_, change, stored, config, keys) => {
  expect(classifyChange({ config: stored, keys: [a, b] }, { config, keys })).toBe(change);
});

test.each([
  ['reordered', true, [b, a]],
  ['fewer', false, [a]],
  ['more', false, [a, b, c]],
  ['renamed', false, [a, renamed]],
])('%s keys are the same: %s', (_, isSame, keys) => {
  expect(areSameKeys([a, b], keys)).toBe(isSame);
});

test.each([
  ['an added key', set, [a, b, c], false, [c], [], keySet('C')],
  ['a removed key', set, [a], false, [], [b], null],
  ['a renamed network', set, [a, renamed], false, [renamed], [b], null],
  ['a daemon’s new key', daemon, [a, c], false, [c], [b], null],
  ['a rotation on the chain', set, [a, b], true, [a, b], [], set],
])('the plan for %s', (_, config, keys, isRotated, claimed, removed, mustBeSilent) => {
  expect(planChangedKeys(config, { before: [a, b], keys, reclaim, isRotated })).toEqual({
    config,
    purpose: 'change',
    query: { validator: v, keys: claimed, isInService: false, reclaim },
    removed,
    mustBeSilent,
  });
});

const change = { before: [a, c], keys: [a, b], reclaim, isStaged: false };

test.each([
  ['enrol', false],
  ['restore', false],
  ['export', false],
  ['use', true],
  ['adopt', true],
] as const)('%s checks every key, as in service: %s', (purpose, isInService) => {
  expect(planAllKeys({ config: set, purpose }, change)).toEqual({
    config: set,
    purpose,
    query: { validator: v, keys: [a, b], isInService, reclaim },
    removed: [c],
    mustBeSilent: set,
  });
});

test.each([
  ['its own signatures need no silence', true, false, null],
  ['a staged key needs silence all the same', true, true, set],
  ['unexplained signatures need silence', false, false, set],
])('%s', (_, maySignHere, isStaged, mustBeSilent) => {
  const request = { config: set, purpose: 'restore', maySignHere } as const;
  expect(planAllKeys(request, { ...change, isStaged }).mustBeSilent).toEqual(mustBeSilent);
});

test('a key that is still in a box is checked for other owners, and counts as removed once', () => {
  const plan = planChangedKeys(set, { before: [a, b], keys: [c], reclaim, isRotated: false });
  expect(withBoxedKeys(plan, [b])).toEqual({
    ...plan,
    query: { ...plan.query, keys: [c, b] },
    removed: [a, b],
  });
});
