import { describe, expect, test } from 'vitest';
import type { HttpRequest } from '../../../chains/shared/rpc/http.ts';
import type { ChainMonitor } from '../../../chains/interface/monitor.ts';
import { monitors } from '../../../chains/registries/monitors.ts';
import type { BatonError } from '../../../core/errors.ts';
import { PlainCometbft } from '../../../test/support/chains/plain-cometbft.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { checkNetwork, discover, graceMs } from './discover.ts';

const clock = new VirtualClock();
const hub = new PlainCometbft(clock);
const addresses = hub.members.map(({ address }) => address);
const [address = ''] = addresses;

const respondWith =
  (status: number): HttpRequest =>
  async () => ({ status, text: '' });
const failWith =
  (code: string): HttpRequest =>
  () =>
    Promise.reject(Object.assign(new Error(`the connection failed (${code})`), { code }));

/** A CometBFT node behind a proxy, which itself refuses the queries for other chains. */
const failOnStatus =
  (fail: HttpRequest): HttpRequest =>
  (url, ...args) =>
    (url.pathname === '/status' ? fail : respondWith(404))(url, ...args);

/** By host name. */
const hosts: Readonly<Record<string, HttpRequest>> = {
  hub: hub.request,
  'token.hub.example': hub.request,
  testnet: new PlainCometbft(clock, { chainId: 'testnet' }).request,
  small: new PlainCometbft(clock, { chainId: 'small', size: 1 }).request,
  dead: failWith('ECONNREFUSED'),
  hung: () => new Promise(() => undefined),
  h2: failWith('HPE_INVALID_CONSTANT'),
  plain: failWith('EPROTO'),
  rest: async ({ pathname }) =>
    pathname.endsWith('/v1beta1/node_info')
      ? { status: 200, text: '{"default_node_info":{"network":"hub"}}' }
      : { status: 501, text: '' },
  geth: async (_, { body }) => {
    if (body === undefined) return { status: 404, text: '' };
    const isKnown = (body as { method: string }).method === 'eth_chainId';
    const reply = isKnown ? { result: '0x1' } : { error: { code: -32601, message: 'no method' } };
    return { status: 200, text: JSON.stringify({ jsonrpc: '2.0', id: 1, ...reply }) };
  },
  slow: failOnStatus(() =>
    Promise.reject(new DOMException('no response within 10000 ms', 'TimeoutError')),
  ),
  reset: failOnStatus(failWith('ECONNRESET')),
  overloaded: failOnStatus(respondWith(504)),
  website: async () => ({ status: 200, text: '<html></html>' }),
  ...Object.fromEntries([301, 401, 404, 415, 429, 502].map((n) => [`http${n}`, respondWith(n)])),
};

const find = async (urls: string[], queries = [address], known = monitors) => {
  const warnings: string[] = [];
  const entries = await clock.run(
    discover(
      {
        clock,
        monitors: known,
        connect: ({ url }) => hosts[new URL(url).hostname] ?? failWith('ENOTFOUND'),
        warn: (message) => warnings.push(message),
      },
      { urls, queries, waitMs: graceMs.watching },
    ),
  );
  return { entries, warnings };
};

const getError = (urls: string[], queries?: string[]): Promise<string> =>
  find(urls, queries).then(
    () => 'no error',
    (error: BatonError) => `${error.code}: ${error.message} / ${error.fix}`,
  );

test('detects the chain, and lists a validator once however it is named', async () => {
  const key = hub.members[0]?.publicKey ?? '';
  const { entries } = await find(['http://hub:26657'], [address, key, addresses[1] ?? '']);
  expect(entries.map(({ id }) => id)).toEqual(
    addresses.slice(0, 2).map((hex) => `cometbft-${hex.slice(0, 8).toLowerCase()}`),
  );
  expect(entries[0]).toMatchObject({
    chain: { kind: 'cometbft', chainId: 'hub', publicKey: key },
    vantages: [{ name: 'hub-26657', url: 'http://hub:26657' }],
  });
});

