import { describe, expect, test } from 'vitest';
import type { CosmosChainOptions } from '../../../test/support/chains/cosmos/chain.ts';
import { firstHeight } from '../../../test/support/chains/cosmos/ledger.ts';
import { CosmosVantage, CosmosWatcher } from '../../../test/support/chains/cosmos/watcher.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { never } from '../../../test/support/deps.ts';
import { RoundCache, type PreviousProbe } from '../../queries/index.ts';

const own = 2;
const small = { seats: 12, candidates: 15, window: 200, minSigned: 0 };

const watch = (options: CosmosChainOptions): CosmosWatcher =>
  new CosmosWatcher({ ...small, missRate: (index) => (index < 3 ? 0.3 : 0), ...options }, [own]);

/** What the chain has recorded, from the first block that the watch read to the last final one. */
const countOnChain = ({ chain: { ledger, proposers }, atMs }: CosmosWatcher) => {
  const vote = { done: 0, missed: 0 };
  const proposal = { done: 0, missed: 0 };
  for (let height = firstHeight - 2; height < ledger.getHeight(atMs - 5_000); height += 1) {
    if (!ledger.getVoters(height).includes(own)) continue;
    const { proposer, skipped } = proposers.getBlock(height);
    vote[ledger.isAbsent(own, height) ? 'missed' : 'done'] += 1;
    proposal.done += Number(proposer === own);
    proposal.missed += Number(skipped.includes(own));
  }
  return { vote, proposal };
};

describe.each([400, 600, 1_000, 5_200, 6_000, 12_000])('with blocks of %i ms', (blockMs) => {
  test('every vote and proposal is counted, also those during an outage of the vantage', async () => {
    const watcher = watch({ blockMs });
    await watcher.runUntil(40 * blockMs);
    watcher.intercept = () => ({ status: 502, text: '' });
    await watcher.runUntil(90 * blockMs);
    watcher.intercept = () => undefined;
    await watcher.runUntil(150 * blockMs);
    const expected = countOnChain(watcher);
    expect(expected.proposal.missed).toBeGreaterThan(0);
    expect(watcher.record.duties).toMatchObject(expected);
  });
});

test('the blocks that passed outside the set are not counted as missed', async () => {
  const watcher = watch({
    blockMs: 1_000,
    missRate: (index) => Number(index === 9),
    events: [
      { type: 'jail', validator: own, atMs: 22_000 },
      { type: 'unjail', validator: own, atMs: 90_000 },
    ],
  });
  await watcher.runUntil(120_000);
  expect(watcher.record.duties.vote).toMatchObject(countOnChain(watcher).vote);
});

test("a cache that keeps the head's incomplete commit causes no miss", async () => {
  const watcher = watch({ missRate: () => 0 });
  const cache = new Map<string, { status: number; text: string }>();
  watcher.intercept = (path) => {
    if (path.startsWith('/commit') && !cache.has(path)) {
      cache.set(path, watcher.chain.respond({ path }, watcher.atMs));
    }
    return cache.get(path);
  };
  await watcher.runUntil(300_000);
  const incomplete = [...cache.values()].filter(({ text }) => text.includes('"canonical":false'));
  expect(incomplete).toHaveLength(1);
  expect(watcher.record.duties.vote).toMatchObject({ at: firstHeight + 49, missed: 0 });
  expect(watcher.alerts).toEqual([]);
});

test('an inferred head catches up with a vantage that jumps ahead', async () => {
  const watcher = watch({ missRate: () => 0 });
  watcher.intercept = (path) => watcher.chain.respond({ path }, watcher.atMs - 120_000);
  await watcher.runUntil(60_000);
  watcher.intercept = () => undefined;
  await watcher.runUntil(120_000);
  expect(watcher.record.probe?.head).toBe(firstHeight + 20);
});

test.each([400, 6_000])(
  'with blocks of %i ms, a probe that can start a failover reads the head, and few commits',
  async (blockMs) => {
    const vantage = new CosmosVantage({ ...small, blockMs });
    const config = makeConfig({ chain: vantage.chain.getConfig(own) });
    let previous: PreviousProbe | null = null;
    for (; vantage.atMs < 30_000; vantage.atMs += 5_000) {
      const { memory } = await vantage.chains.probe(
        config,
        'east',
        previous,
        never,
        new RoundCache(),
      );
      previous = { memory, agoMs: 5_000 };
      const [first, ...rest] = vantage.requests.splice(0);
      expect(first).toBe('/status');
      expect(rest.filter((path) => path.startsWith('/commit')).length).toBeLessThanOrEqual(5);
    }
  },
);
