import {
  createCosmosChain,
  unknownPath,
  type CosmosChain,
  type CosmosChainOptions,
} from '../../../support/chains/cosmos/chain.ts';
import { getMoniker } from '../../../support/chains/cosmos/queries.ts';
import type { NetworkProfile, ProfileCase } from './profile.ts';

/** The sets and windows are small, so that a validator is jailed within a test. */

const own = 5;
const small = { seats: 12, candidates: 15, window: 200, minSigned: 0.05, missRate: () => 0 };

type Identify = (chain: CosmosChain) => ReturnType<ProfileCase['create']>['validator'];

const byMoniker: Identify = () => getMoniker(own);
const byKey: Identify = (chain) => chain.getConfig(own).publicKey;
const keyInFile: Identify = (chain) => chain.getConfig(own);
const addressInFile: Identify = ({ ledger }) => ({
  kind: 'cometbft',
  chainId: ledger.options.chainId,
  address: ledger.keys[own]?.address,
});

interface Scenario extends Pick<ProfileCase, 'untilMs' | 'expected'> {
  readonly chain?: CosmosChainOptions;
  readonly identify?: Identify;
}

const missFrom =
  (fromMs: number, rate = 1) =>
  (validator: number, atMs: number): number =>
    validator === own && atMs > fromMs ? rate : 0;

const signing = { verdict: 'healthy', status: 'active' } as const;

const healthy: Scenario = {
  untilMs: 20_000,
  expected: { ...signing, level: 'ok', conditions: [] },
};

const failing: Scenario = {
  chain: { window: 2_000, missRate: missFrom(0) },
  untilMs: 30_000,
  expected: { level: 'critical', verdict: 'failing', status: 'active', conditions: ['NotSigning'] },
};

const jailed: Scenario = {
  chain: { missRate: missFrom(-Infinity) },
  identify: addressInFile,
  untilMs: 10_000,
  expected: { level: 'critical', verdict: 'inactive', status: 'jailed', conditions: ['Jailed'] },
};

const removed: Scenario = {
  chain: { events: [{ type: 'stake', validator: own, atMs: 0, tokens: 1 }] },
  untilMs: 45_000,
  expected: { level: 'warning', verdict: 'inactive', status: 'inactive', conditions: ['NotInSet'] },
};

const accused: Scenario = {
  chain: { events: [{ type: 'double-sign', validator: own, atMs: 0 }] },
  untilMs: 60_000,
  expected: { ...signing, level: 'critical', conditions: ['Slashed'] },
};

const tombstoned: Scenario = {
  ...accused,
  expected: { ...jailed.expected, status: 'tombstoned', conditions: ['Tombstoned'] },
};

/** As many misses leave the window as enter it, so the chain's counter stands still. */
const missesAThird: Scenario = {
  chain: { window: 2_000, missRate: missFrom(-Infinity, 1 / 3) },
  untilMs: 240_000,
  expected: { ...signing, level: 'warning', conditions: ['MissingDuties'] },
};

const upgrade: Scenario = {
  chain: { halts: [{ atMs: 1_800_000, lengthMs: 1, plan: { name: 'v7', fromMs: 0 } }] },
  untilMs: 10_000,
  expected: { ...signing, level: 'warning', conditions: ['UpgradePlanned'] },
};

interface CometbftProfile extends Omit<NetworkProfile, 'kind' | 'cases'> {
  readonly chain: CosmosChainOptions;
  /** What an operator passes as `--validator`, if not the moniker. */
  readonly lookUp?: Identify;
  /** Adds to or replaces the three that every profile has. */
  readonly scenarios?: Readonly<Record<string, Scenario>>;
}

const toProfile = (row: CometbftProfile): NetworkProfile => {
  const { chain: options, lookUp = byMoniker, scenarios = {}, ...description } = row;
  const toCase = ({ chain: script, identify = lookUp, ...rest }: Scenario): ProfileCase => ({
    ...rest,
    create: () => {
      const chain = createCosmosChain({ ...small, ...options, ...script });
      return { ...chain, validator: identify(chain) };
    },
  });
  const others = Object.entries(scenarios).map(([name, entry]) => [name, toCase(entry)] as const);
  const cases = { healthy: toCase(healthy), failing: toCase(failing), penalized: toCase(jailed) };
  return { ...description, kind: 'cometbft', cases: { ...cases, ...Object.fromEntries(others) } };
};

const source = (repository: string, revision: string, path: string): string =>
  `https://github.com/${repository}/blob/${revision}/${path}`;

