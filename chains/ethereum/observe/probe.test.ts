import { createServer } from 'node:http';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { closeServer, listen } from '../../../local/loopback.ts';
import { makeBeaconState, serveBeacon } from '../../../test/support/chains/beacon.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { chainRoot, publicKeys } from '../../../test/support/chains/ethereum.ts';
import { chains } from '../../queries/index.ts';
import type { PreviousProbe, ProbeReading } from '../../interface/probe.ts';
import { after, unsearched } from '../../../test/support/chains/probe.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import recorded from '../fixtures/prysm.json' with { type: 'json' };

/**
 * A beacon node that can respond correctly, not at all, or with garbage. Epochs have 8 slots: key 3
 * votes in slot 3, and key 6 in slot 6.
 */

const world = makeBeaconState();
const signal = new AbortController().signal;
let close: () => Promise<void>;
let config: ValidatorConfig;

beforeAll(async () => {
  const served = await serveBeacon(world);
  close = served.close;
  config = makeConfig({
    chain: {
      kind: 'ethereum',
      mode: 'signer',
      publicKeys: [...publicKeys],
      genesisValidatorsRoot: chainRoot,
      slotsPerEpoch: 8,
    },
    vantages: [
      { name: 'east', url: served.url },
      { name: 'west', url: `${served.url}/` },
      { name: 'gone', url: 'http://127.0.0.1:9' },
    ],
  });
});
afterAll(() => close());
beforeEach(() => {
  Object.assign(world, makeBeaconState(), {
    keys: new Map(publicKeys.map((key, at) => [at === 0 ? 3 : 6, key])),
  });
});
const probe = (previous: PreviousProbe | null = null): Promise<ProbeReading> =>
  chains.probe(config, 'east', previous, signal);
/** Probes at each of these heads in turn. */
const probeHeads = async (...heads: number[]): Promise<ProbeReading> => {
  let reading: ProbeReading | null = null;
  for (const head of heads) {
    world.head = head;
    reading = await probe(reading === null ? null : after(reading));
  }
  if (reading === null) throw new Error('no look');
  return reading;
};

describe('votes', () => {
  test('that are included mean signing', async () => {
    world.voted.add(38);
    expect((await probeHeads(40)).result).toMatchObject({
      observation: 'signing',
      head: 40,
      lastSigned: 38,
    });
  });
  test('are found after the earlier committees’ bits since Electra', async () => {
    world.electra = true;
    expect((await probeHeads(45)).result.observation).toBe('failing');
    world.voted.add(43);
    expect((await probeHeads(45)).result).toMatchObject({ observation: 'signing', lastSigned: 43 });
  });
  test('of other validators do not count', async () => {
    world.voted.add(37).add(42);
    expect((await probeHeads(45)).result).toMatchObject({
      observation: 'failing',
      lastSigned: null,
    });
  });
  test('are not due in every slot, so the observation holds until the next one', async () => {
    world.voted.add(38);
    expect((await probeHeads(40, 41, 42)).result).toMatchObject({
      observation: 'signing',
      lastSigned: 38,
    });
  });
  test('of two keys mean failing when missed three times, but not before', async () => {
    world.voted.add(38);
    expect((await probeHeads(40, 43, 45)).result).toMatchObject({
      noDuty: 'not-due',
      sentence: wording('43'),
    });
    expect((await probeHeads(40, 45, 48)).result.noDuty).toBe('not-due');
    expect((await probeHeads(40, 45, 48, 53)).result).toMatchObject({
      observation: 'failing',
      lastSigned: 38,
      sentence: wording('43', '46', '51', '53'),
    });
  });
  test('that are included again end the failure', async () => {
    world.voted.add(38).add(54);
    expect((await probeHeads(40, 53, 56)).result).toMatchObject({
      observation: 'signing',
      lastSigned: 54,
    });
  });
  test('are not missed if no block followed', async () => {
    for (const slot of [36, 37, 38, 39]) world.empty.add(slot);
    expect((await probeHeads(45)).result.noDuty).toBe('not-due');
  });
  test('are not needed if the keys proposed a block', async () => {
    world.proposed.add(39);
    expect((await probeHeads(40)).result.observation).toBe('signing');
  });
});

describe('evidence against a failure', () => {
  const observe = async (): Promise<string> => (await probeHeads(41, 45)).result.observation;
  test('includes the node seeing the keys live', async () => {
    world.live = true;
    expect(await observe()).toBe('signing');
  });
  test('does not include a failed liveness request', async () => {
    world.live = null;
    expect(await observe()).toBe('failing');
  });
  test('includes a chain that does not finalize, which is not blindness', async () => {
    world.finalized = 0;
    expect((await probeHeads(45)).result).toMatchObject({
      noDuty: 'not-due',
      absentAt: 43,
      sentence: wording(),
    });
  });
  test('includes a stalled head, which is a halt after the timeout', async () => {
    world.voted.add(38);
    const first = await probeHeads(40);
    const second = await probe(after(first, 30_000));
    expect(second.result.observation).toBe('signing');
    expect((await probe(after(second, 200_000))).result.observation).toBe('halted');
  });
  test('includes a halt during which a request failed', async () => {
    const still = await probe(after(await probeHeads(40), 59_000));
    world.health = 502;
    const failed = await probe(after(still));
    world.health = 200;
    expect((await probe(after(failed))).result.observation).toBe('halted');
  });
});

