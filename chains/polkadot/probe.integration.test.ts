import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { RpcError, serveRpc, type Endpoint } from '../../test/system/chains/fakes/rpc-server.ts';
import { makeConfig } from '../../test/support/core.ts';
import { badResponses, FakeRpc } from '../../test/support/fake-rpc.ts';
import type { PreviousProbe, ProbeReading } from '../probe.ts';
import { createEndpoint } from '../round-cache.ts';
import { after, unsearched } from '../../test/support/probe.ts';
import { config } from './config.ts';
import { polkadotProbe } from './probe.ts';
import { disabledValidators, sessionValidators } from './storage.ts';

/**
 * Polkadot's probe against the documented responses over a fake chain, and against broken
 * endpoints.
 */

interface Replies {
  system_health: { peers: number; isSyncing: boolean };
  chain_getBlockHash: string;
  chain_getHeader: { number: string; parentHash: string; digest: { logs: string[] } };
}
const read = (): Replies =>
  JSON.parse(
    readFileSync(join(import.meta.dirname, 'fixtures', 'replies.json'), 'utf8'),
  ) as Replies;
const account = (index: number): string => index.toString(16).padStart(64, '0');
const ownIndex = 109;
/** Large enough for the authority index in the recorded block. */
const size = 297;
const patience = 3;
const chain = config.parse({
  kind: 'polkadot',
  genesisHash: read().chain_getBlockHash,
  stash: `0x${account(ownIndex)}`,
  patience,
});
const validator = { ...makeConfig(), chain };
const signal = new AbortController().signal;
const real = 789_629;
const babe = (index: number): string =>
  `0x06424142453402${Buffer.from([index % 256, index >> 8, 0, 0]).toString('hex')}0100000000000000`;
const blockHash = (height: number): string => `0x${height.toString(16).padStart(64, 'f')}`;
const blockHeight = (hash: string): number => Number.parseInt(hash.replace(/^0xf*/, ''), 16);

const world = {
  head: real,
  mine: new Set<number>(),
  listed: true,
  replies: read(),
  broken: false,
  disabled: null as string | null,
};
let endpoint: Endpoint;
const bad = new FakeRpc();
beforeAll(async () => {
  endpoint = await serveRpc((method, params) => {
    const [first] = params as string[];
    if (method === 'chain_getFinalizedHead') return blockHash(world.head);
    if (method === 'state_getStorage' && first === sessionValidators) {
      const all = Array.from({ length: size }, (_, index) =>
        account(index === ownIndex && !world.listed ? 9_999 : index),
      );
      return `0x${((size << 2) | 1)
        .toString(16)
        .padStart(4, '0')
        .replace(/(..)(..)/, '$2$1')}${all.join('')}`;
    }
    if (method === 'state_getStorage' && first === disabledValidators) return world.disabled;
    if (method === 'chain_getHeader') {
      const height = first === undefined ? world.head + 2 : blockHeight(first);
      const parentHash = blockHash(world.broken ? height - 2 : height - 1);
      if (height === real && world.mine.has(real)) {
        return { ...world.replies.chain_getHeader, parentHash };
      }
      return {
        number: `0x${height.toString(16)}`,
        parentHash,
        digest: { logs: [babe(world.mine.has(height) ? ownIndex : 5)] },
      };
    }
    if (!Object.hasOwn(world.replies, method)) throw new RpcError(-32601, 'Method not found');
    return world.replies[method as keyof Replies];
  });
  await bad.open();
});
afterAll(async () => {
  await bad.close();
  await endpoint.close();
});
beforeEach(() => {
  Object.assign(world, {
    head: real,
    mine: new Set<number>(),
    listed: true,
    replies: read(),
    broken: false,
    disabled: null,
  });
});
const probe = (previous: PreviousProbe | null = null): Promise<ProbeReading> =>
  polkadotProbe.observe(validator, createEndpoint(endpoint.url, signal), previous);
const findAbove = (height: number) =>
  polkadotProbe.findSignature(validator, createEndpoint(endpoint.url, signal), height);

