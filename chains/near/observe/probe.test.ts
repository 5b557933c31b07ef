import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { badResponses, rpcError, FakeRpc } from '../../../test/support/chains/fake-rpc.ts';
import { chains } from '../../queries/index.ts';
import type { PreviousProbe, ProbeReading } from '../../interface/probe.ts';
import { createEndpoint } from '../../shared/rpc/round-cache.ts';
import { createRpc } from '../../shared/rpc/rpc.ts';
import { probeSigning } from '../../queries/still-signing.ts';
import { after, unsearched } from '../../../test/support/chains/probe.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { config } from '../config.ts';
import { nearProbe } from './probe.ts';
import { fetchMaintenanceWindows } from '../protocol/windows.ts';

/** NEAR's probe against the documented responses, and against broken endpoints. */

interface Validator {
  account_id: string;
  is_slashed: boolean;
  num_produced_blocks: number;
  num_expected_blocks: number;
  num_produced_chunks: number;
  num_expected_endorsements: number;
  num_produced_endorsements: number;
}
interface Replies {
  status: { chain_id: string; sync_info: { latest_block_height: number; syncing: boolean } };
  validators: { current_validators: Validator[]; epoch_start_height: number };
  maintenance_windows: unknown;
  maintenance_windows_of_openapi: unknown;
}
const account = 'amber.poolv1.near';
const probeConfig = {
  ...makeConfig(),
  chain: config.parse({ kind: 'near', chainId: 'testnet', accountId: account }),
};
const signal = new AbortController().signal;
const world = new FakeRpc();
const top = 187_456_272;
let replies: Replies;

beforeAll(() => world.open());
afterAll(() => world.close());
beforeEach(() => {
  replies = JSON.parse(
    readFileSync(join(import.meta.dirname, '..', 'fixtures', 'replies.json'), 'utf8'),
  ) as Replies;
  Object.assign(world, { answers: replies, bad: null });
});
const ownValidator = (): Validator => {
  const found = replies.validators.current_validators.find((entry) => entry.account_id === account);
  if (!found) throw new Error('not there');
  return found;
};
const step = (blocks: number): void => {
  replies.status.sync_info.latest_block_height += blocks;
};
const probe = (previous: PreviousProbe | null = null): Promise<ProbeReading> =>
  nearProbe.observe(probeConfig, createEndpoint(world.url, signal), previous);
const findAbove = (height: number) =>
  nearProbe.findSignature(probeConfig, createEndpoint(world.url, signal), height);

