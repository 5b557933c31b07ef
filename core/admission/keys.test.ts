import { expect, test } from 'vitest';
import { counter, daemon, key, keySet, oneKey } from '../../test/support/admission.ts';
import { describeKeys, listDaemonKeys, narrowToKeys, toChainKeys } from './keys.ts';

// Claims are stored under the hashes of these names, so the names cannot change.

test('a key is named by its chain and network', () => {
  expect(toChainKeys(oneKey, ['my hub A', 'B'])).toEqual([
    { name: 'cometbft my hub A', publicKey: 'A' },
    { name: 'cometbft B', publicKey: 'B' },
  ]);
});

test.each([
  [undefined, []],
  ['A', [{ name: 'systemd A', publicKey: 'A' }]],
])('a daemon with the key %s has one counter, however its URL ends', (publicKey, keys) => {
  const vantages = daemon.vantages.map((vantage, index) => ({
    ...vantage,
    url: `http://node${'//'.repeat(index)}`,
  }));
  expect(listDaemonKeys({ ...daemon, vantages }, publicKey)).toEqual([
    ...keys,
    counter('systemd http://node/#/p'),
  ]);
});

test.each([
  ['no key', []],
  ['a counter', [counter('s3cret')]],
  ['one key', [key('A')]],
  ['several keys', [key('A'), key('B'), counter('s3cret')]],
])('the description of %s shows no URL', (_, keys) => {
  expect(describeKeys(keys)).not.toContain('s3cret');
  expect(describeKeys(keys)).toMatchSnapshot();
});

test('only a set of keys can be narrowed', () => {
  expect(narrowToKeys(keySet('A', 'B'), [key('B')])).toEqual(keySet('B'));
  expect(narrowToKeys(oneKey, [key('B')])).toEqual(oneKey);
});
