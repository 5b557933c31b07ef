import { beforeEach, describe, expect, test } from 'vitest';
import { makeConfig } from '../../../test/support/core.ts';
import { after, unsearched } from '../../../test/support/chains/probe.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import {
  encodeList,
  encodeNumber,
  genesisHash,
} from '../../../test/system/chains/fakes/polkadot/relay-rpc.ts';
import {
  getStash,
  ScriptedRelay,
} from '../../../test/system/chains/fakes/polkadot/scripted-relay.ts';
import type { PreviousProbe, ProbeReading, SignatureSearch } from '../../interface/probe.ts';
import { RecentCache } from '../../shared/rpc/recent-cache.ts';
import { SharedCache } from '../../shared/rpc/round-cache.ts';
import { config } from '../config.ts';
import { polkadotProbe } from './probe.ts';
import { activeEra, disabledValidators, eraFirstSession } from '../protocol/storage.ts';

const own = getStash(109);
const configure = (stash: string) => ({
  ...makeConfig(),
  chain: config.parse({ kind: 'polkadot', genesisHash, stash, patience: 3 }),
});
const head = 24_100;
/** The first block of session 10. */
const sessionStart = 24_000;
const listStashes = (length: number): string[] =>
  Array.from({ length }, (_, index) => getStash(index));

let relay: ScriptedRelay;
beforeEach(() => {
  relay = new ScriptedRelay();
  relay.finalized = head;
});

const probe = (previous: PreviousProbe | null = null): Promise<ProbeReading> =>
  polkadotProbe.observe(configure(own), relay.open(), previous);
const advance = (reading: ProbeReading, blocks = 1): Promise<ProbeReading> => {
  relay.finalized += blocks;
  return probe(after(reading));
};
const findAbove = (height: number): Promise<SignatureSearch> =>
  polkadotProbe.findSignature(configure(own), relay.open(), height);
const missFrom = (first: number): void => {
  relay.hasBitfield = (height, stash) => stash !== own || height < first;
};
const countBlocksRead = (): number =>
  relay.requests.filter((method) => method === 'chain_getBlock').length;
const getState = ({ result }: ProbeReading): string => result.noDuty ?? result.observation;