describe('a probe', () => {
  test('reports signing if the epoch’s work was done', async () => {
    const { result, memory } = await probe();
    expect(result).toEqual({
      observation: 'signing',
      head: top,
      lastSigned: top,
      mayBeOld: true,
      sentence: wording('9429', '9441', top),
    });
    expect(memory.counts).toMatchObject({
      epochStart: 187_443_633,
      expected: 9_441,
      produced: 9_429,
    });
  });
  test('reports failing if work expected since the previous probe was not done, but half is enough for signing', async () => {
    const first = await probe();
    step(5);
    ownValidator().num_expected_endorsements += 5;
    const second = await probe(after(first));
    expect(second.result).toMatchObject({
      observation: 'failing',
      lastSigned: top,
      sentence: wording(top + 5),
    });
    step(4);
    ownValidator().num_expected_endorsements += 4;
    ownValidator().num_produced_endorsements += 2;
    expect((await probe(after(second))).result).toMatchObject({
      observation: 'signing',
      lastSigned: top + 9,
    });
    ownValidator().num_produced_endorsements -= 1;
    expect((await probe(after(second))).result).toMatchObject({
      observation: 'failing',
      lastSigned: top,
    });
  });
  test('reports that no duty was due, which is neither a signature nor a second failure', async () => {
    const first = await probe();
    step(1);
    const second = await probe(after(first));
    expect(second.result).toMatchObject({
      observation: 'unobservable',
      noDuty: 'not-due',
      lastSigned: top,
      sentence: wording(top + 1),
    });
    step(1);
    ownValidator().num_expected_blocks += 1;
    const third = await probe(after(second));
    expect(third.result.observation).toBe('failing');
    step(1);
    expect((await probe(after(third))).result.noDuty).toBe('not-due');
  });
  const endorse = (entry: Validator, done: number, due: number): void => {
    entry.num_produced_endorsements += done;
    entry.num_expected_endorsements += due;
  };
  test('reports the endorsements since the previous probe as a duty', async () => {
    const first = await probe();
    step(11);
    endorse(ownValidator(), 10, 11);
    expect((await probe(after(first))).result.duties).toEqual([
      { kind: 'endorsement', at: top + 8, done: 10, missed: 1 },
    ]);
  });
  test('does not take an outage earlier in the epoch for a present one', async () => {
    ownValidator().num_produced_endorsements = 100;
    const first = await probe();
    expect(first.result).toMatchObject({ observation: 'unobservable', noDuty: 'not-due' });
    step(8);
    endorse(ownValidator(), 0, 8);
    expect((await probe(after(first))).result.observation).toBe('failing');
  });
  test('does not take the epoch’s earlier work for a signature after a failed request', async () => {
    const first = await probe();
    world.bad = (response) => response.writeHead(429).end();
    const second = await probe(after(first));
    world.bad = null;
    step(16);
    endorse(ownValidator(), 0, 16);
    expect((await probe(after(second))).result.observation).toBe('failing');
  });
  test.each([
    [2, 60, 'signing'],
    [0, 60, 'failing'],
    [2, 95, 'failing'],
  ])(
    'with %i of 8 endorsements, while the others send %i of 100: %s',
    async (own, others, observation) => {
      const other = { ...ownValidator(), account_id: 'other.near' };
      replies.validators.current_validators.push(other);
      const first = await probe();
      step(8);
      endorse(ownValidator(), own, 8);
      endorse(other, others, 100);
      expect((await probe(after(first))).result.observation).toBe(observation);
    },
  );
  test('reports an account without a seat as inactive', async () => {
    replies.validators.current_validators.pop();
    expect((await probe()).result).toMatchObject({
      noDuty: 'inactive',
      head: top,
      sentence: wording(account),
    });
  });
  test('handles counters that reset with the epoch', async () => {
    const first = await probe();
    step(10);
    replies.validators.epoch_start_height = top + 2;
    Object.assign(ownValidator(), {
      num_produced_blocks: 0,
      num_expected_blocks: 0,
      num_produced_chunks: 0,
      num_expected_chunks: 2,
      num_produced_endorsements: 0,
      num_expected_endorsements: 1,
    });
    expect((await probe(after(first))).result).toMatchObject({
      observation: 'failing',
      sentence: wording(top + 10),
    });
  });
  test('reports a halt only after the timeout', async () => {
    const first = await probe();
    const second = await probe(after(first, 59_999));
    expect(second.result.observation).toBe('signing');
    expect((await probe(after(second, 1))).result.observation).toBe('halted');
  });
  test.each([
    ['99', 'network'],
    ['2', undefined],
  ])('attributes a halt by stake, with %s times as much elsewhere: %s', async (times, waitsFor) => {
    const first = await probe();
    const own = { ...ownValidator(), stake: `1${'0'.repeat(30)}` };
    const other = { ...own, account_id: 'other.near', stake: `${times}${'0'.repeat(30)}` };
    replies.validators.current_validators = [own, other];
    expect((await probe(after(first, 60_000))).result.waitsFor).toBe(waitsFor);
  });
  test('reports the slashed flag', async () => {
    expect((await probe()).result).not.toHaveProperty('slashed');
    ownValidator().is_slashed = true;
    expect((await probe()).result).toMatchObject({
      slashed: wording(),
      offences: ['epoch 3400'],
    });
  });
  test.each<[unknown, string, string | undefined]>([
    [{ NotEnoughChunks: { produced: 10, expected: 100 } }, 'NotEnoughChunks', undefined],
    ['Unstaked', 'Unstaked', undefined],
    ['Slashed', 'Slashed', wording('Slashed')],
    ['_UnusedSlashed', '_UnusedSlashed', wording('_UnusedSlashed')],
  ])('reports a kick-out for %j with its reason', async (reason, name, slashed) => {
    replies.validators.current_validators.pop();
    Object.assign(replies.validators, { prev_epoch_kickout: [{ account_id: account, reason }] });
    const { result } = await probe();
    expect(result).toMatchObject({
      noDuty: 'inactive',
      sentence: wording('amber.poolv1.near', name),
    });
    expect(result.slashed).toEqual(slashed);
    expect(result.offences).toEqual(slashed && ['epoch 3399']);
  });
  test.each<[string, () => void, string[]]>([
    ['on another chain', () => (replies.status.chain_id = 'mainnet'), []],
    ['that syncs', () => (replies.status.sync_info.syncing = true), []],
    [
      'with the account twice',
      () => replies.validators.current_validators.push(ownValidator()),
      [],
    ],
    [
      'with more done than expected',
      () => (ownValidator().num_produced_blocks = 1_000),
      ['10354', '9441'],
    ],
    [
      'without a counter',
      () =>
        Object.assign(ownValidator(), {
          num_expected_blocks: undefined,
          num_produced_blocks: undefined,
        }),
      [],
    ],
    ['with an empty set', () => (replies.validators.current_validators = []), []],
    ['with an invalid count', () => (ownValidator().num_produced_blocks = -1), []],
    [
      'with a height as text',
      () => Object.assign(replies.status.sync_info, { latest_block_height: '5' }),
      [],
    ],
    [
      'that refuses',
      () => Object.assign(replies, { validators: rpcError(-32_000, 'Server error') }),
      ['-32000'],
    ],
  ])('a vantage %s is unobservable', async (_, change, data) => {
    change();
    const { result } = await probe();
    expect(result.observation).toBe('unobservable');
    expect(result.sentence).toEqual(wording(...data));
  });
  test('ignores counters that fall within an epoch', async () => {
    const first = await probe();
    step(1);
    ownValidator().num_produced_endorsements -= 5;
    expect((await probe(after(first))).result.observation).toBe('unobservable');
  });
  test.each(badResponses)('a vantage that is %s is unobservable', async (_, way) => {
    world.bad = way;
    expect((await probe()).result.observation).toBe('unobservable');
    expect(await findAbove(1)).toEqual(unsearched);
    expect(await nearProbe.getHead(probeConfig, createEndpoint(world.url, signal))).toBe(null);
  });
});

