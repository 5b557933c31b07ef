import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import {
  makeKeystore,
  makePrysmWallet,
  password,
  testKeys,
  writeClientFolders,
} from '../../../test/support/chains/ethereum-layouts.ts';
import { pbkdf2Keystore, vector } from '../../../test/support/chains/keystore.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { hashKeySet } from './key-set.ts';
import { openKeystore, sealKeystore } from './keystore.ts';
import { decryptKeystores } from './keystore-files.ts';
import { loadBls } from './bls.ts';

/** Folders as staking-deposit-cli and clients write them. */

const standard = (overrides: Record<string, unknown> = {}): string =>
  JSON.stringify({ ...pbkdf2Keystore, ...overrides });

const definitions = 'validator_definitions.yml';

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

describe('folders after months of use', () => {
  const [first, second] = testKeys;
  const sorted = testKeys.toSorted((a, b) => a.publicKey.localeCompare(b.publicKey));
  const expectBothKeys = async (keystores?: string, passwords?: string): Promise<void> => {
    const { plaintext, forImport } = await decrypt(keystores, passwords);
    expect(plaintext.toString()).toBe(sorted.map(({ secret }) => `${secret}\n`).join(''));
    const copy = JSON.parse(forImport) as { keystores: string[]; passwords: string[] };
    const recovered = await Promise.all(
      copy.keystores.map((text, index) => openKeystore(text, copy.passwords[index] ?? '')),
    );
    expect(recovered.map((key) => ({ ...key, secret: key.secret.toString('hex') }))).toEqual(
      sorted,
    );
  };

  test.each([
    ['Lighthouse', '.', '.'],
    ['Lighthouse', 'validators', 'secrets'],
    ['Lighthouse', `validators/${definitions}`, `validators/${definitions}`],
    ['Prysm', '.', 'password.txt'],
    ['Prysm', 'wallet/direct/accounts/all-accounts.keystore.json', 'password.txt'],
    ['Teku', '.', '.'],
    ['Nimbus', '.', '.'],
    ['Nimbus', 'validators', 'secrets'],
    ['Lodestar', '.', '.'],
    ['Lodestar', 'keystores', 'secrets'],
  ] as const)('%s: keys in %s, passwords in %s', async (client, keystores, passwords) => {
    await writeClientFolders(client, root);
    await expectBothKeys(keystores, passwords);
  });

  test("one password opens all keystores in a wallet's recovery copy", async () => {
    await writeClientFolders('Prysm', root);
    const { forImport } = await decrypt('.', 'password.txt');
    const copy = JSON.parse(forImport) as { keystores: string[]; passwords: [string] };
    const keys = await Promise.all(
      copy.keystores.map((text) => openKeystore(text, copy.passwords[0])),
    );
    expect(keys.map(({ publicKey }) => publicKey)).toEqual(
      sorted.map(({ publicKey }) => publicKey),
    );
  });

  test('eth-docker, with exports and other encrypted files beside the keys', async () => {
    const folder = '.eth/validator_keys';
    const { crypto } = pbkdf2Keystore;
    const files = {
      'keystore-0.json': await makeKeystore(first),
      'keystore-0.txt': password,
      [`keys/${second.publicKey}/voting-keystore.json`]: await makeKeystore(second),
      [`secrets/${second.publicKey}`]: password,
      'slashing_protection.json': `{"data":[${' '.repeat(5_000_000)}]}`,
      'slashing_protection-failed.json': '',
      'log.json': '{"a":1}\n{"a":2}\n',
      'wallet.json': JSON.stringify({ crypto, version: 1, nextaccount: 2 }),
      'netkey.json': JSON.stringify({ crypto, version: 1, pubkey: '08021221' }),
    };
    for (const [name, text] of Object.entries(files)) put(`${folder}/${name}`, text);
    // As in earlier releases, a key far below the others is sealed only on request.
    expect((await decrypt(folder, folder)).publicKeys).toEqual([first.publicKey]);
    const configured = sorted.map(({ publicKey }) => publicKey);
    const paths = { keystores: join(root, folder), passwords: join(root, folder), configured };
    expect((await decryptKeystores(paths)).publicKeys).toEqual(configured);
  });

  test('links, a loop, and keys that are there twice, once under an old password', async () => {
    const old = await sealKeystore({ ...first, secret: Buffer.from(first.secret, 'hex') });
    put('keys/a-old.json', old.keystore);
    symlinkSync(put('first', await makeKeystore(first)), join(root, 'keys/b.json'));
    put('disk/c.json', await makeKeystore(second));
    put('disk/all-accounts.keystore.json', await makePrysmWallet([second]));
    symlinkSync('../disk', join(root, 'keys/more'));
    symlinkSync('../keys', join(root, 'disk/loop'));
    symlinkSync('rotated.log', join(root, 'keys/current.log'));
    put('password.txt', password);
    await expectBothKeys();
  });

  test("Teku's subfolders, whose files all have one name", async () => {
    for (const fill of [1, 2, 3, 4, 5]) {
      const key = await createKeystore(fill);
      put(`keys/pool/${fill}/key.json`, key.keystore);
      put(`secrets/pool/${fill}/key.txt`, key.password);
    }
    expect((await decrypt('keys', 'secrets')).publicKeys).toHaveLength(5);
  });

  test("a copy of Lighthouse's folder, with inline passwords and a disabled key", async () => {
    const entries = testKeys.map(
      (key) =>
        `- { enabled: ${key === first}, voting_public_key: ${key.publicKey}, voting_keystore_path: /gone.json, voting_keystore_password: ${password} }`,
    );
    put(definitions, entries.join('\n'));
    put('a.json', await makeKeystore(first));
    const disabled = put('b.json', await makeKeystore(second));
    expect(await decrypt('.', '.')).toMatchObject({
      publicKeys: [first.publicKey],
      skipped: [disabled],
    });
    const paths = { keystores: root, passwords: root, configured: [second.publicKey] };
    expect((await decryptKeystores(paths)).publicKeys).toHaveLength(2);
  });
});

