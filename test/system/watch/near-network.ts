import { createNearChain, getEpochStartMs, type Outage } from './near-chain.ts';
import type { SimulatedNetwork } from './network.ts';
import { during, hours, minutes } from './rpc-network.ts';

/** A day of NEAR mainnet. Epochs end after 6.2, 13.4 and 20.6 hours. */

const restarts: Outage[] = [2, 7, 13.39, 19].map((hour) => ({
  ...during(hours(hour), 6_000),
  share: 1,
}));
const half = { fromMs: hours(1.5), untilMs: hours(5), share: 0.5 };
const noProduction: Outage = {
  ...during(hours(8), minutes(40)),
  share: 1,
  kinds: ['block', 'chunk'],
};
const dead = { ...during(hours(10), minutes(50)), share: 1 };
const incident = { ...during(hours(16), minutes(30)), share: 0.3 };
const halt = during(hours(22), minutes(6));

export const createNearNetwork = (): SimulatedNetwork => ({
  name: 'near',
  ...createNearChain({
    pools: [
      { name: 'large', share: 0.04, outages: restarts },
      { name: 'small', share: 0.001, outages: restarts },
      { name: 'endorser', share: 0, outages: restarts },
      { name: 'half', share: 0.01, outages: [half] },
      { name: 'no-production', share: 0.01, outages: [noProduction] },
      { name: 'dead-endorser', share: 0, outages: [dead] },
      { name: 'slashed', share: 0.01, slashedFromMs: hours(23) },
    ],
    incidents: [incident],
    halt,
  }),
  faults: [
    {
      name: 'does half of its duties',
      validator: 'half',
      fromMs: half.fromMs,
      untilMs: getEpochStartMs(1) + minutes(5),
      expected: { MissingDuties: minutes(15), PenaltyAhead: minutes(30), LowRewards: hours(1) },
      allowed: ['NotSigning'],
    },
    {
      name: 'is kicked out',
      validator: 'half',
      fromMs: getEpochStartMs(1),
      untilMs: getEpochStartMs(2),
      expected: { LeavingSet: minutes(3) },
    },
    {
      name: 'sits out an epoch',
      validator: 'half',
      fromMs: getEpochStartMs(2),
      untilMs: getEpochStartMs(3),
      expected: { NotInSet: minutes(3) },
    },
    {
      name: 'endorses, but produces no blocks or chunks',
      validator: 'no-production',
      fromMs: noProduction.fromMs,
      untilMs: getEpochStartMs(2) + minutes(5),
      expected: { MissingDuties: minutes(8), PenaltyAhead: minutes(15), LowRewards: minutes(35) },
    },
    {
      name: 'a pool that only endorses is down',
      validator: 'dead-endorser',
      fromMs: dead.fromMs,
      untilMs: dead.untilMs + minutes(25),
      expected: { NotSigning: minutes(2), MissingDuties: minutes(6), PenaltyAhead: minutes(15) },
    },
    {
      name: 'the network misses 30 % of everything',
      validator: null,
      fromMs: incident.fromMs,
      untilMs: incident.untilMs + minutes(20),
      expected: { ChainDegraded: minutes(10) },
    },
    { name: 'the chain halts', validator: null, ...halt, expected: { ChainHalted: minutes(3) } },
    {
      name: 'is slashed',
      validator: 'slashed',
      fromMs: hours(23),
      untilMs: null,
      expected: { Slashed: minutes(2) },
    },
  ],
});
