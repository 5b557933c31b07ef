import { armor, Decrypter, generateIdentity, identityToRecipient } from 'age-encryption';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { base58 } from '../../../chains/shared/keys/base58.ts';
import { sealKeystore } from '../../../chains/ethereum/keys/keystore.ts';
import { loadBls } from '../../../chains/ethereum/keys/bls.ts';
import { serveRpc } from '../../system/chains/fakes/rpc-server.ts';
import {
  dir,
  enrolled,
  file,
  hub,
  batonText,
  records,
  text,
  printedJson,
  useCli,
  writeValidators,
  seal,
  applyAttested,
  errorText,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { hubKey, makeKeyFromSeed } from '../../support/core.ts';
import { makePrysmWallet, password, testKeys } from '../../support/chains/ethereum-layouts.ts';
import { pbkdf2Keystore, vector } from '../../support/chains/keystore.ts';
import { savedForms } from '../../support/cli/saved-forms.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();

const other = makeKeyFromSeed(Buffer.alloc(32, 9));
const publicAddress = (key: typeof other): string => base58(Buffer.from(key.publicKey, 'base64'));
const keyPairBytes = (key: typeof other): Buffer =>
  Buffer.concat([key.seed, Buffer.from(key.publicKey, 'base64')]);
const root = `0x${'04'.repeat(32)}`;
const fleet = (fields: object = {}): string => writeValidators(fields, 'v.yaml');
/** The fake KMS of these tests encrypts nothing. */
const readSealedBytes = async (): Promise<Buffer> =>
  Buffer.from((await records().readVault(hub))?.box ?? '', 'base64');

const expectRefused = async (key: string, ...more: string[]): Promise<void> => {
  expect(await seal(key, ...more), text).toBe(2);
  expect(errorText()).toMatchSnapshot();
  expect(text).not.toContain(hubKey.seed.toString('base64').slice(0, 20));
  expect(await records().readVault(hub)).toBe(undefined);
};

/** Starts two vantages that give this response. */
const startVantages = async (response: unknown): Promise<object[]> => {
  const server = await serveRpc(() => response);
  onTestFinished(() => server.close());
  return ['a', 'b'].map((name) => ({ name, url: `${server.url}/${name}` }));
};

describe.each(savedForms)('saved as %s', (_, save) => {
  test('a key and its state are read', async () => {
    const state = file('state', save('{\n"height":"90","round":0,"step":3\n}'));
    expect(await seal(save(hubKey.file), '--state', state, '--file', fleet())).toBe(0);
    expect(await readSealedBytes()).toEqual(hubKey.seed);
    expect(printedJson).toMatchObject({ watermark: { height: 90 } });
  });
  test('a keystore and its password are read', async () => {
    const { keystore, password } = await sealKeystore({
      publicKey: vector.publicKey,
      secret: Buffer.from(vector.secret, 'hex'),
    });
    expect(await seal(save(keystore), '--password-file', file('password', save(password)))).toBe(0);
    expect(String(await readSealedBytes())).toBe(`${vector.secret}\n`);
  });
});

test.each([
  ['cut short', hubKey.file.slice(0, -9)],
  ['with a comma too many', hubKey.file.replace(/\}$/, ',}')],
  ['of Solana that is cut short', '[12, 7, 201,'],
  ['that is the sign state', '{"height":"1"}'],
  ['that is a keystore', JSON.stringify(pbkdf2Keystore)],
])('a key file %s is refused', (_, key) => expectRefused(key));

test('a key of another curve is refused once the chain is known', () =>
  expectRefused(hubKey.file.replace('Ed25519', 'Secp256k1'), '--file', fleet()));

test.each([undefined, null, 5, '', 'not base64!', '\nAAAA', 'AAAA'])(
  'a key file whose value is %j is refused',
  (value) =>
    expectRefused(JSON.stringify({ priv_key: { type: 'tendermint/PrivKeyEd25519', value } })),
);

test('the key of tmkms is read once the chain is known', async () => {
  const key = `${hubKey.seed.toString('base64')}\n`;
  await expectRefused(other.seed.toString('base64'), '--file', fleet());
  expect(await seal(key, '--file', fleet())).toBe(0);
  expect(await readSealedBytes()).toEqual(hubKey.seed);
});
test.each([64, 96])('an expanded tmkms key of %i bytes is refused as such', async (length) => {
  const expanded = Buffer.alloc(length, 7).toString('base64');
  await expectRefused(expanded, '--file', fleet());
  expect(text).toContain('priv_validator_key.json');
});
test('the key of an enrolled validator is not replaced by another key, nor by unparsed bytes', async () => {
  await enrolled();
  expect(await seal(other.file, '--replace')).toBe(0);
  expect(await seal(hubKey.file, '--replace', '--raw')).toBe(2);
  expect(await records().readVault(hub)).toMatchObject({ publicKey: hubKey.publicKey });
});
test('--raw seals the exact bytes, which only kind systemd enrols', async () => {
  const bytes = Buffer.from([0xff, 0xfe, 0, 13, 10]);
  expect(await seal(bytes, '--raw')).toBe(0);
  expect(await readSealedBytes()).toEqual(bytes);
  expect(await applyAttested(fleet())).toBe(2);
  expectError({ code: 'KeyInvalid' });
  expect(errorText()).toMatchSnapshot();
  const chain = {
    kind: 'systemd',
    progressPath: '/',
    progressPointer: '/a',
    headPath: '/',
    headPointer: '/b',
  };
  expect(await applyAttested(fleet({ chain }))).toBe(0);
});

