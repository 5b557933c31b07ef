import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { pbkdf2Keystore, vector } from '../../test/support/keystore.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { hashKeySet } from './key-set.ts';
import { sealKeystore } from './keystore.ts';
import { decryptKeystores } from './keystore-files.ts';
import { loadBls } from './signer/bls.ts';

/** Folders as staking-deposit-cli and clients write them. */

const standard = (overrides: Record<string, unknown> = {}): string =>
  JSON.stringify({ ...pbkdf2Keystore, ...overrides });

let root = '';
beforeEach(() => {
  root = tempDirForTest('keystores-');
});
const put = (name: string, text: string): string => {
  const path = join(root, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
};
const createKeystore = async (
  fill: number,
): Promise<{ publicKey: string; secret: string; keystore: string; password: string }> => {
  const secret = Buffer.alloc(32, fill);
  const { publicKey } = (await loadBls())(secret);
  return {
    publicKey,
    secret: secret.toString('hex'),
    ...(await sealKeystore({ publicKey, secret })),
  };
};
const decrypt = (keystores = 'keys', passwords = 'password.txt') =>
  decryptKeystores({ keystores: join(root, keystores), passwords: join(root, passwords) });

describe('keystores', () => {
  test('from staking-deposit-cli: one folder, a shared password, and the deposit data', async () => {
    put('keys/keystore-m_12381_3600_0_0_0-1700000000.json', standard());
    const deposits = put('keys/deposit_data-1700000000.json', '[{"pubkey":"00"}]');
    put('password.txt', `${vector.password}\n`);
    const found = await decrypt();
    expect(found.plaintext.toString()).toBe(`${vector.secret}\n`);
    expect(found).toMatchObject({
      publicKeys: [vector.publicKey],
      set: hashKeySet([vector.publicKey]),
      skipped: [deposits],
    });
  });
  test.each<[string, (item: { publicKey: string }) => string]>([
    [
      'Lighthouse, Lodestar and Nimbus: a folder for each key, passwords named by key',
      ({ publicKey }) => publicKey,
    ],
    ['clients that name the key without 0x', ({ publicKey }) => publicKey.slice(2)],
    ['Teku: passwords named by keystore', ({ publicKey }) => `${publicKey}.txt`],
  ])('from %s', async (_, getFileName) => {
    const keys = await Promise.all([createKeystore(9), createKeystore(7)]);
    for (const key of keys) {
      put(`keys/${key.publicKey}/${key.publicKey}.json`, key.keystore);
      put(`keys/${key.publicKey}/voting-keystore.json.lock`, '');
      put(`secrets/${getFileName(key)}`, key.password);
    }
    const found = await decrypt('keys', 'secrets');
    const inOrder = keys.toSorted((key, other) => (key.publicKey < other.publicKey ? -1 : 1));
    expect(found.publicKeys).toEqual(inOrder.map(({ publicKey }) => publicKey));
    expect(found.plaintext.toString()).toBe(inOrder.map(({ secret }) => `${secret}\n`).join(''));
  });
  test('a single file', async () => {
    put('keystore.json', standard());
    put('password.txt', vector.password);
    expect((await decrypt('keystore.json')).publicKeys).toEqual([vector.publicKey]);
  });
});

describe('decryption fails for', () => {
  const refused = async (
    options: Promise<unknown>,
    code: string,
    message: string,
  ): Promise<void> => {
    const error = (await options.then(
      () => null,
      (item: unknown) => item,
    )) as { code?: string; message: string } | null;
    expect(error).toMatchObject({
      name: code,
      message: expect.stringContaining(message) as string,
    });
    expect(JSON.stringify(error) + String(error?.message)).not.toMatch(
      new RegExp(`${vector.secret}|${vector.password}|hunter2`),
    );
  };
  const cases: [string, string, string, string][] = [
    ['another password', standard(), 'KeyInvalid', 'the password is wrong'],
    ['an older version', standard({ version: 3 }), 'KeyInvalid', 'it is not a version 4 keystore'],
    [
      'a keystore that names no key',
      standard({ pubkey: 'xyz' }),
      'KeyInvalid',
      'does not name its public key',
    ],
    ['what is not JSON', standard().slice(0, 100), 'KeyInvalid', 'is not JSON'],
    ['what is no keystore', '{"a":1}', 'KeyInvalid', 'has 0 keystores, expected 1 to 1000'],
  ];
  test.each(cases)('%s', async (_, text, code, message) => {
    put('keys/a.json', text);
    put('password.txt', 'hunter2');
    await refused(decrypt(), code, message);
  });
  test('one good keystore beside a bad one', async () => {
    const item = await createKeystore(7);
    put('keys/a.json', item.keystore);
    put('keys/b.json', standard());
    put('password.txt', item.password);
    await refused(decrypt(), 'KeyInvalid', 'b.json does not open');
  });
  test('a keystore that states another public key', async () => {
    const [item, other] = await Promise.all([createKeystore(7), createKeystore(9)]);
    put(
      'keys/a.json',
      JSON.stringify({
        ...(JSON.parse(item.keystore) as object),
        pubkey: other.publicKey.slice(2),
      }),
    );
    put('password.txt', item.password);
    await refused(
      decrypt(),
      'KeyInvalid',
      `names the public key ${other.publicKey}, but its secret belongs to ${item.publicKey}`,
    );
  });
  test('the invalid zero key', async () => {
    const none = await sealKeystore({ publicKey: vector.publicKey, secret: Buffer.alloc(32) });
    put('keys/a.json', none.keystore);
    put('password.txt', none.password);
    await refused(decrypt(), 'KeyInvalid', 'belongs to no valid key');
  });
  test('a duplicate key', async () => {
    put('keys/a.json', standard());
    put(
      'keys/deep/b.json',
      standard({ pubkey: vector.publicKey.toUpperCase().replace('0X', '0x') }),
    );
    put('password.txt', vector.password);
    await refused(decrypt(), 'KeyInvalid', 'contain the same key');
  });
  test('a key without a password, and missing paths', async () => {
    put('keys/a.json', standard());
    mkdirSync(join(root, 'secrets'));
    await refused(
      decrypt('keys', 'secrets'),
      'InputInvalid',
      `expected ${vector.publicKey} or a.txt`,
    );
    await refused(decrypt('keys', 'none'), 'InputInvalid', 'cannot read');
    await refused(decrypt('none', 'secrets'), 'InputInvalid', 'cannot read');
    put('secrets/a.txt', '');
    await refused(decrypt('keys', 'secrets'), 'InputInvalid', 'cannot read');
  });
});

test('the hash of a key set does not depend on its order', () => {
  expect(hashKeySet(['0xb', '0xa'])).toBe(hashKeySet(['0xa', '0xb']));
  expect(hashKeySet(['0xa'])).toBe(
    'sha256:1f9b82d43fb80a5f06db605f015a5c461b3b364f56f73698993876e206e8bc4a',
  );
  expect(hashKeySet(['0xa', '0xb'])).not.toBe(hashKeySet(['0xa']));
});
