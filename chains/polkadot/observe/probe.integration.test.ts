import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { makeConfig } from '../../../test/support/core.ts';
import { badResponses, FakeRpc } from '../../../test/support/chains/fake-rpc.ts';
import { after, unsearched } from '../../../test/support/chains/probe.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import {
  getStash,
  ScriptedRelay,
} from '../../../test/system/chains/fakes/polkadot/scripted-relay.ts';
import { serveRpc, type Endpoint } from '../../../test/system/chains/fakes/rpc-server.ts';
import type { PreviousProbe, ProbeReading } from '../../interface/probe.ts';
import { createEndpoint } from '../../shared/rpc/round-cache.ts';
import { config } from '../config.ts';
import { polkadotProbe } from './probe.ts';

/** Polkadot's probe over HTTP: against the documented responses, large blocks and broken endpoints. */

interface Replies {
  system_health: { peers: number; isSyncing: boolean };
  chain_getBlockHash: string;
  chain_getHeader: { number: string; parentHash: string; digest: { logs: string[] } };
}
const read = (): Replies =>
  JSON.parse(
    readFileSync(join(import.meta.dirname, '..', 'fixtures', 'replies.json'), 'utf8'),
  ) as Replies;
/** The recorded block, and its author. */
const head = 789_629;
const own = getStash(109);
const chain = config.parse({
  kind: 'polkadot',
  genesisHash: read().chain_getBlockHash,
  stash: own,
});
const validator = { ...makeConfig(), chain };
const signal = new AbortController().signal;
const toHash = (height: number): string => `0x${height.toString(16).padStart(64, '0')}`;

let relay: ScriptedRelay;
let replies: Replies;
let endpoint: Endpoint;
const bad = new FakeRpc();
beforeAll(async () => {
  endpoint = await serveRpc((method, params) => {
    const [first] = params as unknown[];
    if (method === 'chain_getHeader' && first === toHash(head)) return replies[method];
    if (method === 'system_health' || method === 'chain_getBlockHash') return replies[method];
    return relay.answer(method, params);
  });
  await bad.open();
});
afterAll(async () => {
  await bad.close();
  await endpoint.close();
});
beforeEach(() => {
  relay = new ScriptedRelay();
  relay.finalized = head;
  replies = read();
  replies.chain_getHeader.parentHash = toHash(head - 1);
});
const probe = (previous: PreviousProbe | null = null): Promise<ProbeReading> =>
  polkadotProbe.observe(validator, createEndpoint(endpoint.url, signal), previous);

test('finds the author of a recorded block', async () => {
  relay.listParaIndices = () => null;
  expect((await probe()).result).toMatchObject({
    observation: 'signing',
    lastSigned: head,
    sentence: wording(head),
  });
  expect(await polkadotProbe.getHead(validator, createEndpoint(endpoint.url, signal))).toBe(head);
});

test('reads a block with 5 MB of parachain code', async () => {
  relay.finalized = head + 1;
  relay.getCodeBytes = () => 5_000_000;
  expect((await probe()).result).toMatchObject({ observation: 'signing', lastSigned: head });
});

test('a block that is too large to read does not hide the signature in the next', async () => {
  const first = await probe();
  relay.getCodeBytes = (height) => (height === head + 1 ? 12_000_000 : 0);
  relay.finalized = head + 2;
  expect((await probe(after(first))).result).toMatchObject({
    observation: 'signing',
    duties: [{ at: head + 2, done: 1 }],
  });
});

const breakParents = (): void => {
  relay.hasBitfield = () => false;
  replies.chain_getHeader.digest.logs = [];
  replies.chain_getHeader.parentHash = toHash(head - 2);
};

test.each<[string, () => void]>([
  ['on another chain', () => (replies.chain_getBlockHash = `0x${'ab'.repeat(32)}`)],
  ['that syncs', () => (replies.system_health.isSyncing = true)],
  ['without peers', () => (replies.system_health.peers = 0)],
  ['with a broken line of parents', breakParents],
  ['with an invalid digest', () => (replies.chain_getHeader.digest.logs = ['0x0642414245fe'])],
  ['with an invalid height', () => (replies.chain_getHeader.number = '789629')],
])('a vantage %s is unobservable', async (_, change) => {
  change();
  const { result } = await probe();
  expect(result).toMatchObject({ observation: 'unobservable', head: null });
  expect(result.sentence).toEqual(wording());
  expect(result.sentence.length).toBeLessThanOrEqual(300);
});

test.each(badResponses)('a vantage that is %s is unobservable', async (_, way) => {
  bad.bad = way;
  const broken = createEndpoint(bad.url, signal);
  expect((await polkadotProbe.observe(validator, broken, null)).result.observation).toBe(
    'unobservable',
  );
  expect(await polkadotProbe.findSignature(validator, broken, 1)).toEqual(unsearched);
  expect(await polkadotProbe.getHead(validator, broken)).toBe(null);
});
