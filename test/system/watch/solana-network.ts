import type { SolanaConsensus } from '../../../chains/solana/protocol/node-rpc.ts';
import type { ScriptedFault, SimulatedNetwork } from './network.ts';
import { during, hours, minutes } from './rpc-network.ts';
import { createSolanaChain, epochEndMs, type Operator } from './solana-chain.ts';

/** A day of Solana mainnet, with a tower or under Alpenglow. The epoch ends after 14.7 hours. */

const restarts = [2, 7, 14.7, 19].map((hour) => ({ ...during(hours(hour), 6_000), down: true }));
/** It begins while the first vantage responds with 429. */
const dead = { ...during(hours(6) + minutes(12), minutes(10)), down: true };
const lagging = { ...during(hours(3), minutes(20)), lag: 25, creditLoss: 0.3 };
const earnsLess = { ...during(hours(15), hours(9)), creditLoss: 0.3 };
const skipping = { ...during(hours(9), hours(1)), skips: 1 };
const excluded = { ...during(epochEndMs, hours(24)), excluded: true };
const massOutage = during(hours(12), minutes(30));
const halt = during(hours(22), minutes(6));
const afterEpochEndMs = epochEndMs + minutes(25);

interface Cast {
  readonly operators: readonly Operator[];
  readonly faults: readonly ScriptedFault[];
}

const common: Cast = {
  operators: [
    { name: 'large', share: 0.03, troubles: restarts },
    {
      name: 'small',
      share: 0.0001,
      sol: 12,
      transfers: [
        { atMs: hours(4), sol: -8 },
        { atMs: hours(17), sol: 5 },
      ],
      troubles: restarts,
    },
    { name: 'dead', share: 0.002, troubles: [dead] },
    { name: 'slow', share: 0.002, troubles: [lagging, earnsLess] },
    { name: 'skipper', share: 0.004, troubles: [skipping] },
  ],
  faults: [
    {
      name: 'is down while one vantage responds with 429',
      validator: 'dead',
      fromMs: dead.fromMs,
      untilMs: dead.untilMs + minutes(2),
      expected: { NotSigning: minutes(1), Delinquent: minutes(3) },
    },
    {
      name: 'votes late',
      validator: 'slow',
      fromMs: lagging.fromMs,
      untilMs: lagging.untilMs + minutes(2),
      expected: { VoteLag: minutes(6) },
    },
    {
      name: 'loses 30 % of its credits',
      validator: 'slow',
      fromMs: earnsLess.fromMs,
      untilMs: null,
      expected: { LowRewards: hours(2) },
    },
    {
      name: 'skips its leader slots',
      validator: 'skipper',
      fromMs: skipping.fromMs,
      untilMs: afterEpochEndMs,
      expected: { HighSkipRate: minutes(45) },
    },
    {
      name: 'a quarter of the cluster is down',
      validator: null,
      fromMs: massOutage.fromMs,
      untilMs: massOutage.untilMs + minutes(10),
      expected: { ChainDegraded: minutes(7) },
    },
    { name: 'the cluster halts', validator: null, ...halt, expected: { ChainHalted: minutes(3) } },
  ],
};

const casts: Readonly<Record<SolanaConsensus, Cast>> = {
  tower: {
    operators: [
      { name: 'poor', share: 0.000001, sol: 2.4, transfers: [{ atMs: hours(18), sol: 10 }] },
    ],
    faults: [
      {
        name: 'its balance falls below two days of votes',
        validator: 'poor',
        fromMs: hours(5),
        untilMs: hours(18) + minutes(6),
        expected: { LowBalance: hours(1) },
      },
    ],
  },
  alpenglow: {
    operators: [
      {
        name: 'no-ticket',
        share: 0.001,
        troubles: [{ ...during(hours(1.5), hours(9)), voteSol: 1.2 }],
      },
      {
        name: 'no-bls-key',
        share: 0.001,
        troubles: [{ ...during(0, hours(24)), noBlsKey: true }, excluded],
      },
    ],
    faults: [
      {
        name: 'cannot pay its ticket',
        validator: 'no-ticket',
        ...during(hours(1.5), hours(9) + minutes(6)),
        expected: { LowTicket: minutes(6) },
      },
      {
        name: 'has no BLS key',
        validator: 'no-bls-key',
        fromMs: 0,
        untilMs: null,
        expected: { LowTicket: minutes(6) },
      },
      {
        name: 'is not admitted',
        validator: 'no-bls-key',
        fromMs: epochEndMs,
        untilMs: null,
        expected: { NotInSet: minutes(2) },
      },
    ],
  },
};

export const createSolanaNetwork = (consensus: SolanaConsensus): SimulatedNetwork => ({
  name: consensus === 'tower' ? 'solana' : 'solana-alpenglow',
  ...createSolanaChain({
    consensus,
    operators: [...common.operators, ...casts[consensus].operators],
    massOutage,
    halt,
  }),
  faults: [...common.faults, ...casts[consensus].faults],
});