test('derives the id from the key in the output of show-validator', async () => {
  const value = hub.members[0]?.publicKey ?? '';
  const printed = JSON.stringify({ type: 'tendermint/PubKeyEd25519', value });
  const fromJson = await find(['http://hub:26657'], [printed]);
  expect(fromJson.entries).toEqual((await find(['http://hub:26657'], [value])).entries);
});

test('derives valid and distinct ids from names', async () => {
  const names = ['🚀 Café Staking | 0% fee', 'Cafe staking, 0 fee', '検証者', 'x'.repeat(70)];
  const named: ChainMonitor = {
    mainDuty: 'vote',
    readHealth: () => Promise.reject(new Error('unused')),
    findValidator: async (_, name) => ({ chain: { kind: 'cometbft', publicKey: name }, name }),
  };
  const { entries } = await find(['http://hub'], names, { named });
  expect(entries.map(({ id }) => id)).toEqual([
    'cafe-staking-0-fee',
    'cafe-staking-0-fee-2',
    'cometbft',
    'x'.repeat(32),
  ]);
});

test('keeps a vantage that does not respond, without waiting for it', async () => {
  const urls = ['http://hung', 'http://dead', 'https://token.hub.example/secret'];
  const { entries, warnings } = await find(urls);
  expect(entries[0]?.vantages.map(({ name }) => name)).toEqual(['hung', 'dead', 'hub-example']);
  expect(warnings).toEqual([expect.stringContaining('http://dead')]);
});

test.each(Object.keys(monitors))(
  'a further endpoint of %s must serve its network',
  async (kind) => {
    const deps = { monitors, connect: () => hub.request };
    const checked = checkNetwork(
      deps,
      { kind, chainId: 'other' },
      { name: 'a', url: 'http://hub' },
    );
    await expect(checked).rejects.toMatchObject({ code: 'InputInvalid', field: '--rpc' });
  },
);

describe('explains', () => {
  test.each([
    ['localhost:26657', 'InputInvalid'],
    ['rpc.example.com', 'InputInvalid'],
    ['wss://hub/websocket', 'InputInvalid'],
    ['tcp://hub:26657', 'InputInvalid'],
    ['http://hub:99999', 'InputInvalid'],
    ['http://rest:1317', 'InputInvalid'],
    ['http://h2:9090', 'InputInvalid'],
    ['https://http415', 'InputInvalid'],
    ['http://geth:8545', 'InputInvalid'],
    ['http://http401:8551', 'InputInvalid'],
    ['http://http401', 'InputInvalid'],
    ['http://http301', 'InputInvalid'],
    ['http://http404', 'InputInvalid'],
    ['http://website', 'InputInvalid'],
    ['http://http429', 'EndpointUnreachable'],
    ['http://http502', 'EndpointUnreachable'],
    ['http://dead', 'EndpointUnreachable'],
    ['http://slow', 'EndpointUnreachable'],
    ['http://reset', 'EndpointUnreachable'],
    ['http://overloaded', 'EndpointUnreachable'],
    ['https://plain', 'EndpointUnreachable'],
  ])('--rpc %s', async (url, code) => {
    const error = await getError([url]);
    expect(error.split(':')[0]).toBe(code);
    expect(error).toMatchSnapshot();
  });

  test.each([
    ['a repeated endpoint', ['http://hub', 'http://HUB:80/'], address],
    ['endpoints of two chains', ['http://hub', 'http://testnet'], address],
    ['a validator that one endpoint lacks', ['http://hub', 'http://small'], addresses[1]],
    ['a second endpoint of the wrong API', ['http://hub', 'http://rest'], address],
    ['an unknown validator', ['http://dead', 'http://hub'], 'nobody'],
    ['an empty validator', ['http://hub'], ' '],
  ])('%s', async (_, urls, query = '') => {
    const error = await getError(urls, [query]);
    expect(error).toMatch(/^InputInvalid: /);
    expect(error).toMatchSnapshot();
  });

  test.each(['', 'wss://', 'http://'])(
    'no secret in a URL that starts with "%s"',
    async (scheme) => {
      const text = await getError([`${scheme}user:hunter2@dead/hunter2?key=hunter2`]);
      expect(text).toMatch(/^(InputInvalid|EndpointUnreachable)/);
      expect(text).not.toContain('hunter2');
    },
  );
});
