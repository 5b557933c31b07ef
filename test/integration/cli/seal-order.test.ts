import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { base58 } from '../../../chains/shared/keys/base58.ts';
import { seal as sealCommand } from '../../../cli/operations/seal/seal.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import {
  client,
  createTestContext,
  dir,
  enrolled,
  file,
  hub,
  batonText,
  records,
  statement,
  text,
  printedJson,
  useCli,
  writeValidators,
  seal,
} from '../../support/cli/cli-harness.ts';
import { makeConfig, hubKey, makeKeyFromSeed, yaml } from '../../support/core.ts';
import { linesWith } from '../../support/cli/messages.ts';

/** `seal` works in any order with writing and applying validators.yaml, and loses no key or state. */

useCli();

const other = makeKeyFromSeed(Buffer.alloc(32, 9));
const address = base58(Buffer.from(hubKey.publicKey, 'base64'));
const pair = Buffer.concat([hubKey.seed, Buffer.from(hubKey.publicKey, 'base64')]);
const nearKey = JSON.stringify({
  account_id: 'pool.near',
  public_key: `ed25519:${address}`,
  secret_key: `ed25519:${base58(pair)}`,
});
const root = `0x${'04'.repeat(32)}`;
const chains = {
  solana: { kind: 'solana', genesisHash: address, voteAccount: address, identity: address },
  near: { kind: 'near', chainId: 'mainnet', accountId: 'pool.near' },
  polkadot: { kind: 'polkadot', mode: 'insert-key', genesisHash: root, stash: root },
  systemd: {
    kind: 'systemd',
    progressPath: '/',
    progressPointer: '/a',
    headPath: '/',
    headPointer: '/b',
  },
  other: { kind: 'cometbft', chainId: 'hub', publicKey: other.publicKey },
};

const withChain = (chain?: object) => (validator: Record<string, unknown>) => {
  validator['chain'] = chain ?? validator['chain'];
};
const fleet = (chain?: object) => writeValidators(withChain(chain), 'v.yaml');
const apply = (chain?: object) => batonText('apply', fleet(chain), '--yes', '--attest', statement);
const state = (height: number) => [
  '--state',
  file('state.json', JSON.stringify({ height: String(height), round: 0, step: 3 })),
];
const sealed = () => records().readVault(hub);
const staged = () => records().vaults.readStaged(hub);

const inFolderWith = (content: string) => {
  const before = process.cwd();
  file('validators.yaml', content);
  process.chdir(dir);
  onTestFinished(() => process.chdir(before));
};

test.each(['solana', 'near', 'polkadot'] as const)(
  'a %s key that the first release sealed enrols with a warning',
  async (kind) => {
    await records().writeVault(hub, { box: 'Ym94', dataKey: 'a2V5' });
    expect(await apply(chains[kind]), text).toBe(0);
    expect(linesWith(text.split('\n', 1), /^! /)).toMatchSnapshot();
  },
);

describe('before any configuration exists', () => {
  test.each([
    ['binary', Buffer.from([0xff, 0xfe, 0, 13, 10])],
    ['an INI file', '[signer]\r\nsecret = abc\r\n'],
    ['hex that is no BLS key', 'ff'.repeat(32)],
    ['an account keystore', '{"version":3,"crypto":{}}'],
    ['of another curve', hubKey.file.replace('Ed25519', 'Secp256k1')],
  ])('a key that is %s is sealed unchanged, and only a daemon enrols it', async (_, key) => {
    expect(await batonText('seal', 'hub-1', '--key-file', file('key', key)), text).toBe(0);
    expect(linesWith(text, /^! /)).toMatchSnapshot();
    expect((await sealed())?.box).toBe(Buffer.from(key).toString('base64'));
    expect(await apply()).toBe(2);
    expect(await apply(chains.systemd), text).toBe(0);
  });

  test('a bare CometBFT seed is sealed, and apply compares it', async () => {
    expect(await seal(hubKey.seed)).toBe(0);
    expect(await apply(chains.other)).toBe(2);
    expect(await apply()).toBe(0);
  });

  test('a replacement is staged, and a second seal needs --replace', async () => {
    await seal(hubKey.file);
    expect(await seal(other.file, '--replace')).toBe(0);
    expect(await sealed()).toMatchObject({ publicKey: hubKey.publicKey });
    expect(await staged()).toMatchObject({ publicKey: other.publicKey });
    expect(await seal(other.file)).toBe(4);
  });
});

