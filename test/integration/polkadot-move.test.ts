import { expect, test } from 'vitest';
import { createChains } from '../../chains/queries/index.ts';
import { assess } from '../../functions/failover/assess.ts';
import { verify } from '../../functions/failover/verify.ts';
import { probeUntilVerdict } from '../../functions/watch/probe-vantages.ts';
import { birch, makeLease, proof, robin, run, t, v } from '../support/core.ts';
import { FakeWorld, never } from '../support/deps.ts';
import { call, failingWorld } from '../support/failover.ts';
import { genesisHash } from '../system/chains/fakes/polkadot/relay-rpc.ts';
import { getStash, ScriptedRelay } from '../system/chains/fakes/polkadot/scripted-relay.ts';

/** Assess's fresh probe and Verify, with the real probe, on a chain of 600 validators. */

const stash = getStash(7);
const head = 24_100;

/** @param hasBitfield whether the block at this height has the validator's bitfield. */
const setUp = (hasBitfield: (height: number) => boolean) => {
  const world = new FakeWorld();
  world.config = {
    ...world.config,
    chain: { kind: 'polkadot', mode: 'insert-key', genesisHash, stash },
  };
  const relay = new ScriptedRelay();
  relay.hasBitfield = (height, signer) => signer !== stash || hasBitfield(height);
  const startedMs = world.clock.monotonicMs();
  const chains = createChains(() => (...args) => {
    relay.finalized = head + Math.floor((world.clock.monotonicMs() - startedMs) / 6_000);
    return relay.open().request(...args);
  });
  return { world, relay, deps: { ...world.deps(), chains } };
};

test.each<[string, string, (height: number) => boolean]>([
  ['a healthy validator', 'healthy', () => true],
  ['one that misses two bitfields', 'healthy', (height) => height < head || height > head + 1],
  ['one that has been dead for a minute', 'failing', (height) => height < head - 10],
  ['one that stopped just now', 'unobservable', (height) => height <= head],
])('a fresh probe finds %s %s', async (_, state, hasBitfield) => {
  const { world, deps } = setUp(hasBitfield);
  const options = { config: world.config, requireNewBlock: true };
  expect(await world.clock.run(probeUntilVerdict(deps, options, never))).toMatchObject({ state });
});

test('Verify confirms the first bitfield that was signed above the starting watermark', async () => {
  // The old holder's last bitfield is for the watermark itself.
  const { world, relay, deps } = setUp((height) => height <= head + 2 || height >= head + 4);
  const watermark = { kind: 'slot', slot: head + 1 } as const;
  const claim = run('one');
  world.lease = makeLease({
    term: t(2),
    phase: 'RELEASED',
    holder: birch,
    claim,
    watermark,
    evidence: proof(),
  });
  const input = {
    validator: v,
    term: t(2),
    claim,
    holder: birch,
    pass: 1,
    waitedMs: 0,
    baseline: head,
  };
  let state = 'pending';
  while (state === 'pending' && relay.finalized < head + 6) {
    ({ state } = await world.clock.run(verify(input, deps, never, () => 30_000)));
  }
  expect([state, relay.finalized]).toEqual(['signing', head + 4]);
});

test.each([
  ['verdict', 'watch', true],
  ['operator', robin, false],
] as const)(
  'under mode auto with distinct keys, a failover by %s (%s) needs approval: %s',
  async (kind, by, required) => {
    const world = failingWorld();
    world.settings = { dryRun: false, approvalRequired: false };
    const policy = { ...world.config.policy, mode: 'auto' } as const;
    world.config = { ...world.config, policy, chain: { kind: 'polkadot', genesisHash, stash } };
    const cause = { kind, by, reason: 'It is dead.' };
    const input = { validator: v, execution: run('one'), kind: 'failover', cause } as const;
    expect(await call(world, assess, input)).toMatchObject({ plan: { approval: { required } } });
  },
);