describe('a probe', () => {
  test('reports signing for a finalized block by the validator', async () => {
    world.mine.add(real);
    const { result, memory } = await probe();
    expect(result).toEqual({
      observation: 'signing',
      head: real,
      lastSigned: real,
      sentence: `Authored ${real}, final head ${real}.`,
    });
    expect(memory.counts).toEqual({ since: real });
  });
  test('reads at most eight blocks', async () => {
    world.mine.add(real - 7);
    expect((await probe()).result).toMatchObject({ observation: 'signing', lastSigned: real - 7 });
    world.mine = new Set([real - 8]);
    expect((await probe()).result.observation).toBe('unobservable');
  });
  test('treats silence as inconclusive until it is too long to be chance', async () => {
    world.mine.add(real);
    let reading = await probe();
    const due = patience * size;
    const step = async (to: number): Promise<void> => {
      while (world.head < to) {
        world.head = Math.min(to, world.head + 8);
        reading = await probe(after(reading));
      }
    };
    await step(real + due - 1);
    expect(reading.result).toMatchObject({
      observation: 'unobservable',
      sentence: `No block of its own since ${real}: nothing can be told before ${real + due}.`,
    });
    await step(real + due);
    expect(reading.result).toMatchObject({
      observation: 'failing',
      lastSigned: real,
      sentence: `No block of its own from ${real} to ${real + due}; ${due} are more than chance.`,
    });
    world.mine.add(real + due + 1);
    world.head += 1;
    expect((await probe(after(reading))).result).toMatchObject({
      observation: 'signing',
      lastSigned: real + due + 1,
    });
  });
  test('restarts the count after unread blocks, which the validator may have authored', async () => {
    const first = await probe();
    world.head = real + 5_000;
    const second = await probe(after(first));
    expect(second.result).toMatchObject({ observation: 'unobservable' });
    expect(second.memory.counts).toEqual({ since: real + 5_000 - 7 });
  });
  test('reports the validator’s own offence with any observation, and ignores others’', async () => {
    world.mine.add(real);
    world.disabled = '0x046d000000a0860100';
    const slashed =
      'Disabled in this era for an offence (two signatures, or a vote for what is invalid) of severity 0.01 %.';
    expect((await probe()).result).toMatchObject({ observation: 'signing', slashed });
    world.mine.clear();
    expect((await probe()).result).toMatchObject({ observation: 'unobservable', slashed });
    world.disabled = '0x046e000000a0860100';
    expect((await probe()).result.slashed).toBe(undefined);
    world.listed = false;
    world.disabled = '0x04ffffffffa0860100';
    expect((await probe()).result.slashed).toBe(undefined);
  });
  test('reports unobservable outside the active set', async () => {
    world.listed = false;
    expect((await probe()).result).toMatchObject({
      observation: 'unobservable',
      sentence: `0x${account(ownIndex)} is not in the active set.`,
    });
  });
  test('reports stalled finality as a halt only after the timeout', async () => {
    world.mine.add(real);
    const first = await probe();
    const second = await probe(after(first, 59_999));
    expect(second.result.observation).toBe('signing');
    expect((await probe(after(second, 1))).result).toMatchObject({
      observation: 'halted',
      waitsFor: 'network',
      tip: real + 2,
    });
  });
  test.each<[string, () => void, string]>([
    [
      'on another chain',
      () => (world.replies.chain_getBlockHash = `0x${'ab'.repeat(32)}`),
      'it is on the chain 0xabab',
    ],
    ['that syncs', () => (world.replies.system_health.isSyncing = true), 'it is syncing'],
    ['without peers', () => (world.replies.system_health.peers = 0), 'it has no peers'],
    ['with a broken line of parents', () => (world.broken = true), 'the parent of'],
    [
      'with an invalid digest',
      () => (
        world.mine.add(real),
        (world.replies.chain_getHeader.digest.logs = ['0x0642414245fe'])
      ),
      'Error',
    ],
    [
      'with an invalid height',
      () => (world.mine.add(real), (world.replies.chain_getHeader.number = '789629')),
      'ZodError',
    ],
  ])('a vantage %s is unobservable', async (_, change, message) => {
    change();
    const { result } = await probe();
    expect(result.observation).toBe('unobservable');
    expect(result.sentence).toContain(message);
    expect(result.sentence.length).toBeLessThanOrEqual(300);
  });
  test.each(badResponses)('a vantage that is %s is unobservable', async (_, way) => {
    bad.bad = way;
    expect(
      (await polkadotProbe.observe(validator, createEndpoint(bad.url, signal), null)).result
        .observation,
    ).toBe('unobservable');
    expect(
      await polkadotProbe.findSignature(validator, createEndpoint(bad.url, signal), 1),
    ).toEqual(unsearched);
    expect(await polkadotProbe.getHead(validator, createEndpoint(bad.url, signal))).toBe(null);
  });
});

test('a signature is a finalized block above the height, and the search is complete only if every block was read', async () => {
  world.mine.add(real - 3);
  expect(await findAbove(real - 4)).toEqual({ signed: true, head: real, whole: true });
  expect(await findAbove(real - 3)).toEqual({ signed: false, head: real, whole: true });
  expect(await findAbove(real)).toEqual({ signed: false, head: real, whole: true });
  world.mine.clear();
  expect(await findAbove(real - 8)).toEqual({ signed: false, head: real, whole: true });
  expect(await findAbove(real - 9)).toEqual({ signed: false, head: real, whole: false });
  expect(await polkadotProbe.getHead(validator, createEndpoint(endpoint.url, signal))).toBe(real);
});
