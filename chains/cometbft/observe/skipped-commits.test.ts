import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { CosmosChainOptions } from '../../../test/support/chains/cosmos/chain.ts';
import { CosmosVantage, CosmosWatcher } from '../../../test/support/chains/cosmos/watcher.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { RoundCache, type PreviousProbe } from '../../queries/index.ts';

/** With several vantages, a probe of a fast chain reads no more commits than its verdict needs. */

const own = 5;
const { signal } = new AbortController();
const small: CosmosChainOptions = {
  kind: 'plain',
  blockMs: 1_000,
  seats: 10,
  candidates: 12,
  window: 10,
  missRate: () => 0,
};

/** Ten probes, five seconds apart. */
const probe = async (vantage: CosmosVantage, vantages: number) => {
  const whole = makeConfig({ chain: vantage.chain.getConfig(own) });
  const config = { ...whole, vantages: whole.vantages.slice(0, vantages) };
  const results = [];
  let previous: PreviousProbe | null = null;
  for (vantage.atMs = 0; vantage.atMs < 50_000; vantage.atMs += 5_000) {
    const reading = await vantage.chains.probe(config, 'east', previous, signal, new RoundCache());
    previous = { memory: reading.memory, agoMs: 5_000 };
    results.push(reading.result);
  }
  return results;
};

const countCommits = ({ requests }: CosmosVantage): number =>
  requests.filter((path) => path.startsWith('/commit')).length;

test('a validator that signs costs one commit for each probe', async () => {
  const vantage = new CosmosVantage(small);
  await probe(vantage, 2);
  // The first probe has no previous head, and reads two.
  expect(countCommits(vantage)).toBe(11);
});

test('the observations equal those from every commit, whichever blocks it misses', async () => {
  const misses = fc.array(fc.boolean(), { minLength: 50, maxLength: 50 });
  await fc.assert(
    fc.asyncProperty(misses, async (missed) => {
      const missRate = (seat: number, atMs: number) =>
        Number(seat === own && missed[atMs / 1_000] === true);
      const observe = async (vantages: number) =>
        (await probe(new CosmosVantage({ ...small, missRate }), vantages)).map(
          ({ observation, lastSigned, head }) => [observation, lastSigned, head],
        );
      expect(await observe(2)).toEqual(await observe(1));
    }),
    { seed: 1, numRuns: 40 },
  );
});

test.each([
  ['shows', undefined],
  ['refuses', { status: 403, text: '' }],
])('evidence is found by the next probe, if the vantage %s headers', async (_, reply) => {
  for (const atMs of [9_500, 10_500, 11_500, 12_500, 13_500]) {
    const events = [{ type: 'double-sign', validator: own, atMs }] as const;
    const vantage = new CosmosVantage({ ...small, events });
    vantage.intercept = (path) => (path.startsWith('/blockchain') ? reply : undefined);
    const results = await probe(vantage, 2);
    expect(results.findIndex(({ slashed }) => slashed !== undefined)).toBe(3);
  }
});

test('duty health still counts every vote', async () => {
  const missRate = (seat: number, atMs: number) => Number(seat === own && atMs % 7_000 === 0);
  const count = async (names: readonly string[]) => {
    const vantages = names.map((name) => ({ name, url: `http://${name}.invalid` }));
    const watcher = new CosmosWatcher({ ...small, missRate }, [own], { vantages });
    await watcher.runUntil(120_000);
    return watcher.record.duties.vote;
  };
  const votes = await count(['east', 'west']);
  expect(votes?.missed).toBeGreaterThan(15);
  expect(votes).toEqual(await count(['east']));
});