describe('each chain compares its key', () => {
  test('Solana, with the identity', async () => {
    const identity = publicAddress(hubKey);
    const path = fleet({
      chain: { kind: 'solana', genesisHash: identity, voteAccount: identity, identity },
    });
    await expectRefused(JSON.stringify([...keyPairBytes(other)]), '--file', path);
    await expectRefused(hubKey.file, '--file', path);
    expect(await seal(JSON.stringify([...keyPairBytes(hubKey)]), '--file', path)).toBe(0);
  });
  test('Ethereum, with the set of keys', async () => {
    const path = fleet({
      chain: {
        kind: 'ethereum',
        mode: 'signer',
        publicKeys: [vector.publicKey.slice(2)],
        genesisValidatorsRoot: root,
      },
    });
    await expectRefused('01'.repeat(32), '--file', path);
    expect(await seal(vector.secret, '--file', path)).toBe(0);
  });
  test('NEAR, with the account and the key that it has staked with', async () => {
    const named = (key: typeof other) => ({
      account_id: 'pool.near',
      public_key: `ed25519:${publicAddress(key)}`,
    });
    const keyFile = (key: typeof other, fields = {}): string =>
      JSON.stringify({
        ...named(key),
        secret_key: `ed25519:${base58(keyPairBytes(key))}`,
        ...fields,
      });
    const path = fleet({
      chain: { kind: 'near', chainId: 'mainnet', accountId: 'pool.near' },
      vantages: await startVantages({ current_validators: [named(hubKey)] }),
    });
    await expectRefused(keyFile(hubKey, { account_id: 'other.near' }), '--file', path);
    await expectRefused(keyFile(other, named(hubKey)), '--file', path);
    await expectRefused(keyFile(other), '--file', path);
    expect(await seal(keyFile(hubKey), '--file', path)).toBe(0);
  });
  test('Polkadot, with the session keys of the stash, also among rotated ones', async () => {
    // Substrate's development keys.
    const babe = {
      type: 'babe',
      suri: '//Alice',
      public: '0xd43593c715fdd31c61141abd04a99fd6822c8558854ccde39a5684e7a56da27d',
    };
    const gran = {
      type: 'gran',
      suri: '0xabf8e5bdbe30c65656c0a3cbd181ff8a56294a69dfedd27982aace4a76909115',
      public: '0x88dc3417d5058ec4b4503e0c12ea1a0a89be200fe98922423d4334014fa6b0ee',
    };
    const path = fleet({
      chain: { kind: 'polkadot', mode: 'insert-key', genesisHash: root, stash: root },
      vantages: await startVantages(gran.public + babe.public.slice(2)),
    });
    await expectRefused(
      JSON.stringify({ keys: [{ ...babe, suri: '//Bob' }, gran] }),
      '--file',
      path,
    );
    await expectRefused(JSON.stringify({ keys: [babe, babe] }), '--file', path);
    expect(await seal(JSON.stringify({ keys: [babe, gran] }), '--file', path)).toBe(0);

    const folder = join(dir, 'keystore');
    const store = (key: typeof babe): string =>
      file(
        `keystore/${Buffer.from(key.type).toString('hex')}${key.public.slice(2)}`,
        JSON.stringify(key.suri),
      );
    const sealFolder = () =>
      batonText('seal', hub, '--key-file', folder, '--file', path, '--replace');
    const rotated = [babe, gran].map((key) => ({ ...key, suri: '//Old', public: root }));
    mkdirSync(folder);
    [...rotated, babe].forEach(store);
    expect(await sealFolder()).toBe(2);
    expect(text).toContain(gran.public);
    store(gran);
    expect(await sealFolder(), text).toBe(0);
    expect(JSON.parse(String(await readSealedBytes()))).toEqual({ keys: [babe, gran] });
  });
});