describe('a parachain validator among 600', () => {
  test('is signing after one block, without memory', async () => {
    expect((await probe()).result).toEqual({
      observation: 'signing',
      head,
      lastSigned: head - 1,
      sentence: wording(head),
      duties: [{ kind: 'bitfield', at: head, done: 1, missed: 0 }],
    });
    expect(countBlocksRead()).toBe(1);
  });

  test('is failing from the sixth miss in a row, until it signs again', async () => {
    missFrom(head + 1);
    let reading = await probe();
    const states: string[] = [];
    for (let block = 0; block < 7; block += 1) {
      reading = await advance(reading);
      states.push(getState(reading));
    }
    expect(states).toEqual([...Array<string>(5).fill('not-due'), 'failing', 'failing']);
    expect(reading.result).toMatchObject({ lastSigned: head - 1, tip: head + 9 });
    expect(countBlocksRead()).toBe(8);
    relay.hasBitfield = () => true;
    expect((await advance(reading)).memory).toMatchObject({
      observation: 'signing',
      counts: { missed: 0 },
    });
  });

  test.each([
    [5, 'signing'],
    [6, 'failing'],
    [5_000, 'failing'],
  ])('without memory, after %i misses it is %s', async (misses, state) => {
    missFrom(head - misses + 1);
    expect(getState(await probe())).toBe(state);
    expect(countBlocksRead()).toBe(6);
  });

  test('reports each new duty once, oldest first', async () => {
    relay.hasBitfield = (height, stash) =>
      height !== head + 2 && (stash !== own || height !== head + 1);
    relay.getAuthor = (height) => (height === head + 3 ? own : getStash(0));
    expect((await advance(await probe(), 3)).result.duties).toEqual([
      { kind: 'bitfield', at: head + 1, done: 0, missed: 1 },
      { kind: 'bitfield', at: head + 2, done: 0, missed: 1, chainWide: true },
      { kind: 'block', at: head + 3, done: 1, missed: 0 },
      { kind: 'bitfield', at: head + 3, done: 1, missed: 0 },
    ]);
  });

  test.each([
    [399, 'not-due'],
    [400, 'failing'],
  ])('with %i of the 599 others present, its absence is %s', async (present, state) => {
    const signers = new Set(
      listStashes(600)
        .filter((stash) => stash !== own)
        .slice(0, present),
    );
    relay.hasBitfield = (_, stash) => signers.has(stash);
    expect(getState(await probe())).toBe(state);
  });

  test('a block without bitfields neither adds to a run of misses nor ends it', async () => {
    relay.hasBitfield = (height, stash) => stash !== own && height !== head + 1;
    const excused = await advance(await probe());
    expect([getState(excused), excused.memory.counts?.['missed']]).toEqual(['not-due', 6]);
    expect(getState(await advance(excused))).toBe('failing');
  });

  test('a failed probe keeps the run, and a gap does not', async () => {
    missFrom(head - 4);
    const first = await probe();
    relay.refused.add('chain_getBlock');
    const failed = await advance(first);
    expect(failed.result).toMatchObject({ observation: 'unobservable', head: null });
    relay.refused.clear();
    const failing = await probe(after(failed));
    expect(getState(failing)).toBe('failing');
    relay.hasBitfield = (height, stash) => stash !== own || height === head + 98;
    expect(getState(await advance(failing, 100))).toBe('signing');
  });

  test('a signature that an earlier release had seen does not count again', async () => {
    missFrom(head);
    const memory = {
      head: head - 1,
      lastSigned: null,
      stillMs: 0,
      observation: 'unobservable',
      counts: { since: 5 },
    } as const;
    expect(getState(await probe({ memory, agoMs: 5_000 }))).toBe('not-due');
  });

  test("a session's first block has the old set's bitfields and the new set's author", async () => {
    relay.listValidators = (session) =>
      session < 10 ? listStashes(600) : listStashes(600).toReversed();
    relay.finalized = sessionStart;
    relay.hasBitfield = (_, stash) => stash === own;
    expect((await probe()).result.lastSigned).toBe(sessionStart - 1);
    relay.hasBitfield = (_, stash) => stash !== own;
    // In the new set, this author has the position that the validator had in the old one.
    relay.getAuthor = () => getStash(599 - 109);
    expect(getState(await probe())).toBe('failing');
    relay.getAuthor = () => own;
    expect((await probe()).result.lastSigned).toBe(sessionStart);
  });

  test('owes nothing for the blocks before it joined the set', async () => {
    relay.listValidators = (session) => listStashes(session < 10 ? 100 : 600);
    relay.getAuthor = () => getStash(0);
    missFrom(0);
    relay.finalized = sessionStart + 5;
    expect(getState(await probe())).toBe('not-due');
    relay.finalized += 1;
    expect(getState(await probe())).toBe('failing');
  });

  test.each([
    { extrinsicVersion: 4, palletIndex: 54, cores: 59 },
    { extrinsicVersion: 5, palletIndex: 7, cores: 0 },
    { extrinsicVersion: 5, palletIndex: 54, cores: 140 },
  ])('is seen on a runtime with %j', async (options) => {
    relay = new ScriptedRelay(options);
    expect(getState(await probe())).toBe('signing');
  });

  test('an unknown format is a loss of sight, not a miss', async () => {
    relay = new ScriptedRelay({ extrinsicVersion: 6 });
    expect((await probe()).result).toMatchObject({ observation: 'unobservable', head: null });
  });

  test('100 validators send the requests of one', async () => {
    await probe();
    const alone = relay.requests.splice(0).length;
    const cache = new SharedCache();
    const readings = await Promise.all(
      listStashes(100).map((stash) =>
        polkadotProbe.observe(configure(stash), relay.open(cache), null),
      ),
    );
    expect(new Set(readings.map(getState))).toEqual(new Set(['signing']));
    expect(relay.requests).toHaveLength(alone);
  });
});

describe.each<[string, ScriptedRelay['listParaIndices']]>([
  ['on a chain without parachains', () => null],
  ['that is no parachain validator in this session', () => [4, 2, 0]],
])('a validator %s', (_, listParaIndices) => {
  beforeEach(() => {
    relay.listValidators = () => listStashes(110);
    relay.listParaIndices = listParaIndices;
    relay.getAuthor = (height) => (height === head ? own : getStash(0));
  });

  test('has no duty due after its block, until the silence is too long to be chance', async () => {
    let reading = await probe();
    expect(reading.result).toMatchObject({ observation: 'signing', lastSigned: head });
    for (let step = 0; step < 47; step += 1) {
      reading = await advance(reading, 7);
      expect(getState(reading)).toBe('not-due');
    }
    reading = await advance(reading);
    expect(reading.result).toMatchObject({
      observation: 'failing',
      head: head + 330,
      lastSigned: head,
    });
    expect(countBlocksRead()).toBe(0);
  });

  test('restarts the count after unread blocks, which it may have authored', async () => {
    const reading = await advance(await probe(), 5_000);
    expect([getState(reading), reading.memory.counts?.['since']]).toEqual([
      'not-due',
      head + 5_000 - 11,
    ]);
  });

  test('is found by its block, and the lack of one proves nothing', async () => {
    relay.finalized = head + 3;
    expect(await findAbove(head - 1)).toEqual({ signed: true, head: head + 3, whole: true });
    expect(await findAbove(head)).toEqual({ signed: false, head: head + 3, whole: false });
  });
});

test('a validator outside the active set is inactive', async () => {
  relay.listValidators = () => listStashes(600).filter((stash) => stash !== own);
  expect((await probe()).result).toMatchObject({ noDuty: 'inactive', head });
});

