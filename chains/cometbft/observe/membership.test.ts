import { expect, test } from 'vitest';
import { makeConfig } from '../../../test/support/core.ts';
import { CosmosVantage } from '../../../test/support/chains/cosmos/watcher.ts';
import { RoundCache, type PreviousProbe } from '../../queries/index.ts';

const own = 5;
const { signal } = new AbortController();

/** One probe for each block. The validator's last duty is in the fifth, and another one is dead. */
const observe = async (
  isDead: boolean,
  createRound: () => RoundCache | undefined,
  blocks = 8,
): Promise<string> => {
  const vantage = new CosmosVantage({
    ...{ kind: 'plain', seats: 10, candidates: 13, window: 10 },
    missRate: (validator) => Number(validator === 9 || (isDead && validator === own)),
    events: [{ type: 'stake', validator: own, atMs: 18_000, tokens: 1 }],
  });
  const config = makeConfig({ chain: vantage.chain.getConfig(own) });
  const seen: string[] = [];
  let previous: PreviousProbe | null = null;
  for (vantage.atMs = 12_000; seen.length < blocks; vantage.atMs += 6_000) {
    const { result, memory } = await vantage.chains.probe(
      config,
      'east',
      previous,
      signal,
      createRound(),
    );
    previous = { memory, agoMs: 6_000 };
    seen.push((result.noDuty ?? result.observation).charAt(0));
  }
  return seen.join('');
};

test('a probe outside the rounds never reports a miss after the validator has left the set', async () => {
  expect(await observe(false, () => undefined)).toBe('sssssiii');
  expect(await observe(true, () => undefined)).toBe('fffffiii');
});

test('in the rounds, leaving the set looks like one miss, too few for a verdict', async () => {
  expect(await observe(false, () => new RoundCache())).toBe('sssssfii');
});

test('in the rounds, the removal of a dead validator is seen within 20 blocks', async () => {
  expect(await observe(true, () => new RoundCache(), 21)).toBe(`${'f'.repeat(19)}ii`);
});
