import type { ChainConfig } from '../../../core/config/config.ts';
import { respondAsBeaconNode } from './ethereum-api.ts';
import {
  BeaconChain,
  firstEpoch,
  firstSlot,
  genesisRoot,
  getSlot,
  slotsPerEpoch,
  toEpoch,
  toPublicKey,
  type KeyLife,
  type SlotRange,
} from './ethereum-chain.ts';
import type { ScriptedFault, SimulatedNetwork } from './network.ts';

/** A day of Ethereum's mainnet, with sets of 1 to 1,000 keys. */

const minuteMs = 60_000;
const at = (hours: number, minutes = 0): number => (hours * 60 + minutes) * minuteMs;
const during = (fromMs: number, lengthMs: number): SlotRange => ({
  from: getSlot(fromMs),
  to: getSlot(fromMs + lengthMs),
});

export const listKeys = (first: number, count: number): number[] =>
  Array.from({ length: count }, (_, offset) => first + offset);

export const toChainConfig = (indices: readonly number[]): ChainConfig => ({
  kind: 'ethereum',
  mode: 'signer',
  publicKeys: indices.map(toPublicKey),
  genesisValidatorsRoot: genesisRoot,
  slotsPerEpoch,
});

const sets = {
  'healthy-1': [11],
  'healthy-2': [21, 22],
  'healthy-7': listKeys(31, 7),
  'healthy-64': listKeys(100, 64),
  'keys-1': [1_011],
  'keys-2': [1_021, 1_022],
  'keys-7': listKeys(1_031, 7),
  'keys-64': listKeys(1_100, 64),
  'keys-1000': listKeys(2_000, 1_000),
  newcomer: [5_000],
};

const lives = new Map<number, KeyLife>([
  // A healthy set with a history.
  [100, { slashedSlot: firstSlot - 1_000 * slotsPerEpoch }],
  [101, { slashedSlot: firstSlot - 50_000 * slotsPerEpoch }],
  [102, { exit: { slot: 0, epoch: firstEpoch - 20_000 } }],
  [103, { activationEpoch: firstEpoch + 30 }],
  [5_000, { activationEpoch: firstEpoch + 5 }],
  [2_513, { slashedSlot: getSlot(at(19)) }],
  [1_037, { exit: { slot: getSlot(at(20)), epoch: toEpoch(getSlot(at(21))) } }],
]);

const stop = (validator: keyof typeof sets, fromMs: number, withinMinutes: number) => ({
  outage: { keys: sets[validator], ...during(fromMs, at(0, 45)) },
  fault: {
    name: `all of ${validator} stop`,
    validator,
    fromMs,
    untilMs: fromMs + at(1, 15),
    expected: { NotSigning: at(0, withinMinutes), MissingDuties: at(0, 40) },
    allowed: ['MissedProposal', 'MissingSyncDuties'],
  } satisfies ScriptedFault,
});

const stopSome = (validator: keyof typeof sets, keys: readonly number[], fromMs: number) => ({
  outage: { keys, ...during(fromMs, at(1)) },
  fault: {
    name: `${keys.length} of ${validator} stop`,
    validator,
    fromMs,
    untilMs: fromMs + at(1, 30),
    expected: { MissingDuties: at(0, 40) },
    allowed: ['MissedProposal', 'MissingSyncDuties'],
  } satisfies ScriptedFault,
});

const outages = [
  stop('keys-1', at(2), 21),
  stop('keys-2', at(3), 15),
  stop('keys-7', at(4), 9),
  stop('keys-64', at(5), 3),
  stop('keys-1000', at(6), 2),
  stopSome('keys-64', [1_140], at(8)),
  stopSome('keys-1000', [2_777], at(9)),
  stopSome('keys-2', [1_022], at(9, 30)),
  stopSome('keys-64', listKeys(1_100, 32), at(11)),
];

const otherFaults: readonly ScriptedFault[] = [
  {
    name: 'a key waits for its activation',
    validator: 'newcomer',
    fromMs: 0,
    untilMs: at(0, 35),
    expected: { NotInSet: at(0, 2) },
  },
  {
    name: 'a proposal is missed',
    validator: 'keys-7',
    fromMs: at(13),
    untilMs: at(13, 40),
    expected: { MissedProposal: at(0, 3) },
  },
  {
    name: 'a member of the sync committee is absent',
    validator: 'keys-64',
    fromMs: at(14),
    untilMs: at(14, 45),
    expected: { MissingSyncDuties: at(0, 13) },
  },
  {
    name: 'half of the network is offline',
    validator: null,
    fromMs: at(16),
    untilMs: at(17),
    expected: { ChainDegraded: at(0, 26) },
  },
  {
    name: 'one key of a thousand is slashed',
    validator: 'keys-1000',
    fromMs: at(19),
    untilMs: null,
    expected: { Slashed: at(0, 5) },
  },
  {
    name: 'a key exits',
    validator: 'keys-7',
    fromMs: at(20),
    untilMs: at(21, 5),
    expected: { LeavingSet: at(0, 3) },
  },
  {
    name: 'the chain halts',
    validator: null,
    fromMs: at(22),
    untilMs: at(22, 15),
    expected: { ChainHalted: at(0, 5) },
  },
];

export const createEthereumNetwork = (): SimulatedNetwork => {
  const chain = new BeaconChain({
    watched: Object.values(sets).flat(),
    lives,
    outages: [
      ...outages.map(({ outage }) => outage),
      { keys: [1_033], only: 'proposal', ...during(at(13), minuteMs) },
      { keys: [1_150], only: 'sync', ...during(at(14), at(0, 40)) },
      // A restart, which must raise nothing.
      { keys: [...sets['healthy-7'], ...sets['healthy-64']], ...during(at(15), 24_000) },
    ],
    proposers: new Map([
      [getSlot(at(7, 30)), 11],
      [getSlot(at(13)), 1_033],
    ]),
    syncMembers: [21, 1_150],
    noFinality: during(at(16), at(0, 40)),
    halt: during(at(22), at(0, 8)),
  });
  return {
    name: 'ethereum',
    validators: Object.entries(sets).map(([id, keys]) => ({ id, chain: toChainConfig(keys) })),
    faults: [...outages.map(({ fault }) => fault), ...otherFaults],
    respond: (request, atMs) => respondAsBeaconNode(chain, request, atMs),
  };
};