test.each([
  [109, 100_000, wording('0.01 %')],
  [109, 0, undefined],
  [110, 100_000, undefined],
])('the offence of validator %i with severity %i', async (index, severity, expected) => {
  const list = `0x${encodeList([encodeNumber(index) + encodeNumber(severity)])}`;
  relay.getStorage = (key) => (key === disabledValidators ? list : null);
  const { slashed, observation } = (await probe()).result;
  expect([observation, slashed]).toEqual(['signing', expected]);
});

test('an offence is reported even if no block can be read', async () => {
  relay.getStorage = (key) =>
    key === disabledValidators ? `0x04${encodeNumber(109)}${encodeNumber(100_000)}` : null;
  const { slashed, offences } = (await probe()).result;
  relay.refused.add('chain_getBlock');
  expect(slashed).toBeDefined();
  expect((await probe()).result).toMatchObject({ observation: 'unobservable', slashed, offences });
});

test.each([eraFirstSession, activeEra])(
  'an offence keeps its name until the era changes',
  async (eraKey) => {
    relay.getStorage = (key, height) => {
      if (key === eraKey) return `0x${encodeNumber(Math.floor(height / 14_400))}`;
      return key === disabledValidators ? `0x04${encodeNumber(109)}${encodeNumber(100_000)}` : null;
    };
    const first = await probe();
    expect(first.result.offences).toHaveLength(1);
    expect((await advance(first, 2_400)).result.offences).toEqual(first.result.offences);
    expect((await advance(first, 2_400)).result.offences).not.toEqual(first.result.offences);
  },
);

test('stalled finality is a halt only after the timeout', async () => {
  const second = await probe(after(await probe(), 59_999));
  expect(second.result.observation).toBe('signing');
  relay.lag = 12;
  expect((await probe(after(second, 1))).result).toMatchObject({
    observation: 'halted',
    waitsFor: 'network',
    tip: head + 12,
  });
});

describe('the search for a signature', () => {
  test('counts a bitfield for the height it was signed for, not the block that holds it', async () => {
    missFrom(head - 2);
    expect(await findAbove(head - 5)).toEqual({ signed: true, head, whole: true });
    expect(await findAbove(head - 4)).toEqual({ signed: false, head, whole: true });
  });

  test.each([
    ['at the head', 0, true],
    ['while the bitfields for the head are in no final block', 1, false],
    ['for one missed bitfield', 2, true],
    ['for as many blocks as it reads', 12, true],
    ['beyond them', 13, false],
  ])('absence %s (%i blocks) is conclusive: %s', async (_, depth, whole) => {
    missFrom(0);
    expect(await findAbove(head - depth)).toEqual({ signed: false, head, whole });
  });

  test('absence proves nothing while the network loses bitfields', async () => {
    relay.hasBitfield = (height, stash) => stash !== own && height % 3 === 0;
    expect(await findAbove(head - 10)).toEqual({ signed: false, head, whole: false });
  });

  test('an unread block proves nothing', async () => {
    missFrom(0);
    relay.refused.add('chain_getBlock');
    expect(await findAbove(head - 5)).toEqual(unsearched);
  });
});

describe("in a watcher's rounds", () => {
  let recent: RecentCache;
  let reading: ProbeReading | null;
  const round = async (blocks: number): Promise<string> => {
    relay.finalized += blocks;
    const endpoint = { ...relay.open(new SharedCache()), recent };
    reading = await polkadotProbe.observe(
      configure(own),
      endpoint,
      reading && after(reading, 5_000),
    );
    return getState(reading);
  };
  const losePeers = (): void => {
    const answer = relay.answer.bind(relay);
    const health = { peers: 0, isSyncing: false, shouldHavePeers: true };
    relay.answer = (method, params) =>
      method === 'system_health' ? health : answer(method, params);
  };
  beforeEach(async () => {
    recent = new RecentCache();
    reading = null;
    await round(0);
    relay.requests.length = 0;
  });

  test.each([
    [0, 1],
    [1, 5],
  ])('%i new blocks take %i requests', async (blocks, requests) => {
    expect([await round(blocks), relay.requests.length]).toEqual(['signing', requests]);
  });

  test('a failed request is not remembered', async () => {
    relay.refused.add('chain_getBlock');
    expect(await round(1)).toBe('unobservable');
    relay.refused.clear();
    expect(await round(0)).toBe('signing');
  });

  test('a new session has its own set', async () => {
    missFrom(0);
    expect(await round(2_400)).toBe('failing');
  });

  test('a node that has lost its peers accuses nobody', async () => {
    losePeers();
    missFrom(head + 1);
    expect(await round(6)).toBe('unobservable');
  });

  test('a node that has lost its peers stops vouching for the validator', async () => {
    losePeers();
    await round(0);
    expect([await round(0), await round(0)]).toEqual(['unobservable', 'unobservable']);
  });
});
