import { describe, expect, test } from 'vitest';
import { createChains } from '../../chains/queries/index.ts';
import { birch, makeConfig, makeLease, proof, run, t, v } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { createNearChain, getEpochStartMs, toAccount } from '../../test/system/watch/near-chain.ts';
import { during, minutes } from '../../test/system/watch/rpc-network.ts';
import { verify as contract } from './contract.ts';
import { verify } from './verify.ts';

/** Verify on the model of NEAR's mainnet, with five vantages. */

const epochEndMs = getEpochStartMs(1);
const moments = [minutes(10), epochEndMs - 3_000, epochEndMs - 1_200, epochEndMs];
const outages = [minutes(10), epochEndMs - 3_000].map((atMs) => ({
  ...during(atMs, minutes(5)),
  share: 1,
}));
const shares = { large: 0.05, small: 0.001, endorser: 0 };
const network = createNearChain({
  pools: Object.entries(shares).flatMap(([name, share]) => [
    { name, share },
    { name: `dead-${name}`, share, outages },
  ]),
});
const vantages = [...'abcde'].map((name) => ({ name, url: `https://${name}.example.com` }));

const verifyMove = async (pool: string, releasedMs: number) => {
  const world = new FakeWorld();
  const chain = { kind: 'near', chainId: 'mainnet', accountId: toAccount(pool) };
  world.config = makeConfig({ chain, vantages });
  const startedMs = world.clock.monotonicMs();
  let requests = 0;
  const chains = createChains(() => async (_, { body }) => {
    requests += 1;
    return network.respond({ path: '/', body }, releasedMs + world.clock.monotonicMs() - startedMs);
  });
  const slot = Number(await chains.getHead(world.config, never)) + 3;
  const term = { validator: v, term: t(2), claim: run('one'), holder: birch };
  world.lease = makeLease({
    ...term,
    phase: 'RELEASED',
    watermark: { kind: 'slot', slot },
    evidence: proof(),
  });
  const deps = { ...world.deps(), chains };
  requests = 0;
  let input = contract.input.parse({ ...term, pass: 1, waitedMs: 0, baseline: null });
  for (;;) {
    const { state, pass, waitedMs, baseline } = await world.clock.run(
      verify(input, deps, never, () => 30_000),
    );
    if (state !== 'pending') return { state, waitedMs, requests };
    input = contract.input.parse({ ...term, pass, waitedMs, baseline });
  }
};

describe.each(Object.keys(shares))('a pool that is %s', (name) => {
  test.each(moments)('is seen signing within seconds of a release at %i ms', async (atMs) => {
    const { state, waitedMs } = await verifyMove(name, atMs);
    expect(state).toBe('signing');
    expect(waitedMs).toBeLessThan(10_000);
  });

  test.each(moments.slice(0, 2))(
    'gets no credit for work before a release at %i ms',
    async (atMs) => {
      const { state, waitedMs, requests } = await verifyMove(`dead-${name}`, atMs);
      expect([state, Math.floor(waitedMs / 10_000)]).toEqual(['exhausted', 12]);
      expect(requests).toBeLessThanOrEqual(200);
    },
  );
});

test('a holder that begins just before the deadline is seen', async () => {
  const { state } = await verifyMove('dead-endorser', minutes(15) - 117_000);
  expect(state).toBe('signing');
});
