import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { badResponses, rpcError, FakeRpc } from '../../../test/support/chains/fake-rpc.ts';
import type { PreviousProbe, ProbeReading } from '../../interface/probe.ts';
import { createEndpoint } from '../../shared/rpc/round-cache.ts';
import { callRpc } from '../../shared/rpc/rpc.ts';
import { after, unsearched } from '../../../test/support/chains/probe.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { config } from '../config.ts';
import { fetchIdentity } from '../protocol/node-rpc.ts';
import { solanaProbe } from './probe.ts';

/** Solana's probe against the documented responses, and against broken endpoints. */

interface Account {
  lastVote: number;
  activatedStake: number;
  nodePubkey: string;
  epochCredits: number[][];
}
interface Replies {
  getVoteAccounts: { current: Account[]; delinquent: Account[] };
  getSlot: number;
  getBalance: { value: number };
  behind: { code: number; message: string };
}
const read = (): Replies =>
  JSON.parse(
    readFileSync(join(import.meta.dirname, '..', 'fixtures', 'replies.json'), 'utf8'),
  ) as Replies;
const vote = '3ZT31jkAGhUaw8jsy4bTknwBMP8i4Eueh52By4zXcsVw';
const identity = 'B97CCUW3AEZFGy6uUg6zUdnNYvnVq5VG8PUtb2HayTDD';
const chain = config.parse({
  kind: 'solana',
  genesisHash: '5eykt4UsFv8P8NJdTREpY1vzqKqZKvdpKuc147dw2N9d',
  voteAccount: vote,
  identity,
});
const validator = { ...makeConfig(), chain };
const signal = new AbortController().signal;
const world = new FakeRpc();
let replies: Replies;

beforeAll(() => world.open());
afterAll(() => world.close());
beforeEach(() => {
  replies = read();
  Object.assign(world, { answers: replies, bad: null });
});
const account = (): Account => {
  const [account] = [...replies.getVoteAccounts.current, ...replies.getVoteAccounts.delinquent];
  if (!account) throw new Error('no account');
  return account;
};
const becomeDelinquent = (): void => {
  replies.getVoteAccounts = { current: [], delinquent: [account()] };
};
const probe = (previous: PreviousProbe | null = null): Promise<ProbeReading> =>
  solanaProbe.observe(validator, createEndpoint(world.url, signal), previous);
const findAbove = (height: number) =>
  solanaProbe.findSignature(validator, createEndpoint(world.url, signal), height);

