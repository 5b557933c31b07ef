import { describe, expect, test } from 'vitest';
import { makeConfig } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { ChainConfig, ValidatorConfig } from '../config/config.ts';
import { appendProtocols, areBuildsCompatible, formatBuild } from './builds.ts';
import {
  describeDifferentSettings,
  digestSettings,
  hasCompanions,
  listDifferentSettings,
  listSettingsAgainstRelease,
} from './settings-digest.ts';

const keyArn = 'arn:aws:kms:us-east-1:123456789012:key/1234';
const base = makeConfig();
const buildOf = (chain: ChainConfig, changes: object = {}, name = '1.2.3'): string =>
  appendProtocols(
    name,
    digestSettings({
      chain,
      custody: 'release',
      onControlPlaneLoss: 'stop',
      keyId: keyArn,
      ...changes,
    }),
  );
const withChain = (chain: ChainConfig): ValidatorConfig => ({ ...base, chain });

const ethereum = {
  kind: 'ethereum',
  mode: 'signer',
  publicKeys: ['0xa', '0xb'],
  genesisValidatorsRoot: '0x1',
  slotsPerEpoch: 32,
};

describe.each<ChainConfig>([
  { kind: 'cometbft', chainId: 'hub', publicKey: 'a' },
  ethereum,
  { kind: 'solana', identity: 'a' },
  { kind: 'near', accountId: 'pool' },
  { kind: 'polkadot', stash: '0x1', mode: 'insert-key' },
  { kind: 'systemd' },
])('a guard for $kind', (chain) => {
  test('agrees with the same settings, whatever else its file has', () => {
    expect(listDifferentSettings(withChain(chain), buildOf({ ...chain, rpc: 'x' }))).toEqual([]);
  });
  test.each(Object.keys(chain))('shows that its %s differs', (field) => {
    const build = buildOf({ ...chain, [field]: 'other' });
    expect(listDifferentSettings(withChain(chain), build)).toEqual([`chain.${field}`]);
  });
});

test('the order of the keys does not matter', () => {
  const build = buildOf({ ...ethereum, publicKeys: ['0xb', '0xa'] });
  expect(listDifferentSettings(withChain(ethereum), build)).toEqual([]);
});

test('a guard of an earlier release shows no difference', () => {
  expect(listDifferentSettings(base, '0.1.0 (protocols 1-2)')).toEqual([]);
});

test('the digest changes neither the name that is shown nor the protocols', () => {
  const name = '10.20.30 0123456789ab-dirty';
  const build = buildOf(ethereum, {}, name);
  expect(formatBuild(build)).toBe(appendProtocols(name));
  expect(listDifferentSettings(base, build)).toContain('chain.kind');
  expect(areBuildsCompatible([build, 'next (protocols 2-3)'])).toBe(true);
  expect(buildOf(ethereum, {}, 'x'.repeat(80))).toHaveLength(80);
});

test.each<[object, string | undefined, string[]]>([
  [{ keyId: '1234' }, 'pool ed25519:a', []],
  [{ keyId: 'alias/baton' }, undefined, []],
  [{ keyId: '9999' }, 'pool ed25519:a', ['keyId']],
  [{}, 'pool ed25519:b', ['chain.publicKey']],
])('a file with %o and a vault with %s differ in %o', (changes, publicKey, settings) => {
  const chain = { kind: 'near', accountId: 'pool' };
  const build = buildOf({ ...chain, publicKey: 'ed25519:a' }, changes);
  expect(listSettingsAgainstRelease(withChain(chain), build, { keyId: keyArn, publicKey })).toEqual(
    settings,
  );
});

test.each([
  [undefined, false],
  [[], false],
  [['feeder.service'], true],
])('a guard with the companions %j has some: %s', (companions, expected) => {
  expect(hasCompanions(buildOf(base.chain, { companions }))).toBe(expected);
});

test('a setting that the stack does not have is not compared', () => {
  expect(listDifferentSettings(withChain({ kind: 'ethereum' }), buildOf(ethereum))).toEqual([]);
});

test('an entry that is cut short is not compared', () => {
  expect(listDifferentSettings(base, appendProtocols('1.2.3', 'Kab'))).toEqual([]);
});

test("a stack that knows only its key's alias, and no public key, sees no difference", () => {
  const release = { keyId: 'alias/baton', publicKey: undefined };
  expect(listSettingsAgainstRelease(base, buildOf(base.chain), release)).toEqual([]);
});

test('the id of a key is compared, however its ARN begins', () => {
  const build = buildOf(base.chain, { keyId: '1234' });
  const differ = (keyId: string) =>
    listSettingsAgainstRelease(base, build, { keyId, publicKey: undefined });
  expect(differ('1234')).toEqual([]);
  expect(differ(keyArn.replace(/1234$/, '9994'))).toEqual(['keyId']);
});

test.each([
  ['insert-key', '0xa', []],
  ['insert-key', '0xb', ['chain.babeKey']],
  ['distinct-keys', '0xb', []],
])('in mode %s, the BABE key 0xa and a vault with %s differ in %j', (mode, publicKey, settings) => {
  const chain = { kind: 'polkadot', mode, babeKey: '0xa' };
  expect(
    listSettingsAgainstRelease(withChain(chain), buildOf(chain), { keyId: keyArn, publicKey }),
  ).toEqual(settings);
});

test('every setting that differs is named', () => {
  const build = buildOf(base.chain, { custody: 'gate', onControlPlaneLoss: 'hold' });
  expect(describeDifferentSettings('hub-1', listDifferentSettings(base, build))).toEqual(
    wording('custody', 'onControlPlaneLoss'),
  );
});

// Guards and the stack of different versions compare these, so the encoding must not change.
test('a setting is digested as the first base64url characters of the SHA-256 of its JSON', () => {
  expect(buildOf(base.chain)).toContain('UhH2');
});