test.each([
  ['is no YAML', 'a: [1'],
  ['lacks fields', 'version: 1\nvalidators:\n  - id: hub-1\n'],
  ['has an example key', stringify(yaml(withChain(chains.other)))],
])('beside a validators.yaml that %s, seal warns', async (_, content) => {
  inFolderWith(content);
  expect(await batonText('seal', 'hub-1', '--key-file', file('key', hubKey.file)), text).toBe(0);
  expect(linesWith(text, /^ *! /)).toMatchSnapshot();
  expect(await sealed()).toMatchObject({ publicKey: hubKey.publicKey });
  expect(await seal(hubKey.file, '--replace', '--file', file('named.yaml', content))).toBe(2);
});

test('with unreachable vantages seal warns, and apply refuses', async () => {
  const args = ['--key-file', file('key', nearKey), '--file', fleet(chains.near)];
  expect(await batonText('seal', 'hub-1', ...args), text).toBe(0);
  expect(linesWith(text, /^ *! /)).toMatchSnapshot();
  expect(await sealed()).toBeDefined();
  expect(await apply(chains.near)).not.toBe(0);
  expect(await records().readConfig(hub)).toBeUndefined();
});

describe('for an enrolled validator', () => {
  test.each([
    ['before the file is edited', () => []],
    ['with a file that names it', () => ['--file', fleet(chains.other)]],
  ])('another key is staged %s', async (_, args) => {
    await enrolled();
    const before = await sealed();
    expect(await seal(other.file, '--replace', ...args()), text).toBe(0);
    expect(printedJson).toMatchObject({ sealed: true, staged: true });
    expect(await sealed()).toEqual(before);
    expect(await staged()).toMatchObject({ publicKey: other.publicKey });
  });

  test('a first key is staged', async () => {
    await records().writeConfig(makeConfig());
    expect(await seal(other.file, '--file', fleet(chains.other))).toBe(0);
    expect(await sealed()).toBeUndefined();
    expect(await seal(hubKey.file)).toBe(4);
  });

  test('the current key replaces itself immediately, and discards a staged one', async () => {
    await enrolled();
    await seal(other.file, '--replace');
    expect(await seal(hubKey.file, '--replace')).toBe(0);
    expect((await sealed())?.box).toBe(hubKey.seed.toString('base64'));
    expect(await staged()).toBeUndefined();
  });

  test('a state stays staged until apply, also if the key is sealed again', async () => {
    await enrolled();
    await seal(hubKey.file, '--replace', ...state(300));
    await seal(hubKey.file, '--replace');
    expect((await sealed())?.watermark).toBeUndefined();
    expect((await staged())?.watermark).toMatchObject({ height: 300 });
  });

  test('a daemon’s key is replaced immediately, unless it has a public key', async () => {
    await enrolled(withChain(chains.systemd));
    expect(await seal('next secret', '--replace')).toBe(0);
    expect(await seal(hubKey.file, '--replace')).toBe(0);
    expect(await seal(hubKey.file, '--replace', '--file', fleet())).toBe(0);
    expect((await sealed())?.box).toBe(Buffer.from('next secret').toString('base64'));
  });
});

test('a replacement is staged if apply enrols the earlier key meanwhile', async () => {
  await seal(hubKey.file);
  const context = createTestContext(createSilentOutput(() => undefined));
  const encrypt = context.keys.seal.bind(context.keys);
  context.keys.seal = async (input) => {
    expect(await apply(), text).toBe(0);
    return encrypt(input);
  };
  const next = writeValidators(withChain(chains.other), 'next.yaml');
  await sealCommand(context, 'hub-1', file('key', other.file), { replace: true, file: next });
  expect(await sealed()).toMatchObject({ publicKey: hubKey.publicKey });
  expect(await staged()).toMatchObject({ publicKey: other.publicKey });
});

test.each([
  ['kept without --state', 300, hubKey, undefined, 300],
  ['kept over a lower one', 300, hubKey, 200, 300],
  ['raised by a higher one', 300, hubKey, 400, 400],
  ['dropped if it was far ahead', 25_000_000, hubKey, 200, 200],
  ['not given to another key', 300, other, undefined, undefined],
])('an earlier state is %s', async (_, first, key, second, expected) => {
  await seal(hubKey.file, ...state(first));
  expect(await seal(key.file, '--replace', ...(second ? state(second) : []))).toBe(0);
  const { watermark } = (await staged()) ?? (await sealed()) ?? {};
  expect(watermark).toEqual(expected && { kind: 'consensus', height: expected, round: 0, step: 3 });
});

test('the vault item has only the fields that the first release reads', async () => {
  await seal(JSON.stringify([...pair]), ...state(5));
  const { Item } = await client.send(
    new GetItemCommand({ TableName: 'baton', Key: { pk: { S: 'vault#hub-1' } } }),
  );
  expect(Object.keys(Item ?? {}).sort()).toEqual([
    'box',
    'dataKey',
    'pk',
    'publicKey',
    'watermark',
  ]);
  expect(await records().vaults.read(hub)).toMatchObject({ voter: address, imported: {} });
});