test('before a key is enrolled, only a missed duty outweighs its last signature', async () => {
  const vantage = { name: 'east', url: world.url };
  const options = { config: { ...probeConfig, vantages: [vantage] }, vantage };
  const before = after(await probe());
  const observe = async (): Promise<string> =>
    (await probeSigning(chains, { ...options, before }, signal)).result.observation;
  step(5);
  expect(await observe()).toBe('signing');
  ownValidator().num_expected_endorsements += 5;
  expect(await observe()).toBe('failing');
});

test('windows are read under the old name after HTTP 400', async () => {
  const ask = createRpc(async (_, { body }) =>
    JSON.stringify(body).includes('EXPERIMENTAL')
      ? { status: 200, text: '{"jsonrpc":"2.0","id":"baton","result":[[1,2]]}' }
      : { status: 400, text: '' },
  );
  expect(await fetchMaintenanceWindows({ url: world.url, account, ask }, signal)).toHaveLength(1);
});

describe('windows', () => {
  const windows = [
    { start: 1_028, end: 1_031 },
    { start: 1_034, end: 1_038 },
  ];
  test('are read in both documented forms, under both names', async () => {
    expect(await fetchMaintenanceWindows({ url: world.url, account }, signal)).toEqual(windows);
    replies.maintenance_windows = replies.maintenance_windows_of_openapi;
    expect(await fetchMaintenanceWindows({ url: world.url, account }, signal)).toEqual(windows);
    world.answers = {
      maintenance_windows: rpcError(-32_601, 'Method not found'),
      EXPERIMENTAL_maintenance_windows: [[1, 2]],
    };
    expect(await fetchMaintenanceWindows({ url: world.url, account }, signal)).toEqual([
      { start: 1, end: 2 },
    ]);
    world.answers = { maintenance_windows: rpcError(-32_000, 'Server error') };
    await expect(fetchMaintenanceWindows({ url: world.url, account }, signal)).rejects.toThrow(
      '-32000',
    );
  });
});

describe('the delay until a quiet window', () => {
  const getQuietDelay = (within = 600_000): Promise<number | null> | undefined =>
    nearProbe.getQuietDelay?.(probeConfig, createEndpoint(world.url, signal), durationMs(within));
  const setWindows = (...windows: [number, number][]): void => {
    replies.maintenance_windows = windows.map(([from, to]) => [top + from, top + to]);
  };
  test.each<[string, [number, number][], number | null]>([
    ['now, where a window is open that is long enough', [[-5, 300]], 0],
    [
      'at the next that is long enough, by the fastest blocks',
      [
        [-5, 40],
        [50, 350],
      ],
      30_000,
    ],
    [
      'at the longest of them',
      [
        [10, 20],
        [100, 200],
        [300, 340],
      ],
      60_000,
    ],
    ['is unknown without a nearby window', [[1_001, 5_000]], null],
  ])('%s', async (_, windows, expected) => {
    setWindows(...windows);
    expect(await getQuietDelay()).toBe(expected);
  });
  test('is unknown from an endpoint that is broken or on another chain', async () => {
    setWindows([-5, 300]);
    replies.status.chain_id = 'mainnet';
    expect(await getQuietDelay()).toBe(null);
    for (const [, bad] of badResponses) {
      world.bad = bad;
      expect(await getQuietDelay()).toBe(null);
    }
  });
});
