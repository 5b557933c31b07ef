import { createCosmosChain } from '../../support/chains/cosmos/chain.ts';
import { getInitialTokens, type LedgerOptions } from '../../support/chains/cosmos/ledger.ts';
import type { ScriptedFault, SimulatedNetwork } from './network.ts';

/** A day of the Cosmos Hub, of a consumer chain, and of a chain with very short blocks. */

const minutes = (count: number): number => count * 60_000;
const hours = (count: number): number => count * 3_600_000;

/** The watched validators, by their place in the set. */
const watched = {
  steady: 3,
  restarts: 20,
  flaky: 35,
  outage: 50,
  dead: 64,
  twice: 77,
  shrinks: 90,
};

interface Misses {
  /** Null for all but the largest, which keep the chain going. */
  readonly validator: number | null;
  readonly fromMs: number;
  readonly untilMs: number;
  readonly rate: number;
}

const toMissRate =
  (script: readonly Misses[], restartMs: number): NonNullable<LedgerOptions['missRate']> =>
  (validator, atMs) => {
    if (validator === watched.restarts && (atMs + hours(24)) % minutes(97) < restartMs) return 1;
    for (const { validator: affected, fromMs, untilMs, rate } of script) {
      const isAffected = affected === validator || (affected === null && validator > 10);
      if (isAffected && atMs >= fromMs && atMs < untilMs) return rate;
    }
    return validator % 7 === 0 ? 0.01 : 0.002;
  };

const buildNetwork = (
  name: string,
  options: LedgerOptions,
  faults: readonly ScriptedFault[],
): SimulatedNetwork => {
  // Somebody else's evidence arrives in a block of 3 MB.
  const chain = createCosmosChain({ ...options, blockBytes: 3_000_000 });
  const validators = Object.entries(watched).map(([id, index]) => ({
    id,
    chain: chain.getConfig(index),
  }));
  return { name, validators, faults, respond: (request, atMs) => chain.respond(request, atMs) };
};

const flaky = { validator: watched.flaky, fromMs: hours(2), untilMs: hours(3), rate: 0.3 };
const outage = { validator: watched.outage, fromMs: hours(4), untilMs: hours(4.25), rate: 1 };
const sickChain = { validator: null, fromMs: hours(8), untilMs: hours(8.5), rate: 0.5 };
const upgrade = {
  atMs: hours(21),
  lengthMs: minutes(12),
  plan: { name: 'v26', fromMs: hours(13) },
};
const halt = { atMs: hours(10), lengthMs: minutes(6) };

const commonFaults: readonly ScriptedFault[] = [
  {
    name: 'misses three blocks in ten',
    ...{ validator: 'flaky', fromMs: flaky.fromMs, untilMs: flaky.untilMs + minutes(5) },
    expected: { MissingDuties: minutes(12) },
    allowed: ['NotSigning'],
  },
  {
    name: 'down for a quarter of an hour',
    ...{ validator: 'outage', fromMs: outage.fromMs, untilMs: outage.untilMs + minutes(3) },
    expected: { NotSigning: minutes(1), MissingDuties: minutes(5), PenaltyAhead: minutes(5) },
  },
  {
    name: 'half of the validators miss blocks',
    ...{ validator: null, fromMs: sickChain.fromMs, untilMs: sickChain.untilMs + minutes(2) },
    expected: { ChainDegraded: minutes(5) },
  },
  {
    name: 'the chain halts',
    ...{ validator: null, fromMs: halt.atMs, untilMs: halt.atMs + halt.lengthMs },
    expected: { ChainHalted: minutes(2) },
  },
  {
    name: 'an upgrade is planned',
    ...{ validator: null, fromMs: upgrade.plan.fromMs, untilMs: upgrade.atMs + upgrade.lengthMs },
    expected: { UpgradePlanned: minutes(3) },
  },
  {
    name: 'the chain stands at the upgrade',
    ...{ validator: null, fromMs: upgrade.atMs, untilMs: upgrade.atMs + upgrade.lengthMs },
    expected: { ChainHalted: minutes(2) },
  },
];