describe('a probe', () => {
  test('reports signing for a fresh vote, and requests only its own account, even if unstaked', async () => {
    const { result, memory } = await probe();
    expect(result).toEqual({
      observation: 'signing',
      head: 148,
      lastSigned: 147,
      sentence: wording('147', '148', '192'),
      duties: [{ kind: 'vote', at: 144, done: 1, missed: 0 }],
    });
    expect(memory.counts).toEqual({ credits: 192 });
    expect(world.asked).toContainEqual({
      method: 'getVoteAccounts',
      params: [{ commitment: 'confirmed', votePubkey: vote, keepUnstakedDelinquents: true }],
    });
  });
  test.each([
    [179, 'signing'],
    [180, 'failing'],
  ])('on the first probe, a head of %i with a vote on 147 is %s', async (head, observation) => {
    replies.getSlot = head;
    expect((await probe()).result.observation).toBe(observation);
  });
  test('reports failing after eight slots if the head advances and the vote does not', async () => {
    const first = await probe();
    replies.getSlot = 155;
    const second = await probe(after(first));
    expect(second.result).toMatchObject({
      observation: 'unobservable',
      noDuty: 'not-due',
      sentence: wording('148'),
    });
    replies.getSlot = 156;
    const third = await probe(after(second));
    expect(third.result).toMatchObject({
      observation: 'failing',
      lastSigned: 147,
      sentence: wording('147', '156'),
      duties: [{ kind: 'vote', at: 144, done: 0, missed: 1 }],
    });
    Object.assign(account(), { lastVote: 170 });
    replies.getSlot = 171;
    expect((await probe(after(third))).result.observation).toBe('signing');
  });
  test('reports failing for a delinquent’s late votes unless they earn credits', async () => {
    Object.assign(account(), { lastVote: 147 });
    replies.getSlot = 400;
    becomeDelinquent();
    const first = await probe();
    expect(first.result).toMatchObject({
      observation: 'failing',
      sentence: wording('147', '400'),
    });
    Object.assign(account(), { lastVote: 200 });
    replies.getSlot = 450;
    const second = await probe(after(first));
    expect(second.result.observation).toBe('failing');
    Object.assign(account(), { lastVote: 300, epochCredits: [[2, 193, 64]] });
    replies.getSlot = 500;
    expect((await probe(after(second))).result.observation).toBe('signing');
  });
  test('reports an identity without funds, which a failover cannot fix', async () => {
    replies.getSlot = 400;
    replies.getBalance.value = 4_999;
    expect((await probe()).result).toMatchObject({
      observation: 'unobservable',
      noDuty: 'inactive',
      sentence: wording('LowBalance', identity, '4999'),
    });
    expect(world.asked.find(({ method }) => method === 'getBalance')?.params).toEqual([
      identity,
      { commitment: 'confirmed' },
    ]);
    replies.getBalance.value = 20_000_000;
    expect((await probe()).result.observation).toBe('failing');
  });
  test('reports a stalled head as a halt only after the timeout', async () => {
    const first = await probe();
    const second = await probe(after(first, 59_999));
    expect(second.result.observation).toBe('signing');
    expect((await probe(after(second, 1))).result.observation).toBe('halted');
  });
  test('reports a halt that begins a few slots after the last vote', async () => {
    const first = await probe();
    replies.getSlot += 1;
    const second = await probe(after(first));
    expect((await probe(after(second, 60_000))).result.observation).toBe('halted');
  });
  test.each([
    [99, 'network'],
    [2, undefined],
  ])('attributes a halt by stake, with %i times as much elsewhere: %s', async (times, waitsFor) => {
    const first = await probe();
    const activatedStake = times * account().activatedStake;
    const other = { ...account(), votePubkey: identity, activatedStake };
    replies.getVoteAccounts.delinquent.push(other);
    expect((await probe(after(first, 60_000))).result.waitsFor).toBe(waitsFor);
  });
  test.each<[string, () => void, string[]]>([
    ['without the account', () => (replies.getVoteAccounts.current = []), []],
    ['with an account of another node', () => (account().nodePubkey = vote), [vote, identity]],
    ['with an account without stake', () => (account().activatedStake = 0), []],
  ])('a cluster %s is a known state, and no loss of sight', async (_, change, data) => {
    change();
    const { result } = await probe();
    expect(result).toMatchObject({ observation: 'unobservable', noDuty: 'inactive', head: 148 });
    expect(result.sentence).toEqual(wording(...data));
  });
  test.each<[string, () => void, string[]]>([
    ['with the account twice', () => replies.getVoteAccounts.delinquent.push(account()), []],
    [
      'on another cluster',
      () =>
        Object.assign(replies, { getGenesisHash: 'EtWTRABZaYq6iMfeYKouRu166VU2xqa1wcaWoxPkrZBG' }),
      ['EtWTRABZ'],
    ],
    [
      'that is behind',
      () =>
        Object.assign(replies, {
          getHealth: rpcError(replies.behind.code, replies.behind.message),
        }),
      ['-32005', '42'],
    ],
    ['with an unexpected health response', () => Object.assign(replies, { getHealth: 'fine' }), []],
    ['with an invalid slot', () => (replies.getSlot = -1), []],
    ['with a slot as text', () => Object.assign(replies, { getSlot: '148' }), []],
    ['with an invalid vote', () => (account().lastVote = 1.5), []],
  ])('a vantage %s is unobservable', async (_, change, data) => {
    change();
    const { result } = await probe();
    expect(result.observation).toBe('unobservable');
    expect(result.sentence).toEqual(wording(...data));
    expect(result.sentence.length).toBeLessThanOrEqual(300);
  });
  test.each(badResponses)('a vantage that is %s is unobservable', async (_, way) => {
    world.bad = way;
    expect((await probe()).result.observation).toBe('unobservable');
    expect(await findAbove(1)).toEqual(unsearched);
    expect(await solanaProbe.getHead(validator, createEndpoint(world.url, signal))).toBe(null);
  });
  test('an unreachable vantage is unobservable', async () => {
    expect(
      (await solanaProbe.observe(validator, createEndpoint('http://127.0.0.1:9', signal), null))
        .result.observation,
    ).toBe('unobservable');
  });
});

test('findSignature finds a vote above the slot, and is inconclusive for a missing account', async () => {
  expect(await findAbove(146)).toEqual({ signed: true, head: 148, whole: true });
  expect(await findAbove(147)).toEqual({ signed: false, head: 148, whole: true });
  replies.getVoteAccounts.current = [];
  expect(await findAbove(147)).toEqual(unsearched);
  expect(await solanaProbe.getHead(validator, createEndpoint(world.url, signal))).toBe(148);
});
test('the identity of a node', async () => {
  expect(await fetchIdentity(callRpc, world.url, signal)).toBe(
    '2r1F4iWqVcb8M1DbAjQuFpebkQHY9hcVU4WuW2DJBppN',
  );
});

