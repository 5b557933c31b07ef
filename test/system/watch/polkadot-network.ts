import { disabledValidators } from '../../../chains/polkadot/protocol/storage.ts';
import {
  encodeList,
  encodeNumber,
  genesisHash,
  groupSize,
  pointsMode,
  pointsPrefix,
} from '../chains/fakes/polkadot/relay-rpc.ts';
import { getStash, ScriptedRelay } from '../chains/fakes/polkadot/scripted-relay.ts';
import { replyTo } from '../chains/fakes/rpc-server.ts';
import type { ScriptedFault, SimulatedNetwork } from './network.ts';

/** A day of Polkadot: 600 validators, a block each six seconds, and sessions of four hours. */

const minuteMs = 60_000;
const blockMs = 6_000;
const sessionBlocks = 2_400;
const setSize = 600;
const finalityLag = 2;
/** Sessions change at 03:30, 07:30 and so on. The era changes at 11:30. */
const firstHeight = 12_000 * sessionBlocks + 300;
const nextEraSession = 12_003;

const at = (hour: number, minute = 0): number => (hour * 60 + minute) * minuteMs;
const toHeight = (atMs: number): number => firstHeight + Math.floor(atMs / blockMs);

/** A range of heights, without its end. */
type Span = readonly [from: number, until: number];
const span = (fromMs: number, untilMs: number): Span => [toHeight(fromMs), toHeight(untilMs)];
const isIn = (height: number, [from, until]: Span): boolean => height >= from && height < until;

/** Each watched validator's number. */
const watched = { steady: 0, noisy: 1, crashed: 2, lossy: 3, slow: 4, unelected: 5, offender: 6 };

const crash = span(at(2), at(2, 40));
const loss = span(at(5), at(6));
const slowBacking = span(at(7, 30), at(11, 30));
const lostDispute = span(at(9), at(11, 30));
const finalityStall = span(at(14), at(14, 12));
const equivocation = span(at(16), at(48));
const sparseBitfields = span(at(18), at(18, 20));

const faults: readonly ScriptedFault[] = [
  {
    name: 'a node dies',
    validator: 'crashed',
    fromMs: at(2),
    untilMs: at(2, 46),
    expected: { NotSigning: 1.5 * minuteMs, MissingDuties: 8 * minuteMs },
  },
  {
    name: 'half of the bitfields are lost',
    validator: 'lossy',
    fromMs: at(5),
    untilMs: at(6, 20),
    expected: { MissingDuties: 20 * minuteMs },
    // By chance, it misses a minute's bitfields in a row.
    allowed: ['NotSigning'],
  },
  {
    name: 'a node is too slow to back candidates',
    validator: 'slow',
    fromMs: at(7, 30),
    untilMs: at(13, 30),
    expected: { LowRewards: 120 * minuteMs },
  },
  {
    name: 'a validator loses the election',
    validator: 'unelected',
    fromMs: at(7, 30),
    untilMs: at(11, 32),
    expected: { LeavingSet: 3 * minuteMs },
  },
  {
    name: 'it leaves the set',
    validator: 'unelected',
    fromMs: at(11, 30),
    untilMs: null,
    expected: { NotInSet: 3 * minuteMs },
  },
  {
    name: 'a validator disputes a valid candidate',
    validator: 'offender',
    fromMs: at(9),
    untilMs: at(11, 32),
    expected: { Jailed: 3 * minuteMs },
  },
  {
    name: 'finality stalls',
    validator: null,
    fromMs: at(14),
    untilMs: at(14, 14),
    expected: { ChainHalted: 2 * minuteMs, ChainDegraded: 7 * minuteMs },
  },
  {
    name: 'a validator equivocates',
    validator: 'offender',
    fromMs: at(16),
    untilMs: null,
    expected: { Slashed: 3 * minuteMs },
  },
  {
    name: 'most bitfields of the network are lost',
    validator: null,
    fromMs: at(18),
    untilMs: at(18, 22),
    expected: { ChainDegraded: 6 * minuteMs },
  },
];

/** A repeatable number in [0, 1). */
const roll = (height: number, salt: number): number => {
  let bits = Math.imul(height ^ Math.imul(salt + 1, 0x9e3779b1), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 15), 0xc2b2ae35);
  return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32;
};

/** One block in a hundred has a slow author, and gossip needs a moment in each new session. */
const getNetworkMissRate = (height: number): number => {
  if (isIn(height, sparseBitfields)) return 0.8;
  if (height % sessionBlocks < 8) return 0.6;
  return roll(height, -2) < 0.01 ? 0.9 : 0.01;
};