export const createCosmosNetwork = (): SimulatedNetwork => {
  const dead = { validator: watched.dead, fromMs: hours(1.5), untilMs: hours(18.5), rate: 1 };
  const stake = (atMs: number, rank: number) =>
    ({ type: 'stake', validator: watched.shrinks, atMs, tokens: getInitialTokens(rank) }) as const;
  return buildNetwork(
    'Cosmos Hub',
    {
      missRate: toMissRate([flaky, outage, dead, sickChain], 10_000),
      halts: [halt, upgrade],
      events: [
        { type: 'double-sign', validator: 120, atMs: hours(5) },
        { type: 'double-sign', validator: watched.twice, atMs: hours(6) },
        { type: 'unjail', validator: watched.dead, atMs: hours(19) },
        ...[stake(hours(11), 176), stake(hours(12), 200), stake(hours(14), 90)],
      ],
    },
    [
      ...commonFaults,
      {
        name: 'dead until it is jailed',
        ...{ validator: 'dead', fromMs: dead.fromMs, untilMs: hours(17.5) },
        expected: { NotSigning: minutes(1), MissingDuties: minutes(5), PenaltyAhead: minutes(5) },
      },
      {
        name: 'jailed',
        // 9,501 blocks and the halt later.
        ...{ validator: 'dead', fromMs: hours(17.4), untilMs: hours(19) },
        expected: { Jailed: minutes(5) },
      },
      {
        name: 'signs twice',
        ...{ validator: 'twice', fromMs: hours(6), untilMs: null },
        expected: { Tombstoned: minutes(2) },
      },
      {
        name: 'loses stake',
        ...{ validator: 'shrinks', fromMs: hours(11), untilMs: hours(12) },
        expected: { NearSetEdge: minutes(12) },
      },
      {
        name: 'loses its seat',
        ...{ validator: 'shrinks', fromMs: hours(12), untilMs: hours(14) },
        expected: { NotInSet: minutes(2) },
      },
    ],
  );
};

export const createFastCosmosNetwork = (): SimulatedNetwork => {
  const failing = { validator: watched.dead, fromMs: hours(14), untilMs: hours(16), rate: 0.75 };
  return buildNetwork(
    'consumer chain with blocks of 1 s',
    {
      ...{ chainId: 'consumer-1', kind: 'consumer', blockMs: 1_000, minSigned: 0.5 },
      ...{ seats: 100, candidates: 130 },
      missRate: toMissRate([flaky, outage, failing, sickChain], 8_000),
      halts: [halt, upgrade],
      events: [
        { type: 'unjail', validator: watched.dead, atMs: hours(17) },
        { type: 'stake', validator: watched.shrinks, atMs: hours(11), tokens: 1 },
        { type: 'stake', validator: watched.shrinks, atMs: hours(12), tokens: 1e12 },
      ],
    },
    [
      ...commonFaults,
      {
        name: 'misses three blocks in four',
        ...{ validator: 'dead', fromMs: failing.fromMs, untilMs: hours(15.9) },
        expected: { MissingDuties: minutes(4), PenaltyAhead: minutes(4) },
        allowed: ['NotSigning'],
      },
      {
        name: 'reported to the provider',
        ...{ validator: 'dead', fromMs: hours(15.8), untilMs: hours(17) },
        expected: { Jailed: minutes(8) },
      },
      {
        name: 'removed by the provider',
        ...{ validator: 'shrinks', fromMs: hours(11), untilMs: hours(12) },
        expected: { NotInSet: minutes(2) },
      },
    ],
  );
};

/** A gap of over 4 s is worth a warning here, so the regular ones are shorter. */
export const createSubsecondCosmosNetwork = (): SimulatedNetwork =>
  buildNetwork(
    'chain with blocks of 0.6 s',
    {
      chainId: 'rapid-1',
      blockMs: 600,
      seats: 102,
      candidates: 102,
      missRate: toMissRate([flaky, outage, sickChain], 3_000),
      halts: [halt, upgrade],
    },
    [
      ...commonFaults,
      {
        name: 'the first seconds of an outage',
        ...{ validator: 'outage', fromMs: outage.fromMs, untilMs: outage.untilMs },
        expected: { NotSigning: 6_000 },
      },
    ],
  );
