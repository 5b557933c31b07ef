import { describe, expect, test } from 'vitest';
import { makeConfig } from '../../../test/support/core.ts';
import { dutySlot, epochSlot, MainnetNode } from '../../../test/support/chains/ethereum-mainnet.ts';
import { after } from '../../../test/support/chains/probe.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { firstEpoch } from '../../../test/system/watch/ethereum-chain.ts';
import { listKeys, toChainConfig } from '../../../test/system/watch/ethereum-network.ts';
import { RoundCache } from '../../queries/index.ts';
import type { ProbeReading, ProbeResult } from '../../interface/probe.ts';

/** The probe at mainnet's size, where a key attests once in 32 slots. */

const signal = new AbortController().signal;

/** Probes in every slot. Without memory, each probe is the first of a new watcher. */
const probeSlots = async (
  node: MainnetNode,
  { from, to, hasMemory = false }: { from: number; to: number; hasMemory?: boolean },
): Promise<ProbeResult[]> => {
  const results: ProbeResult[] = [];
  let reading: ProbeReading | null = null;
  for (let slot = from; slot < to; slot += 1) {
    if (!node.chain.hasBlock(slot)) continue;
    node.setSlot(slot);
    const previous = hasMemory && reading ? after(reading, 12_000) : null;
    reading = await node.chains.probe(node.config, 'east', previous, signal);
    results.push(reading.result);
  }
  return results;
};

const listStates = (results: readonly ProbeResult[]): string[] => [
  ...new Set(results.map(({ observation, noDuty }) => noDuty ?? observation)),
];
const findFailure = (results: readonly ProbeResult[]): number | null | undefined =>
  results.find(({ observation }) => observation === 'failing')?.head;
const stopped = (keys: readonly number[], from: number, to = Infinity) => [{ keys, from, to }];
const threeEpochs = { from: epochSlot(0), to: epochSlot(3) };

describe.each([false, true])('with memory: %s', (hasMemory) => {
  test.each([1, 2, 4, 7, 64])('a healthy set of %i keys always signs', async (count) => {
    const node = new MainnetNode({ watched: listKeys(10, count) });
    expect(listStates(await probeSlots(node, { ...threeEpochs, hasMemory }))).toEqual(['signing']);
  });

  test.each([10, 11])('key %i fails from its second miss until it attests', async (key) => {
    const node = new MainnetNode({
      watched: [key],
      outages: stopped([key], epochSlot(0), epochSlot(4)),
    });
    const results = await probeSlots(node, { from: epochSlot(0), to: epochSlot(6), hasMemory });
    expect(findFailure(results)).toBe(dutySlot(key, 1) + 2);
    const during = results.filter(
      ({ head }) => head !== null && head >= dutySlot(key, 1) + 2 && head < dutySlot(key, 4),
    );
    // At the turn of an epoch the last duty may not be due yet, and the one before no longer served.
    expect(during.filter(({ observation }) => observation !== 'failing').length).toBeLessThan(4);
    expect(results.at(-1)?.observation).toBe('signing');
  });

  test.each([1, 2, 7])(
    'one miss in a set of %i keys is neither failure nor blindness',
    async (count) => {
      const outages = stopped([10], epochSlot(0), epochSlot(1));
      const node = new MainnetNode({ watched: listKeys(10, count), outages });
      const results = await probeSlots(node, { ...threeEpochs, hasMemory });
      expect(listStates(results).sort()).toEqual(['not-due', 'signing']);
    },
  );
});

