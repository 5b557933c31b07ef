import { during, minutes, toAddress } from '../rpc-network.ts';
import {
  alpenglowGates,
  createSolanaChain,
  type Operator,
  type SolanaScript,
} from '../solana-chain.ts';
import type { NetworkProfile, ProfileCase } from './profile.ts';

type Cluster = Omit<SolanaScript, 'operators'>;

const run = (cluster: Cluster, operator: Partial<Operator>): Omit<ProfileCase, 'expected'> => ({
  create: () => ({
    ...createSolanaChain({ ...cluster, operators: [{ name: 'amber', share: 1e-5, ...operator }] }),
    validator: toAddress('vote account of amber'),
  }),
  fromMs: minutes(3),
  untilMs: minutes(3.5),
});

const createCases = (cluster: Cluster): NetworkProfile['cases'] => {
  const period = during(0, minutes(60));
  // Under Alpenglow an empty identity is neither a problem nor the cause of one.
  const sol = cluster.consensus === 'alpenglow' ? 0.001 : 50;
  return {
    healthy: {
      ...run(cluster, { sol }),
      expected: {
        level: cluster.minimalApi ? 'unknown' : 'ok',
        verdict: 'healthy',
        status: 'active',
        conditions: [],
      },
    },
    failing: {
      ...run(cluster, { sol, troubles: [{ ...period, down: true }] }),
      expected: {
        level: 'critical',
        verdict: 'failing',
        status: 'delinquent',
        conditions: ['NotSigning', 'Delinquent'],
      },
    },
    penalized: {
      ...run(cluster, { sol, troubles: [{ ...period, excluded: true }] }),
      expected: {
        level: 'warning',
        verdict: 'inactive',
        status: 'inactive',
        conditions: ['NotInSet'],
      },
    },
  };
};

const rpcSource = 'https://docs.rs/crate/solana-rpc/4.4.0/source/src/rpc.rs';
const gatesSource = 'https://docs.rs/crate/agave-feature-set/4.4.0/source/src/lib.rs';
const minimalTower = { consensus: 'tower', minimalApi: true } as const;
const minimalAlpenglow = createCases({ consensus: 'alpenglow', minimalApi: true });

export const solanaProfiles: readonly NetworkProfile[] = [
  {
    name: 'Solana before Alpenglow',
    kind: 'solana',
    behaviour:
      "Votes cost fees. Alpenglow's feature gate has another address in agave 4.4 than in 4.2.",
    effect: 'Either gate announces the migration.',
    sources: [gatesSource],
    cases: {
      ...createCases({ consensus: 'tower' }),
      'before the migration': {
        ...run({ consensus: 'tower', pendingGate: alpenglowGates['4.4'] }, {}),
        expected: {
          level: 'ok',
          verdict: 'healthy',
          status: 'active',
          conditions: ['UpgradePlanned'],
        },
      },
    },
  },
  {
    name: 'Solana with Alpenglow',
    kind: 'solana',
    behaviour: 'Votes are free, and each epoch costs an admission ticket.',
    effect: 'The check `admission` takes the place of `balance`.',
    sources: [rpcSource, gatesSource],
    cases: createCases({ consensus: 'alpenglow' }),
  },
  {
    name: 'agave without `--full-rpc-api`',
    kind: 'solana',
    behaviour:
      'It serves balances and vote accounts, but no account data, no block production and no certificate of Alpenglow.',
    effect:
      'The checks `proposals`, `admission` and `upgrade` are unknown, and under Alpenglow also `rewards`. Add another vantage.',
    sources: [rpcSource],
    cases: {
      ...createCases(minimalTower),
      'with an hour of vote fees left': {
        ...run(minimalTower, { sol: 0.05 }),
        expected: {
          level: 'critical',
          verdict: 'healthy',
          status: 'active',
          conditions: ['LowBalance'],
        },
      },
      'healthy under Alpenglow': minimalAlpenglow.healthy,
      'failing under Alpenglow': minimalAlpenglow.failing,
    },
  },
];
