import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { base58 } from '../../chains/base58.ts';
import { getHandOverRules } from '../../chains/hand-overs.ts';
import { registry } from '../../chains/registry.ts';
import { hubKey, makeKeyFromSeed } from '../../test/support/core.ts';
import { makeGuardConfig } from '../../test/support/guard-harness.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { makeUnitLaunch } from '../../test/support/unit-launch.ts';
import { findLoadedKeys } from './key-search.ts';

/** On each chain whose flags the operator changes: which file moves, and what is still missing. */

const spareKey = makeKeyFromSeed(Buffer.alloc(32, 1));
const toBytes = ({ publicKey }: typeof hubKey): Buffer => Buffer.from(publicKey, 'base64');
const toKeypair = (key: typeof hubKey): string => JSON.stringify([...key.seed, ...toBytes(key)]);
const toKeystore = (pubkey: string): string => JSON.stringify({ crypto: {}, version: 4, pubkey });
const nearKey = `ed25519:${base58(toBytes(hubKey))}`;
const rpc = 'http://127.0.0.1:1';
const hash = `0x${'ab'.repeat(32)}`;

interface Case {
  readonly chain: object;
  /** The first holds the validator's key. */
  readonly files: Readonly<Record<string, string>>;
  readonly before: string;
  readonly step: string;
  /** The operator's change. */
  readonly after: { readonly command?: string; readonly files?: Readonly<Record<string, string>> };
}

const cases: Readonly<Record<string, (dir: string) => Case>> = {
  solana: (dir) => ({
    chain: {
      ...{ client: 'agave', command: ['agave-validator'], ledger: dir, rpc },
      identity: base58(toBytes(hubKey)),
      spareIdentity: base58(toBytes(spareKey)),
      spareKeypair: `${dir}/spare.json`,
    },
    files: { 'staked.json': toKeypair(hubKey), 'spare.json': toKeypair(spareKey) },
    before: `agave-validator --identity ${dir}/staked.json`,
    step: `--identity ${dir}/spare.json`,
    after: { command: `agave-validator --identity ${dir}/spare.json` },
  }),
  near: (dir) => ({
    chain: { accountId: 'pool.near', publicKey: nearKey, home: dir, rpc },
    files: {
      'validator_key.json': JSON.stringify({
        account_id: 'pool.near',
        public_key: nearKey,
        secret_key: 's',
      }),
      'config.json': '{"validator_key_file": "validator_key.json"}',
    },
    before: 'neard run',
    step: '"validator_key_file": "/run/k/validator_key.json"',
    after: { files: { 'config.json': '{"validator_key_file": "/run/k/validator_key.json"}' } },
  }),
  polkadot: (dir) => ({
    chain: {
      mode: 'insert-key',
      stash: hash,
      babeKey: hash,
      sessionKeys: hash + 'cd'.repeat(32),
      rpc,
    },
    files: {
      [`chains/polkadot/keystore/62616265${'ab'.repeat(32)}`]: '"secret"',
      [`chains/polkadot/keystore/62616265${'ef'.repeat(32)}`]: '"older"',
    },
    before: `polkadot --base-path ${dir}`,
    step: '--keystore-path /run/k',
    after: { command: `polkadot --base-path ${dir} --keystore-path /run/k` },
  }),
  ethereum: (dir) => ({
    chain: {
      ...{ mode: 'signer', signerPort: 7_450, beacon: rpc, genesisValidatorsRoot: hash },
      publicKeys: [`0x${'a1'.repeat(48)}`],
    },
    files: {
      'validators/0xa1/voting-keystore.json': toKeystore('a1'.repeat(48)),
      'validators/0xb2/voting-keystore.json': toKeystore('b2'.repeat(48)),
    },
    before: `lighthouse vc --datadir ${dir}`,
    step: 'http://127.0.0.1:7450',
    after: { files: { 'validators/validator_definitions.yml': 'url: http://127.0.0.1:7450' } },
  }),
};

test.each(Object.entries(cases))('%s', async (kind, createCase) => {
  const dir = tempDirForTest('hand-over-');
  const { chain, files, before, step, after } = createCase(dir);
  const write = (contents: Case['files']): void => {
    for (const [name, text] of Object.entries(contents)) {
      mkdirSync(dirname(join(dir, name)), { recursive: true });
      writeFileSync(join(dir, name), text);
    }
  };
  write(files);
  const config = makeGuardConfig({ chain: { kind, ...chain } });
  const rules = getHandOverRules(config.chain);
  expect(rules.listMissingSteps(config, makeUnitLaunch(before))).toEqual([
    expect.stringContaining(step),
  ]);
  write(after.files ?? {});
  // The process still runs with its old arguments.
  const launch = makeUnitLaunch(after.command ?? before);
  const changed = { ...launch, args: [...launch.args, ...before.split(' ')] };
  expect(rules.listMissingSteps(config, changed)).toEqual([]);
  expect(await findLoadedKeys(config, changed)).toEqual([join(dir, Object.keys(files)[0] ?? '')]);
});

test.each(Object.keys(registry))('%s has rules for the hand-over', (kind) => {
  expect(getHandOverRules({ kind })).toBeDefined();
});

test.each([
  ['a Compose file that a flag names', 'docker compose -p eth -f other.yaml up', 'other.yaml'],
  ["Compose's default file", 'docker-compose up', 'docker-compose.yml'],
])('finds the address of the Ethereum signer in %s', (_, command, file) => {
  const workingDirectory = tempDirForTest('hand-over-');
  const config = makeGuardConfig({
    chain: { kind: 'ethereum', ...cases['ethereum']?.(workingDirectory).chain },
  });
  const listSteps = (environment = {}): string[] =>
    getHandOverRules(config.chain).listMissingSteps(
      config,
      makeUnitLaunch(command, { workingDirectory, environment }),
    );
  expect(listSteps()).toHaveLength(1);
  expect(listSteps({ SIGNER_URL: 'http://127.0.0.1:7450' })).toEqual([]);
  writeFileSync(join(workingDirectory, file), '- --web3-signer-url=http://127.0.0.1:7450');
  expect(listSteps()).toEqual([]);
});