describe('decryption fails for', () => {
  const refused = async (
    options: Promise<unknown>,
    code: string,
    ...data: string[]
  ): Promise<void> => {
    const error = (await options.then(
      () => null,
      (item: unknown) => item,
    )) as { code?: string; message: string } | null;
    expect(error).toMatchObject({
      name: code,
      message: wording(...data),
    });
    expect(JSON.stringify(error) + String(error?.message)).not.toMatch(
      new RegExp(`${vector.secret}|${vector.password}|hunter2`),
    );
  };
  const cases: [string, string, string][] = [
    ['another password', standard(), 'KeyInvalid'],
    ['an older version', standard({ version: 3 }), 'KeyInvalid'],
    ['a keystore that names no key', standard({ pubkey: 'xyz' }), 'KeyInvalid'],
    ['what is not JSON', standard().slice(0, 100), 'KeyInvalid'],
    ['what is no keystore', '{"a":1}', 'KeyInvalid'],
  ];
  test.each(cases)('%s', async (_, text, code) => {
    put('keys/a.json', text);
    put('password.txt', 'hunter2');
    await refused(decrypt(), code);
  });
  test('one good keystore beside a bad one', async () => {
    const item = await createKeystore(7);
    put('keys/a.json', item.keystore);
    put('keys/b.json', standard());
    put('password.txt', item.password);
    await refused(decrypt(), 'KeyInvalid', 'b.json');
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
    await refused(decrypt(), 'KeyInvalid', other.publicKey, item.publicKey);
  });
  test('the invalid zero key', async () => {
    const none = await sealKeystore({ publicKey: vector.publicKey, secret: Buffer.alloc(32) });
    put('keys/a.json', none.keystore);
    put('password.txt', none.password);
    await refused(decrypt(), 'KeyInvalid');
  });
  test.each<[string, Record<string, string>, string, ...string[]]>([
    ['remote keys', { '0xab/remote_keystore.json': '{"version":3}' }, 'KeyInvalid'],
    [
      'a definition whose keystore is missing',
      {
        [definitions]:
          '- { enabled: true, voting_public_key: 0xab, voting_keystore_path: /gone.json }',
      },
      'KeyInvalid',
      '/gone.json',
    ],
    ['broken definitions', { [definitions]: '- a: b\n  c: hunter2: x' }, 'InputInvalid'],
  ])('%s', async (_, files, code, ...data) => {
    for (const [name, text] of Object.entries(files)) put(`keys/${name}`, text);
    await refused(decrypt('keys', 'keys'), code, ...data);
  });
  test('a link to keys that are not there', async () => {
    put('keys/a.json', standard());
    symlinkSync('../disk', join(root, 'keys/more'));
    await refused(decrypt(), 'InputInvalid', 'keys/more');
  });
  test('an empty wallet, and a wallet with another password', async () => {
    put('keys/all-accounts.keystore.json', await makePrysmWallet([]));
    put('password.txt', password);
    await refused(decrypt(), 'KeyInvalid');
    put('password.txt', 'hunter2');
    await refused(decrypt(), 'KeyInvalid');
  });
  test('a key without a password, and missing paths', async () => {
    put('keys/a.json', standard());
    mkdirSync(join(root, 'secrets'));
    await refused(decrypt('keys', 'secrets'), 'InputInvalid', 'a.txt');
    await refused(decrypt('keys', 'none'), 'InputInvalid');
    await refused(decrypt('none', 'secrets'), 'InputInvalid');
    put('secrets/a.txt', '');
    await refused(decrypt('keys', 'secrets'), 'InputInvalid');
  });
});

test('the hash of a key set does not depend on its order', () => {
  expect(hashKeySet(['0xb', '0xa'])).toBe(hashKeySet(['0xa', '0xb']));
  expect(hashKeySet(['0xa'])).toBe(
    'sha256:1f9b82d43fb80a5f06db605f015a5c461b3b364f56f73698993876e206e8bc4a',
  );
  expect(hashKeySet(['0xa', '0xb'])).not.toBe(hashKeySet(['0xa']));
});