describe('a set that stops', () => {
  test('shows a new watcher between which slots that was', async () => {
    const keys = listKeys(10, 64);
    const from = epochSlot(1) + 5;
    const node = new MainnetNode({ watched: keys, outages: stopped(keys, from) });
    const results = await probeSlots(node, { from, to: epochSlot(2) });
    const range = results.find(({ observation }) => observation === 'failing')?.stopped;
    expect(range?.from).toBeLessThanOrEqual(from);
    expect(range?.to).toBeGreaterThanOrEqual(from);
    expect(Number(range?.to) - Number(range?.from)).toBeLessThan(8);
  });

  test.each([
    [2, 64],
    [7, 34],
    [64, 8],
    [1_000, 4],
  ])('fails with %i keys within %i slots', async (count, slots) => {
    const watched = listKeys(10, count);
    const from = epochSlot(1) + 9;
    const node = new MainnetNode({ watched, outages: stopped(watched, from) });
    expect(findFailure(await probeSlots(node, { from, to: from + slots }))).toBeGreaterThan(
      from + 2,
    );
  });

  test.each<[string, RegExp, number]>([
    ['liveness', /liveness/, 400],
    ['rewards', /rewards/, 404],
    ['blinded blocks', /blinded/, 404],
  ])('is distinguished from a healthy one by a node without %s', async (_name, pattern, status) => {
    const node = new MainnetNode({ watched: [10], outages: stopped([10], epochSlot(1)) });
    node.refuse = (path) => pattern.test(path) && status;
    expect(findFailure(await probeSlots(node, threeEpochs))).toBe(dutySlot(10, 2) + 2);
  });

  test.each([/blocks/, /committees/, /duties/, /finality/])(
    'is no failure while %s is rate-limited',
    async (pattern) => {
      const node = new MainnetNode({ watched: [10], outages: stopped([10], epochSlot(-5)) });
      node.refuse = (path) => pattern.test(path) && 429;
      const results = await probeSlots(node, { from: epochSlot(1) - 4, to: epochSlot(1) });
      expect(listStates(results)).toEqual(['unobservable']);
    },
  );

  test('is excused while half of the network is missing too', async () => {
    const watched = listKeys(10, 7);
    const noFinality = { from: epochSlot(0), to: epochSlot(9) };
    const node = new MainnetNode({ watched, noFinality, outages: stopped(watched, epochSlot(0)) });
    const results = await probeSlots(node, { from: epochSlot(2), to: epochSlot(2) + 8 });
    expect(listStates(results)).toEqual(['not-due']);
  });
});

describe.each(['nimbus', 'teku'] as const)(
  'through %s, whose liveness shows few votes or none',
  (client) => {
    const watched = listKeys(10, 64);

    test('a set that stops fails as soon as elsewhere', async () => {
      const from = epochSlot(1) + 9;
      const node = new MainnetNode({ client, watched, outages: stopped(watched, from) });
      expect(findFailure(await probeSlots(node, { from: from + 7, to: from + 8 }))).toBe(from + 7);
    });

    test('three quarters of a set that stop are no failure of the holder', async () => {
      const node = new MainnetNode({
        client,
        watched,
        outages: stopped(listKeys(10, 48), epochSlot(-3)),
      });
      const results = await probeSlots(node, { from: epochSlot(0), to: epochSlot(0) + 10 });
      expect(findFailure(results)).toBeUndefined();
    });
  },
);

test('a gateway that hides the blocks excuses no miss', async () => {
  const node = new MainnetNode({ watched: [10], outages: stopped([10], epochSlot(-5)) });
  node.refuse = (path) => path.includes('blocks') && 404;
  const results = await probeSlots(node, { from: epochSlot(1) - 1, to: epochSlot(1) });
  expect(listStates(results)).toEqual(['unobservable']);
});

