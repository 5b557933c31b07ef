import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { hashKeySet } from '../../../chains/ethereum/keys/key-set.ts';
import { base58 } from '../../../chains/shared/keys/base58.ts';
import { createCopyOpener } from '../../../cli/operations/seal/open-recovery-copy.ts';
import { run } from '../../support/cli/admission-harness.ts';
import {
  expectError,
  file,
  hub,
  records,
  text,
  useCli,
  writeValidators,
} from '../../support/cli/cli-harness.ts';
import {
  chainOf,
  createRecovery,
  fileForSet,
  publicKeyOf,
  root,
  secretOf,
  useBeacon,
  writeKeystores,
} from '../../support/cli/key-set-harness.ts';
import { hubKey } from '../../support/core.ts';
import { serveRpc } from '../../system/chains/fakes/rpc-server.ts';

useCli({ inMemory: true });
useBeacon();

const seal = (...options: string[]) => run('seal', hub, '--replace', ...options);
const keyFile = (content: string | Buffer): string[] => ['--key-file', file('key', content)];
const jsonFile = (value: object): string[] => keyFile(JSON.stringify(value));

/** `seal` only warns if no vantage knows the key. */
const serveNothing = async (): Promise<object[]> => {
  const server = await serveRpc(() => ({}));
  onTestFinished(() => server.close());
  return ['a', 'b'].map((name) => ({ name, url: `${server.url}/${name}` }));
};

const pair = Buffer.concat([hubKey.seed, Buffer.from(hubKey.publicKey, 'base64')]);
const address = base58(pair.subarray(32));
const thousand = Array.from({ length: 1_000 }, (_, index) => index + 1);
const cometbft = { kind: 'cometbft', chainId: 'hub', publicKey: hubKey.publicKey };
const solana = { kind: 'solana', genesisHash: address, voteAccount: address, identity: address };
const babe = {
  type: 'babe',
  suri: '//Alice',
  public: '0xd43593c715fdd31c61141abd04a99fd6822c8558854ccde39a5684e7a56da27d',
};

test.each<[string, object, () => string[] | Promise<string[]>]>([
  ['CometBFT', cometbft, () => keyFile(hubKey.file)],
  ['tmkms', cometbft, () => keyFile(hubKey.seed.toString('base64'))],
  ['Ethereum in hex', chainOf([1]), () => keyFile(`${secretOf(1)}\n`)],
  ['1,000 keystores', chainOf(thousand), () => writeKeystores(thousand)],
  ['Solana', solana, () => jsonFile([...pair])],
  ['Solana with a voter', solana, () => jsonFile({ identity: [...pair], voter: [...pair] })],
  [
    'NEAR',
    { kind: 'near', chainId: 'mainnet', accountId: 'pool.near' },
    () =>
      jsonFile({
        account_id: 'pool.near',
        public_key: `ed25519:${address}`,
        secret_key: `ed25519:${base58(pair)}`,
      }),
  ],
  [
    'Polkadot',
    { kind: 'polkadot', mode: 'insert-key', genesisHash: root, stash: root },
    () => jsonFile({ keys: [babe] }),
  ],
  [
    'a daemon',
    { kind: 'systemd', progressPath: '/', progressPointer: '/a', headPath: '/', headPointer: '/b' },
    () => keyFile(Buffer.from([0xff, 0xfe, 0, 13, 10])),
  ],
])(
  'the recovery copy of %s seals the same key, encrypted or not',

  async (_, chain, write) => {
    const { folder, identity, to } = await createRecovery();
    const named = ['--file', writeValidators({ chain, vantages: await serveNothing() })];
    expect(await seal(...(await write()), ...named, ...to('copy')), text).toBe('ok');
    const sealed = await records().vaults.read(hub);
    const copy = join(folder, 'copy');
    const decrypted = keyFile(await createCopyOpener(identity)(copy, readFileSync(copy)));
    for (const source of [decrypted, ['--key-file', copy, '--identity', identity]]) {
      expect(await seal(...source, ...named), text).toBe('ok');
      expect(
        (await records().vaults.readStaged(hub)) ?? (await records().vaults.read(hub)),
      ).toEqual(sealed);
    }
  },
);

test('copies of both formats merge into the configured keys', async () => {
  const { folder, identity, to } = await createRecovery();
  await seal(...(await writeKeystores([1, 2])), ...to('first'));
  await seal(...keyFile([2, 3, 4].map(secretOf).join('\n')), ...to('second'));
  const copies = ['first', 'second'].flatMap((name) => ['--key-file', join(folder, name)]);
  const merge = (keys: number[]) =>
    seal(...copies, '--identity', identity, '--file', fileForSet(keys));
  expect(await merge([1, 5])).toBe('KeyInvalid');
  expect(await merge([1, 2, 4])).toBe('ok');
  expect((await records().readVault(hub))?.publicKey).toBe(hashKeySet([1, 2, 4].map(publicKeyOf)));
});

test('a copy that cannot be read changes nothing', async () => {
  const [own, other] = [await createRecovery(), await createRecovery()];
  await seal(...keyFile(hubKey.file), ...own.to('copy'));
  const copy = ['--key-file', join(own.folder, 'copy')];
  for (const [field, ...options] of [
    ['--identity', ...copy],
    ['--identity', ...copy, '--identity', other.identity],
    ['--key-file', ...copy, '--password-file', file('password', 'x')],
    ['--key-file', ...copy, ...copy, '--identity', own.identity, '--file', writeValidators()],
    ['--key-file', '--key-file', other.folder, '--identity', own.identity],
    ['--key-file', ...keyFile('{"keystores":["')],
  ]) {
    await seal(...options);
    expectError({ field });
  }
  expect(await records().vaults.readStaged(hub)).toBeUndefined();
});
