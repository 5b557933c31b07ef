import { describe, expect, onTestFinished, test } from 'vitest';
import { loadBls } from '../../../chains/ethereum/keys/bls.ts';
import { serveRpc } from '../../system/chains/fakes/rpc-server.ts';
import { randomPair, type Pair } from '../../system/chains/fakes/solana/pair.ts';
import { SolanaCluster } from '../../system/chains/fakes/solana/server.ts';
import { makeBeaconState, serveBeacon } from '../../support/chains/beacon.ts';
import {
  enrolled,
  file,
  hub,
  records,
  text,
  useCli,
  writeValidators,
  seal,
  applyAttested,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';
import { hubKey } from '../../support/core.ts';
import { linesWith } from '../../support/cli/messages.ts';

/** The key, its state, the configuration and the network must all belong together. */

useCli();

const bls = await loadBls();
const secrets = [1, 2, 3].map((byte) => Buffer.alloc(32, byte));
const [first = '', second = '', third = ''] = secrets.map((secret) => bls(secret).publicKey);
const twoKeys = `${secrets[0]?.toString('hex')}\n${secrets[1]?.toString('hex')}\n`;
const [mainnet, testnet] = [`0x${'4b'.repeat(32)}`, `0x${'21'.repeat(32)}`];
const ethereum = (publicKeys = [first, second]) => ({
  chain: { kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot: mainnet },
});
const slashingExport = (network: string, keys: string[]) =>
  JSON.stringify({
    metadata: { interchange_format_version: '5', genesis_validators_root: network },
    data: keys.map((pubkey) => ({
      pubkey,
      signed_blocks: [],
      signed_attestations: [{ source_epoch: '1', target_epoch: '2' }],
    })),
  });
const cometbftState = '{"height":"90","round":0,"step":3}';

const fleet = (fields: object) => writeValidators(fields, 'v.yaml');
const state = (content: string) => ['--state', file('state.json', content)];
const apply = (fields: object) => applyAttested(fleet(fields));
const vantagesAt = (...urls: string[]) =>
  urls.map((url, index) => ({ name: `v${index}`, url: `${url}/${index}` }));

/** @param named a value that both errors must name. */
const expectRefusedAtSealAndApply = async (
  named: string,
  fields: object,
  ...args: [string, ...string[]]
) => {
  expect(await seal(...args, '--file', fleet(fields)), text).toBe(2);
  expect(errorText()).toContain(named);
  expect(await records().readVault(hub)).toBeUndefined();
  expect(await seal(...args), text).toBe(0);
  expect(await apply(fields), text).toBe(2);
  expect(errorText()).toContain(named);
  expect(await records().readConfig(hub)).toBeUndefined();
};

describe('a sign state', () => {
  test.each([
    ['another network', ethereum(), twoKeys, slashingExport(testnet, [first, second]), testnet],
    ['CometBFT, for Ethereum', ethereum(), twoKeys, cometbftState, 'hub-1'],
    ['Ethereum, for CometBFT', {}, hubKey.file, slashingExport(mainnet, [first]), 'hub-1'],
  ])(
    'of %s is refused, until the key is sealed without it',
    async (_, fields, key, wrong, named) => {
      await expectRefusedAtSealAndApply(named, fields, key, ...state(wrong));
      expect(errorText()).toMatchSnapshot();
      expect(await seal(key, '--replace', '--file', fleet(fields))).toBe(0);
      expect(linesWith(text, /^! /)).toMatchSnapshot();
      expect(await apply(fields), text).toBe(0);
    },
  );

  test.each([
    ['other keys', [third]],
    ['only some of the keys', [first, third]],
  ])('of %s is refused without any configuration', async (_, keys) => {
    expect(await seal(twoKeys, ...state(slashingExport(mainnet, keys)))).toBe(2);
    expectError({ code: 'InputInvalid' });
    expect(errorText()).toMatchSnapshot();
    expect(await records().readVault(hub)).toBeUndefined();
  });

  test('may hold more keys, in any spelling', async () => {
    const keys = [third, first.slice(2).toUpperCase(), second];
    const content = slashingExport(`0x${mainnet.slice(2).toUpperCase()}`, keys);
    expect(await seal(twoKeys, ...state(content)), text).toBe(0);
    expect(await apply(ethereum()), text).toBe(0);
  });

  test('needs only the added keys of an enrolled validator', async () => {
    await enrolled({ ...ethereum([first]) });
    expect(await seal(twoKeys, '--replace', ...state(slashingExport(mainnet, [first])))).toBe(2);
    expect(await seal(twoKeys, '--replace', ...state(slashingExport(mainnet, [second])))).toBe(0);
  });

  test('of another kind that an earlier release sealed still enrols, with a warning', async () => {
    const watermark = { kind: 'eip3076', slot: 1, source: 1, target: 2 } as const;
    const { publicKey } = hubKey;
    await records().writeVault(hub, { box: 'Ym94', dataKey: 'a2V5', publicKey, watermark });
    expect(await apply({}), text).toBe(0);
    expect(linesWith(text.split('\n', 1), /^! /)).toMatchSnapshot();
  });
});

describe('a Solana key', () => {
  const keyFile = (identity: Pair, voter: Pair) =>
    `{"identity": ${identity.text}, "voter": ${voter.text}}`;
  const serveCluster = async () => {
    const cluster = Object.assign(new SolanaCluster(), { voter: randomPair(), landed: 1 });
    const server = await serveRpc((method, params) => cluster.answer(method, params, cluster.slot));
    onTestFinished(() => server.close());
    const { genesisHash, voteAccount, identity } = cluster;
    const chain = { kind: 'solana', genesisHash, voteAccount, identity: identity.address };
    return { cluster, chain, vantages: vantagesAt(server.url, server.url) };
  };

  test('with the authorized voter enrols', async () => {
    const { cluster, ...fields } = await serveCluster();
    expect(await seal(keyFile(cluster.identity, cluster.voter), '--file', fleet(fields))).toBe(0);
    expect(await apply(fields), text).toBe(0);
  });

  test('with the voter of another validator is refused', async () => {
    const { cluster, ...fields } = await serveCluster();
    const key = keyFile(cluster.identity, randomPair());
    await expectRefusedAtSealAndApply(cluster.voter.address, fields, key);
  });

  test('without its separate voter is refused', async () => {
    const { cluster, ...fields } = await serveCluster();
    await expectRefusedAtSealAndApply(cluster.voter.address, fields, cluster.identity.text);
  });

  test('with the vote account and voter of another validator is refused', async () => {
    const { cluster, chain, vantages } = await serveCluster();
    const own = randomPair();
    const fields = { vantages, chain: { ...chain, identity: own.address } };
    await expectRefusedAtSealAndApply(
      cluster.identity.address,
      fields,
      keyFile(own, cluster.voter),
    );
  });

  test('with a voter that no vantage confirms is sealed, but not enrolled', async () => {
    const { cluster, chain } = await serveCluster();
    expect(await seal(keyFile(cluster.identity, cluster.voter), '--file', fleet({ chain }))).toBe(
      0,
    );
    await apply({ chain });
    expectError({ code: 'ProbeFailed' });
  });
});

describe('a vantage on another network', () => {
  const address = randomPair().address;
  const sync = { latest_block_height: 1, syncing: false };

  const expectRefused = async (fields: object, url: string, network: string) => {
    await records().writeVault(hub, { box: 'Ym94', dataKey: 'a2V5' });
    const vantages = [
      { name: 'down', url: 'http://127.0.0.1:1' },
      { name: 'wrong', url },
    ];
    expect(await apply({ ...fields, vantages }), text).toBe(2);
    expect(errorText()).toMatch(new RegExp(` wrong .* ${network}\\b`));
  };

  test.each([
    ['cometbft', { chainId: 'hub', publicKey: hubKey.publicKey }, null, 'hub-testnet'],
    ['near', { chainId: 'mainnet', accountId: 'a.near' }, { chain_id: 'x', sync_info: sync }, 'x'],
    ['polkadot', { genesisHash: mainnet, stash: mainnet }, testnet, testnet],
    ['solana', { genesisHash: address, voteAccount: address, identity: address }, 'dev', 'dev'],
  ])('of %s keeps the validator from enrolling', async (kind, chain, reply, network) => {
    const server = await serveRpc(
      () => reply,
      () => ({ result: { node_info: { network } } }),
    );
    onTestFinished(() => server.close());
    await expectRefused({ chain: { kind, ...chain } }, server.url, network);
  });

  test('of ethereum keeps the validator from enrolling', async () => {
    const server = await serveBeacon({ ...makeBeaconState(), chain: testnet });
    onTestFinished(() => server.close());
    await expectRefused(ethereum(), server.url, testnet);
  });
});