const rows: readonly CometbftProfile[] = [
  {
    name: 'Cosmos Hub',
    behaviour: 'The standard modules of the Cosmos SDK, with Ed25519 keys.',
    effect: 'Every check applies.',
    sources: [source('cosmos/cosmos-sdk', 'v0.53.3', 'x/slashing/keeper/infractions.go')],
    chain: {},
    scenarios: { tombstoned, removed, upgrade },
  },
  {
    name: 'Osmosis',
    behaviour: '`index_offset` never changes, even at a jailing.',
    effect: 'Tells the cause of a jailing from `jailed_until` and `start_height`.',
    sources: [
      source('osmosis-labs/cosmos-sdk', '5114b55bbdec', 'x/slashing/keeper/infractions.go'),
    ],
    chain: { blockMs: 1_200, indexOffset: 'frozen' },
    scenarios: { tombstoned },
  },
  {
    name: 'Sei',
    behaviour:
      'Blocks of 0.4 s. `index_offset` wraps at the end of the window. Responses have no JSON-RPC envelope. Governance is v1beta1.',
    effect: 'Counts every block, and warns early. Does not watch oracle votes.',
    sources: [
      source(
        'sei-protocol/sei-chain',
        '0647ce3364c8',
        'sei-cosmos/x/slashing/keeper/infractions.go',
      ),
      source(
        'sei-protocol/sei-tendermint',
        'e3c31d2bdaaf',
        'rpc/jsonrpc/server/http_uri_handler.go',
      ),
    ],
    chain: {
      blockMs: 400,
      indexOffset: 'wraps',
      isUnwrapped: true,
      isLegacySdk: true,
      governance: ['v1beta1'],
    },
    scenarios: { 'misses a third': missesAThird },
  },
  {
    name: 'Celestia',
    behaviour: 'Validators schedule upgrades through x/signal.',
    effect: 'Announces the signalled version and its height.',
    sources: [
      source('celestiaorg/celestia-app', '44df0411f8be', 'proto/celestia/signal/v1/upgrade.proto'),
    ],
    chain: { hasSignalModule: true },
    scenarios: { upgrade },
  },
  {
    name: 'Initia',
    behaviour:
      "Stakes several tokens in x/mstaking. The SDK's list of validators is not supported.",
    effect: 'Reads names, ranks and jailings from x/mstaking.',
    sources: [
      source(
        'initia-labs/initia',
        'v1.4.0-beta.2',
        'x/mstaking/keeper/compatibility_grpc_query.go',
      ),
    ],
    chain: { blockMs: 2_000, staking: 'initia' },
    scenarios: {
      tombstoned,
      removed,
      'jailed, with no list of validators': {
        ...jailed,
        chain: { ...jailed.chain, staking: 'unlisted' },
      },
    },
  },
  {
    name: 'Berachain',
    behaviour: 'BLS keys, aggregated votes with the flags 4 to 7, and no queries of the SDK.',
    effect: 'Watches the commits and the consensus set. Cannot protect the key.',
    sources: [
      source('berachain/beacon-kit', '00a14d51ea6d', 'consensus/cometbft/service/abci.go'),
      source('berachain/cometbft', '04970ad6e0e7', 'crypto/bls12381/key_bls12381.go'),
    ],
    chain: {
      kind: 'plain',
      blockMs: 2_000,
      keyType: 'bls12381',
      aggregatesVotes: true,
      unknownQuery: unknownPath,
    },
    lookUp: byKey,
    scenarios: {
      penalized: removed,
      'failing, with its key in the file': { ...failing, identify: keyInFile },
      'healthy, where queries fail as not supported': {
        ...healthy,
        chain: { unknownQuery: { code: 37, log: 'feature not supported' } },
      },
    },
  },
  {
    name: 'Story',
    behaviour: "Compressed secp256k1 keys. The SDK's staking and slashing, without x/evidence.",
    effect: 'Reports double signing from the evidence in blocks. Cannot protect the key.',
    sources: [source('piplabs/story', '0395d41d05d3', 'client/app/app_config.go')],
    chain: { blockMs: 2_000, keyType: 'secp256k1', hasEvidenceModule: false },
    scenarios: {
      accused,
      'failing, with its key in the file': { ...failing, identify: keyInFile },
    },
  },
  {
    name: 'Heimdall v2 (Polygon)',
    behaviour:
      "Uncompressed secp256k1 keys with Ethereum's addresses, and a staking module of its own.",
    effect:
      'Watches the commits and the consensus set, but no checkpoints. Cannot protect the key.',
    sources: [source('0xPolygon/cometbft', '1dfec6a3eb0d', 'crypto/secp256k1/secp256k1.go')],
    chain: { kind: 'plain', blockMs: 1_000, keyType: 'secp256k1eth', unknownQuery: unknownPath },
    lookUp: byKey,
    scenarios: { penalized: removed },
  },
  {
    name: 'A consumer chain',
    behaviour:
      'The provider chain decides the set, and jails for the downtime that this chain reports.',
    effect: 'Shows the report as a jailing. Has no names, rank or governance.',
    sources: [
      source('cosmos/interchain-security', '059c75086c6a', 'x/ccv/consumer/keeper/validators.go'),
    ],
    chain: { kind: 'consumer', blockMs: 1_000 },
    lookUp: byKey,
    scenarios: { accused },
  },
  {
    name: 'Tendermint 0.34 with Cosmos SDK 0.45',
    behaviour:
      '`start_height` stays after an unjail, and misses count for two blocks after a jailing. Governance is v1beta1.',
    effect: 'Every check applies.',
    sources: [source('cosmos/cosmos-sdk', 'v0.45.16', 'x/slashing/keeper/hooks.go')],
    chain: { isLegacySdk: true, governance: ['v1beta1'] },
    scenarios: { tombstoned, upgrade },
  },
  {
    name: 'CometBFT without the Cosmos SDK',
    behaviour: 'The application may take any query for the look-up of a key, and report success.',
    effect: 'Watches the commits, the evidence and the consensus set.',
    sources: [source('cometbft/cometbft', 'v0.38.26', 'abci/example/kvstore/kvstore.go')],
    chain: { kind: 'plain', blockMs: 1_000 },
    lookUp: byKey,
    scenarios: { penalized: accused, removed },
  },
];

export const cometbftProfiles: readonly NetworkProfile[] = rows.map(toProfile);