describe('some keys of a set', () => {
  test.each([
    [1, 2],
    [1, 7],
    [32, 64],
  ])('that stop, %i of %i, are no failure of the holder', async (down, count) => {
    const outages = stopped(listKeys(10, down), epochSlot(-3));
    const node = new MainnetNode({ watched: listKeys(10, count), outages });
    expect(
      findFailure(
        await probeSlots(node, {
          from: epochSlot(0),
          to: epochSlot(count > 7 ? 1 : 3),
          hasMemory: true,
        }),
      ),
    ).toBeUndefined();
  });

  const watched = listKeys(0, 80);
  const sample = watched.filter((index) => index % 2 === 0);
  const oneSlot = { from: epochSlot(1), to: epochSlot(1) + 1 };

  test('that are sampled do not speak for the others', async () => {
    const lives = new Map(sample.map((index) => [index, { exit: { slot: 0, epoch: 1 } }]));
    for (const script of [{ lives }, { outages: [{ keys: sample, from: 0, to: Infinity }] }]) {
      const results = await probeSlots(new MainnetNode({ watched, ...script }), {
        from: epochSlot(1),
        to: epochSlot(1) + 8,
      });
      expect(listStates(results).filter((state) => state !== 'not-due')).toEqual(['signing']);
    }
  });

  test.each([false, 405] as const)(
    'that are slashed are named, newest first, although not sampled (POST: %s)',
    async (status) => {
      const lives = new Map([
        [3, { slashedSlot: epochSlot(-900) }],
        [5, { slashedSlot: epochSlot(0) }],
        [7, { slashedSlot: epochSlot(-9_000) }],
      ]);
      const node = new MainnetNode({ watched, lives });
      node.refuse = (path) => path.endsWith('/validators') && status;
      const [result] = await probeSlots(node, oneSlot);
      expect(result).toMatchObject({
        observation: 'signing',
        slashed: wording('80', '0xa0000005', '0xa0000003'),
      });
      expect(result?.offences).toHaveLength(2);
    },
  );
});

test.each([
  ['pending', { activationEpoch: firstEpoch + 9 }],
  ['exited', { exit: { slot: 0, epoch: 1 } }],
  ['slashed', { slashedSlot: epochSlot(0) }],
])('a key that is %s is not in the set', async (_name, life) => {
  const node = new MainnetNode({ watched: [10], lives: new Map([[10, life]]) });
  const results = await probeSlots(node, { from: epochSlot(0), to: epochSlot(1), hasMemory: true });
  expect(listStates(results)).toEqual(['inactive']);
});

test('a key has no duty due right after its activation', async () => {
  const node = new MainnetNode({
    watched: [10],
    lives: new Map([[10, { activationEpoch: firstEpoch }]]),
  });
  const results = await probeSlots(node, { from: epochSlot(0), to: epochSlot(1) + 2 });
  expect(listStates(results)).toEqual(['not-due', 'signing']);
});

describe('the cost of healthy validators', () => {
  test('is under 100 kB a slot for a thousand keys, and no block', async () => {
    const node = new MainnetNode({ watched: listKeys(10, 1_000) });
    await probeSlots(node, { from: epochSlot(0), to: epochSlot(1), hasMemory: true });
    expect(node.requests.reduce((sum, { bytes }) => sum + bytes, 0) / 32).toBeLessThan(100_000);
    expect(node.requests.filter(({ path }) => /blocks|committees/.test(path))).toEqual([]);
  });

  test('is at most eight requests a round for a hundred', async () => {
    const watched = listKeys(10, 100);
    const node = new MainnetNode({ watched });
    node.setSlot(epochSlot(1) + 16);
    const round = new RoundCache();
    const readings = await Promise.all(
      watched.map((key) =>
        node.chains.probe(makeConfig({ chain: toChainConfig([key]) }), 'east', null, signal, round),
      ),
    );
    expect(readings.map(({ result }) => result.lastSigned)).toEqual(
      watched.map((key) => dutySlot(key, dutySlot(key, 1) <= epochSlot(1) + 14 ? 1 : 0)),
    );
    expect(node.requests.length).toBeLessThanOrEqual(8);
  });
});

describe('the search for a signature', () => {
  test('covers every key', async () => {
    const watched = listKeys(0, 80);
    const slot = dutySlot(1, 1);
    const outages = stopped(
      watched.filter((index) => index !== 1),
      0,
    );
    const node = new MainnetNode({ watched, outages });
    node.setSlot(slot + 3);
    const search = (above: number) => node.chains.findSignature(node.config, 'east', above, signal);
    expect(await search(slot - 1)).toMatchObject({ signed: true, whole: true });
    expect(await search(slot)).toMatchObject({ signed: false, whole: true });
  });

  test('finds one key’s vote long after its block', async () => {
    const node = new MainnetNode({ watched: [10] });
    node.setSlot(dutySlot(10, 0) + 12);
    expect(
      await node.chains.findSignature(node.config, 'east', epochSlot(0) - 1, signal),
    ).toMatchObject({
      signed: true,
      whole: false,
    });
  });
});