describe('an unreadable response is unobservable', () => {
  test.each([
    ['a node that syncs', { syncing: true }, []],
    ['a node that does not know its chain is valid', { optimistic: true }, []],
    ['a node that is not well', { health: 503 }, ['503']],
    ['a node that syncs, by its health', { health: 206 }, ['206']],
    ['another chain', { chain: `0x${'0b'.repeat(32)}` }, []],
    ['nonsense for the validators', { broken: '/states/head/validators' }, []],
    ['nonsense for a block', { broken: 'blocks/' }, []],
    ['nonsense for the duties', { broken: '/duties/' }, []],
    ['nonsense for the genesis', { broken: '/genesis' }, []],
  ])('%s', async (_, change, data) => {
    world.voted.add(38);
    Object.assign(world, change);
    const { result } = await probeHeads(40);
    expect(result.observation).toBe('unobservable');
    expect(result.sentence).toEqual(wording(...data));
  });
  test('an unreachable node', async () => {
    expect((await chains.probe(config, 'gone', null, signal)).result.observation).toBe(
      'unobservable',
    );
  });
  test('an endless response', async () => {
    world.answer = (response) => {
      response.writeHead(200);
      const fill = (): void => {
        while (response.write(Buffer.alloc(65_536, 0x20)));
      };
      response.on('drain', fill);
      fill();
    };
    expect((await probe()).result.observation).toBe('unobservable');
  });
});

test('a slashed key is reported with any observation', async () => {
  world.slashed.add(3);
  world.voted.add(38);
  expect((await probeHeads(40)).result).toMatchObject({
    observation: 'signing',
    slashed: wording(publicKeys[0]?.slice(0, 10)),
  });
});

describe('finding a signature above a slot', () => {
  const landed = (above: number) => chains.findSignature(config, 'east', above, signal);
  test('finds a vote for a later slot in a block', async () => {
    world.voted.add(38);
    expect(await landed(37)).toEqual({ signed: true, head: 40, whole: true });
    expect(await landed(38)).toMatchObject({ signed: false, head: 40, whole: true });
  });
  test('skips an empty slot', async () => {
    world.voted.add(38);
    world.empty.add(38);
    expect((await landed(35)).signed).toBe(true);
  });
  test('is incomplete if the slot is too far back', async () => {
    expect(await landed(31)).toMatchObject({ signed: false, head: 40, whole: false });
    expect((await landed(32)).whole).toBe(true);
    expect(await landed(2)).toMatchObject({ signed: false, head: 40, whole: false });
  });
  test('finds nothing above the head', async () => {
    expect(await landed(50)).toMatchObject({ signed: false, head: 40, whole: true });
  });
  test('is unknown if the response is unreadable', async () => {
    world.syncing = true;
    expect(await landed(37)).toEqual(unsearched);
  });
});

describe('searching the latest duties, long after a record', () => {
  const search = () => chains.searchLatestDuties?.(config, 7, signal);
  test.each([38, 43])('finds the vote of slot %i', async (slot) => {
    world.head = 45;
    world.voted.add(slot);
    expect(await search()).toEqual([{ signed: true }, { signed: true }]);
  });
  test('otherwise covers the earlier epochs, with no source above the justified one', async () => {
    Object.assign(world, { head: 45, finalized: 1, justified: 2 });
    world.voted.add(35);
    const past = { kind: 'eip3076', slot: 45, source: 2, target: 4 };
    expect(await search()).toEqual([
      { signed: false, past },
      { signed: false, past },
    ]);
  });
  test('has no result from a node that is syncing', async () => {
    world.syncing = true;
    expect(await search()).toEqual([]);
  });
});

describe('the head', () => {
  test('is the current slot, with or without a block', async () => {
    world.behind = 3;
    expect(await chains.getHead(config, signal)).toBe(43);
  });
  test('of a syncing node is null', async () => {
    world.syncing = true;
    expect(await chains.getHead(config, signal)).toBe(null);
  });
});

describe('responses recorded from Prysm', () => {
  const { replies } = recorded as { replies: Record<string, { status: number; body: unknown }> };
  const genesis = replies['GET /eth/v1/beacon/genesis']?.body as {
    data: { genesis_validators_root: string };
  };
  const [path = ''] = Object.keys(replies).filter((key) => key.includes('/states/head/validators'));
  const keys = new URL(path.slice(4), 'http://x').searchParams.getAll('id');
  const served = createServer((request, response) => {
    const reply = replies[`${request.method} ${request.url}`] ?? {
      status: 404,
      body: { message: 'not recorded' },
    };
    response
      .writeHead(reply.status, { 'content-type': 'application/json' })
      .end(reply.body === null ? '' : JSON.stringify(reply.body));
  });
  let own: ValidatorConfig;
  beforeAll(async () => {
    const url = await listen(served);
    own = makeConfig((item) => {
      const { genesis_validators_root: genesisValidatorsRoot } = genesis.data;
      item['chain'] = {
        kind: 'ethereum',
        mode: 'signer',
        publicKeys: keys,
        genesisValidatorsRoot,
        slotsPerEpoch: 8,
      };
      item['vantages'] = [
        { name: 'east', url },
        { name: 'west', url },
      ];
    });
  });
  afterAll(() => closeServer(served));
  test('show votes and blocks', async () => {
    const { result } = await chains.probe(own, 'east', null, signal);
    const sync = recorded.replies['GET /eth/v1/node/syncing'].body.data;
    const head = Number(sync.head_slot);
    const now = head + Number(sync.sync_distance);
    expect(result).toMatchObject({ observation: 'signing', head });
    const last = result.lastSigned ?? NaN;
    expect(recorded.duties).toContain(last);
    expect(await chains.findSignature(own, 'east', last - 1, signal)).toEqual({
      signed: true,
      head: now,
      whole: head < last + 8,
    });
  });
});