const getOwnMissRate = (height: number, validator: number): number => {
  if (validator === watched.crashed && isIn(height, crash)) return 1;
  if (validator === watched.lossy && isIn(height, loss)) return 0.5;
  // A restart of 24 s every five hours.
  if (validator === watched.noisy) return height % 3_000 < 4 ? 1 : 0.05;
  // Some of the set is always down.
  return validator >= 590 ? 1 : 0;
};

/** How many blocks' worth of backing the validator has done since this height. */
const countBackedBlocks = (validator: number, from: number, height: number): number => {
  const overlap = ([start, until]: Span): number =>
    Math.max(0, Math.min(height, until) - Math.max(from, start));
  const lost: Readonly<Record<number, number>> = {
    [watched.crashed]: overlap(crash),
    [watched.slow]: 0.8 * overlap(slowBacking),
  };
  return height - from - (lost[validator] ?? 0);
};

const createRelay = (): ScriptedRelay => {
  const stashes = Array.from({ length: setSize + 1 }, (_, index) => getStash(index));
  const numbers = new Map(stashes.map((stash, index) => [stash, index]));
  const relay = new ScriptedRelay();
  relay.sessionBlocks = sessionBlocks;
  relay.listValidators = (session) =>
    stashes.toSpliced(session < nextEraSession ? setSize : watched.unelected, 1);
  relay.hasBitfield = (height, stash) => {
    const validator = numbers.get(stash) ?? 0;
    const missRate = Math.max(getNetworkMissRate(height), getOwnMissRate(height, validator));
    return roll(height, validator) >= missRate;
  };
  relay.getAuthor = (height) => {
    const author =
      relay.getSession(height).validators[Math.floor(roll(height, -3) * setSize)] ?? '';
    return getOwnMissRate(height, numbers.get(author) ?? 0) === 1 ? getStash(100) : author;
  };
  relay.getCodeBytes = (height) => (height % 1_800 === 0 ? 3_000_000 : 0);

  /** Backing groups differ widely, by how busy their cores are. The steady one's are often idle. */
  const getPoints = (stash: string, height: number): number => {
    const { index, validators, paraIndices } = relay.getSession(height);
    const getGroup = (account: string): number =>
      Math.floor((paraIndices ?? []).indexOf(validators.indexOf(account)) / groupSize);
    const group = getGroup(stash);
    const isIdle = index % 2 === 0 && group === getGroup(getStash(watched.steady));
    const perBlock = isIdle ? 1.5 : 3 + 5 * roll(index, group);
    const blocks = countBackedBlocks(numbers.get(stash) ?? 0, index * sessionBlocks, height);
    return 20 * Math.floor((perBlock * blocks) / 20);
  };
  const getUsualStorage = relay.getStorage;
  relay.getStorage = (key, height) => {
    if (key === pointsMode) return '0x02';
    if (key.startsWith(pointsPrefix)) {
      const points = getPoints(`0x${key.slice(-64)}`, height);
      return points === 0 ? null : `0x${encodeNumber(points)}`;
    }
    if (key !== disabledValidators) return getUsualStorage(key, height);
    if (!isIn(height, lostDispute) && !isIn(height, equivocation)) return null;
    const index = relay.getSession(height).validators.indexOf(getStash(watched.offender));
    const severity = isIn(height, equivocation) ? 100_000 : 0;
    return `0x${encodeList([encodeNumber(index) + encodeNumber(severity)])}`;
  };
  return relay;
};

/** Both vantages send the same requests at the same height. */
const cachedResponses = 200;

export const createPolkadotNetwork = (): SimulatedNetwork => {
  const relay = createRelay();
  const cache = new Map<string, string>();
  return {
    name: 'polkadot',
    validators: Object.entries(watched).map(([id, index]) => ({
      id,
      chain: { kind: 'polkadot', genesisHash, stash: getStash(index) },
    })),
    faults,
    respond: ({ body }, atMs) => {
      const best = toHeight(atMs);
      const finalized = (isIn(best, finalityStall) ? finalityStall[0] : best) - finalityLag;
      const request = JSON.stringify(body);
      const key = `${best} ${request}`;
      const text =
        cache.get(key) ??
        JSON.stringify(
          replyTo(request, (method, params) =>
            relay.rpc.answer(method, params as unknown[], { best, finalized }),
          ),
        );
      if (cache.size >= cachedResponses) cache.clear();
      cache.set(key, text);
      return { status: 200, text };
    },
  };
};
