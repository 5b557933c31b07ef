import { describe, expect, test } from 'vitest';
import type { Distress } from '../../../core/guard/distress.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import {
  consensusState,
  voterAddresses,
  type RoundFixture,
} from '../../../test/support/chains/cometbft-round.ts';
import { makeStatus } from '../../../test/support/chains/cometbft-rpc.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { at } from '../../../test/support/core.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { VoteReplay } from './vote-replay.ts';

const own = 'CC33CC33CC33CC33CC33CC33CC33CC33CC33CC33';
const never = new AbortController().signal;
const prevote: RoundFixture = { height: 16, step: 4, prevotes: voterAddresses };

/**
 * Checks twice a second for the given time. Returns when the node was restarted, and the last
 * fault.
 */
const runChecks = async (options: {
  round: (atMs: number) => RoundFixture | null;
  last?: Watermark | null;
  head?: (atMs: number) => number;
  forMs?: number;
  power?: string;
  bare?: boolean;
}) => {
  const clock = new VirtualClock();
  const starts: number[] = [];
  const reminder = new VoteReplay({
    clock,
    rpc: 'http://127.0.0.1:26657',
    address: own,
    fetchJson: async (_, path) => {
      if (path === '/status') {
        const result = makeStatus({ head: 15, power: options.power ?? '10' });
        return options.bare ? result : { result };
      }
      const shown = options.round(clock.monotonicMs());
      if (shown === null) throw new Error('no answer');
      return consensusState(shown);
    },
    restart: async () => starts.push(clock.monotonicMs()),
  });
  let lastFault: Distress | null = null;
  const run = async (): Promise<void> => {
    while (clock.monotonicMs() < (options.forMs ?? 30_000)) {
      reminder.recordHeight(options.head?.(clock.monotonicMs()) ?? 15);
      lastFault = await reminder.check(options.last ?? at(15, 0, 3), never);
      await clock.sleep(durationMs(500));
    }
  };
  await clock.run(run());
  return { starts, said: lastFault };
};

describe('a node whose vote is missing from a stalled round', () => {
  test('is restarted once', async () => {
    expect(await runChecks({ round: () => prevote })).toEqual({ starts: [6_000], said: null });
  });
  test('is restarted again if that did not help within two minutes', async () => {
    expect((await runChecks({ round: () => prevote, forMs: 200_000 })).starts).toEqual([
      6_000, 126_500,
    ]);
  });
  test('is left alone while the chain advances, if it has voted, or if its round is unreadable', async () => {
    expect(
      (await runChecks({ round: () => prevote, head: (atMs) => 15 + Math.floor(atMs / 4_000) }))
        .starts,
    ).toEqual([]);
    expect(
      (
        await runChecks({
          round: () => ({ ...prevote, prevotes: [...voterAddresses.slice(0, 1), own] }),
        })
      ).starts,
    ).toEqual([]);
    expect((await runChecks({ round: () => null })).starts).toEqual([]);
    expect((await runChecks({ round: () => ({ ...prevote, height: 15 }) })).starts).toEqual([]);
    // It is jailed or unbonded.
    expect((await runChecks({ round: () => prevote, power: '0' })).starts).toEqual([]);
  });
  test('is left alone if it is jailed and responds without the envelope', async () => {
    expect((await runChecks({ round: () => prevote, power: '0', bare: true })).starts).toEqual([]);
  });
  test('is left alone if the vote is only late', async () => {
    const late = (atMs: number): RoundFixture =>
      atMs % 1_000 === 0 ? prevote : { ...prevote, prevotes: [own] };
    expect((await runChecks({ round: late })).starts).toEqual([]);
  });
});

describe('a watermark that forbids the vote that the chain needs', () => {
  const message = (last: string): Distress => ({
    code: 'FloorHolds',
    message: wording('height 16, round 0, step 2', last, 'baton status'),
  });
  test('is reported, and the node is left alone', async () => {
    expect(await runChecks({ round: () => prevote, last: at(18, 2_147_483_647, 3) })).toEqual({
      starts: [],
      said: message('height 18, round 2147483647, step 3'),
    });
  });
  test('is reported for the last duty itself only after a replay failed, because that duty can be repeated', async () => {
    expect(await runChecks({ round: () => prevote, last: at(16, 0, 2) })).toEqual({
      starts: [6_000],
      said: message('height 16, round 0, step 2'),
    });
  });
});
