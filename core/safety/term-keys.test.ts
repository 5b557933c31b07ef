import { expect, test } from 'vitest';
import { amber, makeLease, t } from '../../test/support/core.ts';
import {
  belongsTo,
  findContinuedTerm,
  followPublished,
  isSameIdentity,
  mayContinue,
  parseLeaseBox,
} from './term-keys.ts';

test.each([
  [{ publicKeys: ['a', 'b'] }, { publicKeys: ['b', 'a'] }, true],
  [{ publicKeys: ['a', 'b'] }, { publicKeys: ['a'] }, false],
  [{ chainId: 'x', publicKey: 'a' }, { publicKey: 'a', chainId: 'x', publicKeys: [] }, true],
  [{ chainId: 'x' }, { chainId: 'y' }, false],
])('%j and %j are the same identity: %s', (a, b, expected) => {
  expect(isSameIdentity(a, b)).toBe(expected);
});

test.each([
  ['Ym94', { id: 'Ym94', secret: '' }],
  ['@ab.cd', { id: '@ab', secret: 'cd' }],
])('the box %s of a lease is read as %j', (box, expected) => {
  expect(parseLeaseBox({ box })).toEqual(expected);
});

test.each([
  [2, '@ab', true],
  [4, '@ab', false],
  [2, '@ef', false],
])('keys of term %i with the id %s belong to the release: %s', (term, id, expected) => {
  const sealed = { node: amber, term: t(2), box: '@ab.cd', dataKey: '', grantToken: '' };
  expect(belongsTo({ term, id, box: '', further: [], keys: {} }, { term: 2, sealed })).toBe(
    expected,
  );
});

test.each([
  [true, 'old'],
  [false, 'new'],
])('every guard takes a new chain id, and with isHolder %s the %s key', (isHolder, publicKey) => {
  const [current, published] = [
    { chainId: 'old', publicKey: 'old' },
    { chainId: 'new', publicKey: 'new' },
  ];
  expect(followPublished(current, published, { isHolder })).toEqual({ chainId: 'new', publicKey });
});

test.each([
  ['FENCING', 4, 3],
  ['FENCING', 5, null],
  ['FENCED', 4, null],
] as const)('after term 3, a lease that is %s in term %i continues %s', (phase, term, expected) => {
  expect(findContinuedTerm(makeLease({ phase, term: t(term), releasedTerm: t(3) }))).toBe(expected);
});

test('only the history of the continued term, or of the new one, is complete', () => {
  const recorded = [null, t(1), t(3), t(4), t(5), t(7)];
  expect(recorded.filter((term) => mayContinue({ from: t(3) }, t(5), term))).toEqual([3, 5]);
});
