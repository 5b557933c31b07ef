import { createNearChain, getEpochStartMs, type Outage } from '../near-chain.ts';
import { during, hours } from '../rpc-network.ts';
import type { NetworkProfile, ProfileCase } from './profile.ts';

const source = 'https://github.com/near/nearcore/blob/master';

const buildCases = (share: number, foundMs: number): NetworkProfile['cases'] => {
  const create =
    (outages: Outage[]): ProfileCase['create'] =>
    () => ({
      ...createNearChain({ pools: [{ name: 'amber', share, outages }] }),
      validator: 'amber',
    });
  const dead = create([{ ...during(5_000, hours(3)), share: 1 }]);
  return {
    healthy: {
      create: create([]),
      untilMs: 20_000,
      expected: { level: 'ok', verdict: 'healthy', status: 'active', conditions: [] },
    },
    failing: {
      create: dead,
      untilMs: foundMs,
      expected: {
        level: 'critical',
        verdict: 'failing',
        status: 'active',
        conditions: ['NotSigning'],
      },
    },
    penalized: {
      create: dead,
      ...during(getEpochStartMs(1) + 60_000, 10_000),
      expected: {
        level: 'critical',
        verdict: 'healthy',
        status: 'active',
        conditions: ['LeavingSet'],
      },
    },
  };
};

export const nearProfiles: readonly NetworkProfile[] = [
  {
    name: 'NEAR, a block producer',
    kind: 'near',
    behaviour: 'Most blocks carry its approval. A kick-out takes effect an epoch later.',
    effect: 'Approvals show that it runs, so Baton rarely downloads the validator set.',
    sources: [`${source}/chain/epoch-manager/src/lib.rs`],
    cases: buildCases(0.01, 25_000),
  },
  {
    name: 'NEAR, a pool that only endorses',
    kind: 'near',
    behaviour: "No block names it. Only the epoch's counters show its work.",
    effect:
      'Baton downloads the validator set twice a minute, and in every probe once it misses work or has nodes.',
    sources: [`${source}/core/primitives/src/views.rs`],
    cases: buildCases(0, 60_000),
  },
];
