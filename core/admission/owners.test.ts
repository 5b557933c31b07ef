import { expect, test } from 'vitest';
import { counter, expectRefusal, key, keySet, oneKey } from '../../test/support/admission.ts';
import { fencing, makeLease, makeReport, t, v } from '../../test/support/core.ts';
import type { ValidatorId } from '../safety/ids.ts';
import { endClaim } from '../safety/lease.ts';
import {
  getHold,
  groupByOwner,
  hasOpened,
  isExpectedKey,
  requireClosableLanes,
  requireEnded,
  requireReclaimed,
  type ContestedKey,
} from './owners.ts';

const old = 'old-1' as ValidatorId;
const third = 'third-1' as ValidatorId;
const a = { ...key('A'), claim: undefined };
const b = { ...key('B'), claim: undefined };
const url = { ...counter('url'), claim: undefined };
const claimed = (validator: ValidatorId | null, dropped?: true): ContestedKey => ({
  ...a,
  claim: { validator, dropped },
});
const query = { validator: v, keys: [a], isInService: false, reclaim: [] };
const conflict = { query, id: old, keys: [a] };

test.each([
  ['a free key', a, [], [], []],
  ['its own key', claimed(v), [v], [], []],
  ['a listed key', a, [old], [], [old]],
  ['a key that is listed and claimed', claimed(old), [old, third], [], [old, third]],
  ['a key that was dropped without a claim', a, [], [old], [old]],
  ['a key whose claim was rolled back', claimed(null), [], [old], [old]],
  ['a key that was claimed after it was dropped', claimed(third), [], [old], [third]],
])('the other owners of %s', (_, contested, current, previous, owners) => {
  const index = { current: new Map([[a.name, current]]), previous: new Map([[a.name, previous]]) };
  expect([...groupByOwner(index, query, [contested, b])]).toEqual(
    owners.map((id) => [id, [contested]]),
  );
});

test('an owner is checked for all of its keys', () => {
  const index = { current: new Map([[a.name, [old]]]), previous: new Map([[b.name, [old]]]) };
  expect([...groupByOwner(index, query, [a, b])]).toEqual([[old, [a, b]]]);
});

test.each([
  ['one key of two', 'listed', [a, b], [b]],
  ['the key on another network', 'listed', [a], [key('A', 'next')]],
  ['the counter', 'listed', [url], [url]],
  ['only a claim', 'claimed', [claimed(old), b], []],
  ['a dropped claim', 'dropped', [claimed(old, true)], [b]],
  ['lost its claim', 'dropped', [claimed(third)], [b]],
  ['another key and counter', 'dropped', [a, url], [b]],
  ['another counter', 'none', [url], [counter('other')]],
])('an owner that has %s: %s', (_, hold, keys, listed) => {
  expect(getHold({ ...conflict, keys }, listed, [])).toBe(hold);
});

test('an owner holds a removed key for as long as one of its boxes does', () => {
  expect(getHold({ ...conflict, keys: [claimed(old, true)] }, [b], [a])).toBe('boxed');
});

test.each([
  ['without a claim', 'KeyInUse', 'listed', [a], {}],
  ['with its old claim', 'KeyInUse', 'listed', [claimed(old)], {}],
  ['after a rollback', 'KeyInUse', 'listed', [claimed(null)], {}],
  ['beside one that came back', 'KeyInUse', 'listed', [claimed(third), b], {}],
  ['when another is reclaimed', 'KeyInUse', 'listed', [a], { reclaim: [third] }],
  ['that is reclaimed', null, 'listed', [a], { reclaim: [old] }],
  ['that came back earlier', null, 'listed', [claimed(third)], {}],
  ['that is in service here', null, 'listed', [a], { isInService: true }],
  ['that was removed, but still in a box', 'KeyInUse', 'boxed', [a], {}],
  ['that was dropped before', null, 'dropped', [a], {}],
] as const)('an exported validator’s key %s: %s', (_, code, hold, keys, change) => {
  const exported = { id: old, keys, query: { ...query, ...change } };
  expectRefusal(() => requireReclaimed(exported, hold, 'arn:other'), code);
});

test.each([
  ['dropped', 'of a set', null, keySet('B')],
  ['listed', 'of a set', 'KeyInUse', keySet('A')],
  ['claimed', 'of a set', 'KeyInUse', keySet('B')],
  ['boxed', 'of a set', 'KeyInUse', keySet('B')],
  ['dropped', 'without a lane', 'KeyInUse', oneKey],
] as const)('a %s key %s under an open arbiter: %s', (hold, _, code, owner) => {
  expectRefusal(() => requireClosableLanes(conflict, hold, owner), code);
});

test.each([
  ['B', 'B', true],
  ['B', null, true],
  ['A', 'B', false],
  [undefined, null, false],
])(
  'the sealed key %s, where %s is configured, is the new one: %s',
  (publicKey, expected, isNew) => {
    expect(isExpectedKey({ publicKey }, expected)).toBe(isNew);
  },
);

test.each([
  [2, true],
  [1, false],
  [null, false],
])('a holder that is armed in term %s has opened the key of term 2: %s', (armed, expected) => {
  const report = armed ? makeReport({ armedTerm: t(armed) }) : undefined;
  expect(hasOpened(makeLease({ releasedTerm: t(2) }), report)).toBe(expected);
});

const retired = { by: 'kim' };
const ended = makeLease({ phase: 'FENCED', claim: endClaim });

test('a retired validator whose lease has ended frees its key', () => {
  expect(requireEnded(conflict, 'listed', retired, ended)).toBe(retired);
});

test.each([
  ['listed', 'is retired, but held', retired, makeLease()],
  ['listed', 'is retired during a failover', retired, fencing({ phase: 'FENCED' })],
  ['listed', 'is being restored', undefined, ended],
  ['listed', 'is in service', undefined, makeLease()],
  ['claimed', 'is in service', undefined, makeLease()],
  ['boxed', 'is in service', undefined, makeLease()],
  ['dropped', 'is in service', undefined, makeLease()],
] as const)('a %s key stays with an owner that %s', (hold, _, retirement, lease) => {
  const refusal = expectRefusal(() => requireEnded(conflict, hold, retirement, lease), 'KeyInUse');
  expect(refusal?.field).toBe('hub-1.chain');
});
