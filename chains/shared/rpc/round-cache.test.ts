import { createServer, type Server } from 'node:http';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { closeServer, listen } from '../../../local/loopback.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { toAddress } from '../../cometbft/protocol/identity.ts';
import { chains, RoundCache } from '../../queries/index.ts';

/**
 * Identical requests from several validators to one vantage are sent once, and never shared with
 * another vantage.
 */

const keys = [1, 2, 3].map((fill) => Buffer.alloc(32, fill).toString('base64'));
const signers = keys.slice(0, 2).map(toAddress);
const signal = new AbortController().signal;
let requests: string[] = [];
let broken = false;
let servers: Server[] = [];
let urls: string[] = [];

const reply = (path: string): unknown => {
  if (path === '/status') {
    return {
      result: {
        node_info: { network: 'hub' },
        sync_info: { latest_block_height: '10', catching_up: false },
      },
    };
  }
  if (path.startsWith('/validators')) {
    return { result: { validators: keys.map((key) => ({ address: toAddress(key) })), total: '3' } };
  }
  const commit = {
    signatures: signers.map((address) => ({ block_id_flag: 2, validator_address: address })),
  };
  return { result: { signed_header: { header: { height: path.split('=')[1] }, commit } } };
};

beforeAll(async () => {
  servers = ['east', 'west'].map((name) =>
    createServer((request, response) => {
      requests.push(`${name} ${request.url}`);
      if (broken) response.writeHead(500).end();
      else response.end(JSON.stringify(reply(request.url ?? '')));
    }),
  );
  urls = await Promise.all(servers.map(listen));
});
afterAll(() => Promise.all(servers.map(closeServer)));
beforeEach(() => {
  [requests, broken] = [[], false];
});

const validatorWith = (key: string | undefined, chainId = 'hub') =>
  makeConfig({
    chain: { kind: 'cometbft', chainId, publicKey: key },
    vantages: [
      { name: 'east', url: urls[0] },
      { name: 'west', url: urls[1] },
      { name: 'also-east', url: urls[0] },
    ],
  });
const probeAll = async (round: RoundCache | undefined, vantage: string): Promise<string[]> => {
  const readings = await Promise.all(
    keys.map((key) => chains.probe(validatorWith(key), vantage, null, signal, round)),
  );
  return readings.map(({ result }) => result.observation);
};

test('three validators of one chain send each request once, and each gets its own result', async () => {
  expect(await probeAll(new RoundCache(), 'east')).toEqual(['signing', 'signing', 'failing']);
  expect(requests.toSorted()).toEqual([
    'east /commit?height=8',
    'east /commit?height=9',
    'east /status',
    'east /validators?height=9&page=1&per_page=100',
  ]);
});

test('two vantages never share a response, even with the same URL', async () => {
  const round = new RoundCache();
  for (const vantage of ['east', 'west', 'also-east']) await probeAll(round, vantage);
  expect(requests.filter((request) => request === 'east /status').length).toBe(2);
  expect(requests.filter((request) => request === 'west /status').length).toBe(1);
});

test('the next round sends its requests again, and so does a probe without a round', async () => {
  await probeAll(new RoundCache(), 'east');
  await probeAll(new RoundCache(), 'east');
  expect(requests.filter((request) => request === 'east /status').length).toBe(2);
  await probeAll(undefined, 'east');
  expect(requests.filter((request) => request === 'east /status').length).toBe(5);
});

test('errors are shared too, but only within the round', async () => {
  broken = true;
  expect(await probeAll(new RoundCache(), 'east')).toEqual([
    'unobservable',
    'unobservable',
    'unobservable',
  ]);
  expect(requests).toEqual(['east /status']);
  broken = false;
  expect(await probeAll(new RoundCache(), 'east')).toEqual(['signing', 'signing', 'failing']);
});

test('a validator of another chain does not use this chain’s responses', async () => {
  const round = new RoundCache();
  expect(await probeAll(round, 'east')).toEqual(['signing', 'signing', 'failing']);
  expect(
    (await chains.probe(validatorWith(keys[0], 'other'), 'east', null, signal, round)).result,
  ).toMatchObject({
    observation: 'unobservable',
    sentence: wording(),
  });
});

test('a hanging endpoint does not delay another', async () => {
  const open: (() => void)[] = [];
  const hole = createServer((_, response) => open.push(() => response.end()));
  const url = await listen(hole);
  const stuck = makeConfig({
    chain: {
      kind: 'systemd',
      headPath: '/h',
      headPointer: '/a',
      progressPath: '/p',
      progressPointer: '/a',
    },
    vantages: [{ name: 'east', url }],
  });
  const over = new AbortController();
  const waiting = Array.from({ length: 300 }, () => chains.probe(stuck, 'east', null, over.signal));
  expect(await probeAll(new RoundCache(), 'east')).toEqual(['signing', 'signing', 'failing']);
  // Eight of the three hundred requests were sent, and the others are queued.
  expect(open.length).toBeLessThanOrEqual(8);
  over.abort();
  expect(new Set((await Promise.all(waiting)).map(({ result }) => result.observation))).toEqual(
    new Set(['unobservable']),
  );
  await closeServer(hole);
});
