import { respondAsBeaconNode } from '../ethereum-api.ts';
import { BeaconChain, firstSlot, type ChainScript } from '../ethereum-chain.ts';
import { listKeys } from '../ethereum-network.ts';
import { minutes } from '../rpc-network.ts';
import type { NetworkProfile, ProfileCase } from './profile.ts';

const createCases = (client: ChainScript['client'], keys = 4): NetworkProfile['cases'] => {
  const watched = listKeys(100, keys);
  const run = (script: Partial<ChainScript>): Omit<ProfileCase, 'expected'> => ({
    create: () => {
      const chain = new BeaconChain({ client, watched, missRate: 0, ...script });
      return {
        validator: watched.join(),
        respond: (request, atMs) => respondAsBeaconNode(chain, request, atMs),
      };
    },
    fromMs: minutes(5),
    // Without rewards, three epochs must be watched.
    untilMs: minutes(client === 'nimbus' ? 14.5 : 6),
  });
  return {
    healthy: {
      ...run({}),
      expected: { level: 'ok', verdict: 'healthy', status: 'active', conditions: [] },
    },
    failing: {
      ...run({ outages: [{ keys: watched, from: 0, to: Infinity }] }),
      expected: {
        level: 'critical',
        verdict: 'failing',
        status: 'active',
        conditions: ['NotSigning', 'MissingDuties'],
      },
    },
    penalized: {
      ...run({ lives: new Map(watched.map((index) => [index, { slashedSlot: firstSlot }])) }),
      expected: {
        level: 'critical',
        verdict: 'inactive',
        status: 'slashed',
        conditions: ['Slashed', 'NotInSet'],
      },
    },
  };
};

export const ethereumProfiles: readonly NetworkProfile[] = [
  {
    name: 'Lighthouse, Prysm',
    kind: 'ethereum',
    behaviour: 'They serve liveness and attestation rewards, as their recorded replies show.',
    effect: 'A healthy set needs no blocks, unless a key is in the sync committee.',
    sources: [
      'https://github.com/kilnfi/eth-validator-watcher/blob/b85b35a/tests/assets/cassettes/test_sepolia.yaml',
    ],
    cases: createCases(undefined),
  },
  {
    name: 'Nimbus',
    kind: 'ethereum',
    behaviour:
      'Liveness covers only the votes that the node heard itself. Older versions serve no attestation rewards.',
    effect:
      'Baton looks for the votes in blocks. Without rewards, `MissingDuties` needs three epochs of watching.',
    sources: [
      'https://github.com/status-im/nimbus-eth2/issues/5019',
      'https://github.com/status-im/nimbus-eth2/blob/0343340cc8b4ae4c2416e9387945b6b85b7c93ac/beacon_chain/rpc/rest_rewards_api.nim',
    ],
    cases: createCases('nimbus'),
  },
  {
    name: 'Teku',
    kind: 'ethereum',
    behaviour: 'It refuses liveness without `--beacon-liveness-tracking-enabled`.',
    effect: 'Baton looks for the votes in blocks.',
    sources: [
      'https://github.com/Consensys/teku/blob/master/data/provider/src/main/java/tech/pegasys/teku/api/NodeDataProvider.java',
    ],
    cases: createCases('teku'),
  },
  {
    name: 'Lodestar',
    kind: 'ethereum',
    behaviour: 'Version 1.44 refuses more than 20 keys in a URL.',
    effect: 'Baton sends a longer list by POST, or else in parts.',
    sources: ['https://github.com/ChainSafe/lodestar/issues/9672'],
    cases: createCases('lodestar', 21),
  },
];