describe('the delay until a window without leader slots', () => {
  const start = 1_000_000;
  const plan = (options: { head: number; slots: number[]; slotsInEpoch?: number }): void => {
    const { head, slots, slotsInEpoch = 432_000 } = options;
    replies.getSlot = head;
    Object.assign(replies, {
      getEpochInfo: {
        absoluteSlot: head,
        slotIndex: head - start,
        slotsInEpoch,
        epoch: 3,
        blockHeight: 900,
        transactionCount: null,
      },
      getLeaderSchedule: { [identity]: slots },
    });
  };
  const getQuietDelay = (within = 600_000): Promise<number | null> | undefined =>
    solanaProbe.getQuietDelay?.(validator, createEndpoint(world.url, signal), durationMs(within));
  test.each<[string, number[], number | null]>([
    ['now, where two minutes lie before the next', [0, 1, 2, 3, 400, 401, 402, 403], 0],
    ['after the last one of many', [110, 111, 112, 113, 150, 151, 152, 153], 21_600],
    [
      'in the longest time of those that are near',
      [
        110, 200, 280, 360, 470, 580, 680, 780, 880, 980, 1_080, 1_180, 1_280, 1_380, 1_480, 1_580,
        1_680,
      ],
      104_400,
    ],
    ['now, when it is never the leader', [], 0],
  ])('%s', async (_, slots, expected) => {
    plan({ head: start + 100, slots });
    expect(await getQuietDelay()).toBe(expected);
    expect(world.asked.at(-1)).toEqual({
      method: 'getLeaderSchedule',
      params: [start, { commitment: 'confirmed', identity }],
    });
  });
  test('includes the next epoch if it is near', async () => {
    plan({ head: start + 900, slots: [10, 950], slotsInEpoch: 1_000 });
    expect(await getQuietDelay()).toBe(44_400);
    expect(world.asked.at(-1)).toEqual({
      method: 'getLeaderSchedule',
      params: [start + 1_000, { commitment: 'confirmed', identity }],
    });
  });
  test('is unknown for an unscheduled epoch, another cluster, or a broken endpoint', async () => {
    plan({ head: start + 100, slots: [] });
    Object.assign(replies, { getLeaderSchedule: null });
    expect(await getQuietDelay()).toBe(null);
    plan({ head: start + 100, slots: [] });
    Object.assign(replies, { getGenesisHash: 'B97CCUW3AEZFGy6uUg6zUdnNYvnVq5VG8PUtb2HayTDD' });
    expect(await getQuietDelay()).toBe(null);
    for (const [, bad] of badResponses) {
      world.bad = bad;
      expect(await getQuietDelay()).toBe(null);
    }
  });
});

describe('after the migration to Alpenglow', () => {
  const reading = async () =>
    (await solanaProbe.observe(validator, createEndpoint(world.url, signal), null)).result;
  test('the marker among the credits changes nothing', async () => {
    const previous = await reading();
    account().epochCredits.push([2 ** 64, 2 ** 64, 2 ** 64]);
    expect(await reading()).toEqual({ ...previous, observation: 'signing' });
  });
  test('an identity without funds does not excuse missed votes', async () => {
    replies.getSlot += 100;
    replies.getBalance.value = 0;
    expect((await reading()).sentence).toMatch(/^LowBalance/);
    Object.assign(replies, { getAgGenesisCert: { block: {} } });
    expect((await reading()).observation).toBe('failing');
  });
  test('a vote account that is not admitted in this epoch does not count as failing', async () => {
    replies.getSlot += 100;
    Object.assign(account(), { epochVoteAccount: false });
    expect(await reading()).toMatchObject({
      observation: 'unobservable',
      noDuty: 'inactive',
      sentence: expect.stringMatching(/^NotAdmitted/) as unknown,
    });
  });
  test('a leader slot in 400 slots of 200 ms is too near for a planned move', async () => {
    Object.assign(replies, {
      getEpochInfo: {
        epoch: 0,
        blockHeight: 900,
        absoluteSlot: 1_000,
        slotIndex: 1_000,
        slotsInEpoch: 432_000,
      },
      getLeaderSchedule: { [identity]: [1_400] },
      getRecentPerformanceSamples: [{ numSlots: 300, samplePeriodSecs: 60 }],
    });
    expect(
      await solanaProbe.getQuietDelay?.(
        validator,
        createEndpoint(world.url, signal),
        durationMs(600_000),
      ),
    ).toBe(401 * 200);
  });
});
