import { describe, expect, test } from 'vitest';
import type { CosmosChainOptions } from '../../../test/support/chains/cosmos/chain.ts';
import { encode, getAccountHex, toBech32 } from '../../../test/support/chains/cosmos/queries.ts';
import { CosmosVantage } from '../../../test/support/chains/cosmos/watcher.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { FoundValidator } from '../../interface/monitor.ts';
import { noCache } from '../../shared/rpc/round-cache.ts';
import { findValidator } from './find-validator.ts';
import { toAddress } from '../protocol/identity.ts';

const open = (options: CosmosChainOptions = {}): CosmosVantage =>
  new CosmosVantage({ seats: 120, candidates: 150, window: 10, minSigned: 0, ...options });
const find = ({ request }: CosmosVantage, query: string): Promise<FoundValidator | null> =>
  findValidator(
    { url: 'http://rpc.invalid', signal: new AbortController().signal, cache: noCache, request },
    query,
  );

const hub = open();
const chain = hub.chain.getConfig(117);
const { publicKey } = chain;
const address = toAddress(publicKey);
const keyHex = Buffer.from(publicKey, 'base64').toString('hex');

const byKey: [string, string][] = [
  ['consensus address', toBech32('cosmosvalcons', address)],
  ['hex address', address],
  ['hex address in lower case', ` 0x${address.toLowerCase()}\n`],
  ['base64 key', publicKey],
  [
    "key in the SDK's JSON",
    JSON.stringify({ '@type': '/cosmos.crypto.ed25519.PubKey', key: publicKey }),
  ],
  [
    "key in CometBFT's JSON",
    JSON.stringify({ type: 'tendermint/PubKeyEd25519', value: publicKey }),
  ],
  ['bech32 key', toBech32('cosmosvalconspub', `1624de6420${keyHex}`)],
];

test.each<[string, string]>([
  ['moniker', 'Validator 117 Staking'],
  ['moniker in another case', 'VALIDATOR  117 staking'],
  ['part of its moniker', '117'],
  ['operator address', toBech32('cosmosvaloper', getAccountHex(117))],
  ['account address', toBech32('cosmos', getAccountHex(117))],
  ...byKey,
])('finds a validator by its %s', async (_, query) => {
  expect(await find(hub, query)).toEqual({ chain, name: 'Validator 117 Staking' });
});

describe.each(['consumer', 'plain'] as const)('on a chain of kind %s', (kind) => {
  const vantage = open({ kind });
  test.each(byKey)('finds it by its %s', async (_, query) => {
    expect(await find(vantage, query)).toEqual({ chain });
  });
  test('a name is refused, with the way to get the key', async () => {
    await expect(find(vantage, 'Validator 117')).rejects.toMatchObject({
      code: 'InputInvalid',
      message: wording('Validator 117'),
      fix: expect.stringContaining('show-validator') as string,
    });
  });
});

test('finds a jailed validator', async () => {
  expect((await find(hub, 'validator 149'))?.chain).toEqual(hub.chain.getConfig(149));
});

test.each([
  ['validator 11', ['Validator 11 Staking']],
  ['Valdiator 117 Staking', ['Validator 117 Staking']],
  [`${toBech32('cosmosvaloper', getAccountHex(117)).slice(0, -1)}!`, ['Validator 117 Staking']],
  ['AB'.repeat(20), ['cosmoshub-4']],
])('%s is refused with candidates', async (query, data) => {
  await expect(find(hub, query)).rejects.toThrow(wording('InputInvalid', ...data));
});

describe('with these validators', () => {
  const serve = (...entries: [moniker: string, keyType: string][]): CosmosVantage => {
    const items = entries.map(([moniker, type], index) =>
      encode({
        1: `operator${index}`,
        2: encode({
          1: `/cosmos.crypto.${type}.PubKey`,
          2: encode({ 1: Buffer.alloc(32, index) }),
        }),
        7: encode({ 1: moniker }),
      }),
    );
    const value = Buffer.from(encode({ 1: items })).toString('base64');
    const text = JSON.stringify({ result: { response: { value } } });
    const vantage = open();
    vantage.intercept = (path) => (path.includes('Validators') ? { status: 200, text } : undefined);
    return vantage;
  };
  test('a whole name wins over a part of another', async () => {
    expect((await find(serve(['Amber Two', 'ed25519'], ['Amber', 'ed25519']), 'amber'))?.name).toBe(
      'Amber',
    );
  });
  test('a copied name is ambiguous', async () => {
    await expect(find(serve(['Amber', 'ed25519'], ['amber ', 'ed25519']), 'Amber')).rejects.toThrow(
      'matches 2',
    );
  });
  test('another type of key gives only the address, so that it cannot pass for Ed25519', async () => {
    expect((await find(serve(['Amber', 'bn254']), 'Amber'))?.chain).toEqual({
      kind: 'cometbft',
      chainId: 'cosmoshub-4',
      address: '66687AADF862BD776C8FC18B8E9F8E2008971485',
    });
  });
});

test.each([
  [404, ''],
  [405, ''],
  [200, '<html>'],
  [200, '{"chain_id":"mainnet","sync_info":{"latest_block_height":1}}'],
])('a /status of %i %s belongs to another kind of chain', async (status, text) => {
  const vantage = open();
  vantage.intercept = () => ({ status, text });
  expect(await find(vantage, 'amber')).toBeNull();
});

test.each(['/status', '/abci_query'])(
  'a 429 from %s is an error, not an unknown name',
  async (route) => {
    const vantage = open();
    vantage.intercept = (path) => (path.startsWith(route) ? { status: 429, text: '' } : undefined);
    await expect(find(vantage, 'amber')).rejects.toThrow('HTTP 429');
  },
);