test("a Prysm wallet's keys that differ from the configuration are named", async () => {
  const [first, second] = testKeys;
  const wallet = await makePrysmWallet(testKeys);
  const options = (...publicKeys: string[]): string[] => [
    '--password-file',
    file('password', password),
    '--file',
    fleet({ chain: { kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot: root } }),
  ];
  const absent = `0x${'a'.repeat(96)}`;
  await expectRefused(wallet, ...options(first.publicKey, absent));
  expect(text).toContain(second.publicKey);
  expect(text).toContain(absent);
  expect(await seal(wallet, ...options(first.publicKey, second.publicKey)), text).toBe(0);
});

test('a linked key file is read, and a node’s folder is refused with the file to give', async () => {
  const link = join(dir, 'link');
  symlinkSync(file('real', hubKey.file), link);
  expect(await batonText('seal', hub, '--key-file', dir, '--file', fleet())).toBe(2);
  expect(text).toContain('priv_validator_key.json');
  expect(await batonText('seal', hub, '--key-file', link, '--file', fleet())).toBe(0);
  expect(await readSealedBytes()).toEqual(hubKey.seed);
});

test('--replace names a different key that it replaces', async () => {
  expect(await seal(other.file)).toBe(0);
  expect(await seal(hubKey.file, '--replace', '--file', fleet())).toBe(0);
  expect(text).toContain(other.publicKey);
});

test('a folder of keystores opens with progress, whatever macOS has left in it', async () => {
  const bls = await loadBls();
  for (const folder of ['keys', 'passwords']) mkdirSync(join(dir, folder));
  for (let number = 1; number <= 25; number += 1) {
    const secret = Buffer.alloc(32, number);
    const { keystore, password } = await sealKeystore({ publicKey: bls(secret).publicKey, secret });
    file(`keys/k${number}.json`, keystore);
    file(`keys/._k${number}.json`, '\u0000\u0005Mac OS X');
    file(`passwords/k${number}.txt`, password);
  }
  expect(
    await batonText(
      'seal',
      'hub-1',
      '--key-file',
      join(dir, 'keys'),
      '--password-file',
      join(dir, 'passwords'),
    ),
  ).toBe(0);
  expect(linesWith(text, /\b20 .* 25\b/)).toMatchSnapshot();
  expect(
    new Set(
      String(await readSealedBytes())
        .trim()
        .split('\n'),
    ).size,
  ).toBe(25);
});

describe('an EIP-3076 export', () => {
  const votes = Array.from({ length: 3_000 }, (_, index) => ({
    source_epoch: `${(index + 7) % 3_000}`,
    target_epoch: `${9_000 - index}`,
  }));
  const exported = (attestations: object[]): string =>
    JSON.stringify({
      metadata: { interchange_format_version: '5', genesis_validators_root: root },
      data: [
        { pubkey: vector.publicKey, signed_blocks: [], signed_attestations: attestations },
        {
          pubkey: `0x${'a'.repeat(96)}`,
          signed_blocks: [{ slot: '500' }, { slot: '7' }],
          signed_attestations: [],
        },
      ],
    });
  test('gives its highest counters, also those of a key that only proposed', async () => {
    expect(await seal(vector.secret, '--state', file('state', exported(votes)))).toBe(0);
    expect(printedJson['watermark']).toEqual({
      kind: 'eip3076',
      slot: 500,
      source: 2_999,
      target: 9_000,
    });
  });
  test('that is incomplete or truncated is refused for that reason', async () => {
    await expectRefused(vector.secret, '--state', file('state', exported([...votes, {}])));
    await expectRefused(vector.secret, '--state', file('state', exported(votes).slice(0, -2)));
  });
});

describe('the recovery copy', () => {
  test('opens for each recipient, and nothing advises removing a key before it is verified', async () => {
    const typed = ['seal', 'hub-1', '--key-file', file('key', hubKey.file), '--replace'];
    expect(await batonText(...typed)).toBe(0);
    expect(text).not.toMatch(/remove/i);
    const identities = [await generateIdentity(), await generateIdentity()];
    const recipients = await Promise.all(
      identities.map((identity) => identityToRecipient(identity)),
    );
    const copy = join(dir, 'copy.age');
    expect(await batonText(...typed, '--recovery', recipients.join(), '--recovery-out', copy)).toBe(
      0,
    );
    expect(text).not.toMatch(/remove|delete/i);
    for (const identity of identities) {
      const decrypter = new Decrypter();
      decrypter.addIdentity(identity);
      expect(await decrypter.decrypt(armor.decode(readFileSync(copy, 'utf8')), 'text')).toBe(
        hubKey.file,
      );
    }
  });
  test('that cannot be written keeps the key from being sealed', async () => {
    const identity = await generateIdentity();
    await expectRefused(hubKey.file, '--recovery', identity);
    expect(text).not.toContain(identity);
    await expectRefused(
      hubKey.file,
      '--recovery',
      await identityToRecipient(identity),
      '--recovery-out',
      file('old.age', 'x'),
    );
    expect(readFileSync(join(dir, 'old.age'), 'utf8')).toBe('x');
  });
});
