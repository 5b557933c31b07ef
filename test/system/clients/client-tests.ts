import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fakedClient as near } from '../chains/fakes/near/server.ts';
import { fakedClient as polkadot } from '../chains/fakes/polkadot/server.ts';
import { fakedClient as solana } from '../chains/fakes/solana/server.ts';
import { ethereumClients, installEthereum } from '../ethereum/prysm/install.ts';
import { nodeChecks } from './cometbft-nodes.ts';
import {
  cometbftVersions,
  nodeProgram,
  privvalChecks,
  privvalProgram,
  fullNodeVersions,
} from './cometbft.ts';
import { buildCosmosApp, cosmosSdkVersion } from './cosmos-net.ts';
import { cosmosChecks } from './cosmos.ts';
import { lightningPrograms, lnd } from './lightning-net.ts';
import { lightningChecks } from './lightning.ts';
import { isAgaveBuilt, testValidator } from './solana-build.ts';
import { agave, solanaChecks } from './solana.ts';

/** Each client that Baton is tested with, and how. */

export interface ClientTestOptions {
  readonly say: (line: string) => void;
  readonly record: boolean;
  readonly quick: boolean;
  /** The slot length of the Ethereum chain. */
  readonly slotSeconds: string;
}

export interface ClientTest {
  readonly chain: string;
  readonly client: string;
  readonly version: string;
  readonly real: string;
  readonly recorded: string;
  /** `run` tests a fake of this client. */
  readonly standIn?: boolean;
  /** The life cycle runs the real client, in the version that the fake imitates. */
  readonly hasRealLifeCycle?: boolean;
  /** `--quick` runs it too. */
  readonly isQuick?: boolean;
  /** Whether it is already built, for a client that is too slow to build by default. */
  readonly isBuilt?: () => boolean;
  /** Its run blocks this process, so no other may run in parallel. */
  readonly runsAlone?: boolean;
  build?(options: ClientTestOptions): Promise<unknown>;
  /** @returns one line for each check. Those that passed begin with `ok `. */
  run(options: ClientTestOptions): Promise<string[]>;
}

/** Runs a program of test/ as one check. */
const runAsCheck = async (file: string, ...args: string[]): Promise<string[]> => {
  const child = spawn(process.execPath, [join(import.meta.dirname, '..', '..', file), ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const end = (): boolean => child.kill('SIGTERM');
  process.once('exit', end);
  const [printed] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  process.off('exit', end);
  return [`${child.exitCode === 0 ? 'ok' : 'failed'} test/${file}: ${printed}`];
};

const moves = 'planned, after a crash, after a power cut, with stale state';
const quickNode = 'v1.0.1';

const cometbft = (version: string): ClientTest => {
  const hasFullNode = fullNodeVersions.includes(version);
  const runsNodes = ({ quick }: ClientTestOptions): boolean =>
    quick ? version === quickNode : hasFullNode;
  return {
    chain: 'cometbft',
    client: 'CometBFT',
    version,
    real: hasFullNode
      ? `Watching, and moves between full nodes (${moves})`
      : 'The remote signer protocol only',
    recorded: hasFullNode ? 'Probe, node health' : 'None',
    isQuick: ['v0.38.26', quickNode].includes(version),
    build: async (options) => {
      await privvalProgram(version);
      if (runsNodes(options)) await nodeProgram(version, options.say);
    },
    run: async (options) => {
      const checks = await privvalChecks(await privvalProgram(version));
      if (!runsNodes(options)) return checks;
      const binary = await nodeProgram(version, options.say);
      return [...checks, ...(await nodeChecks({ ...options, version, binary }))];
    },
  };
};

const fakeClientTest = (
  chain: string,
  options: { client: string; version: string },
): ClientTest => ({
  chain,
  client: options.client,
  version: options.version,
  real: 'Nothing. The tests use a fake, written from the sources of this version',
  recorded: 'None',
  standIn: true,
  run: () => runAsCheck('system/chains/run.ts', '--only', chain),
});

const [, prysmVersion = '', executionClient = ''] =
  /^Prysm (\S+), (.*)/.exec(ethereumClients) ?? [];

export const clientTests: readonly ClientTest[] = [
  ...cometbftVersions.map(cometbft),
  {
    chain: 'cosmos',
    client: 'Cosmos SDK',
    version: cosmosSdkVersion,
    real: 'Watching a test app: time to jail, jailing, unjailing, an upgrade',
    recorded: 'Duty health, names, upgrade height',
    runsAlone: true,
    build: ({ say: log }) => buildCosmosApp(log),
    run: cosmosChecks,
  },
  {
    chain: 'ethereum',
    client: 'Prysm',
    version: prysmVersion,
    real: `Watching running and stopped keys, on Electra with ${executionClient}. Moves are steps of the life cycle`,
    recorded: 'Probe, keymanager API',
    build: ({ say: log }) => installEthereum(log),
    run: ({ record, slotSeconds }) =>
      runAsCheck(
        'system/ethereum/run.ts',
        `--slot-seconds=${slotSeconds}`,
        ...(record ? ['--record'] : []),
      ),
  },
  {
    chain: 'lightning',
    client: 'lnd',
    version: lnd.version,
    real: `Moves (${moves}), on etcd with a channel and payments`,
    recorded: 'None',
    build: ({ say: log }) => lightningPrograms(log),
    run: ({ say: log }) => lightningChecks(log),
  },
  {
    chain: 'solana',
    client: 'agave',
    version: agave.version,
    real: 'Watching a healthy, a delinquent and an unadmitted validator on its test validator, with a tower and under Alpenglow. Moves are steps of the life cycle',
    recorded: 'Probe, RPC parsers, duty health, tower',
    isBuilt: isAgaveBuilt,
    runsAlone: true,
    build: ({ say: log }) => testValidator(log),
    run: ({ say: log, record }) => solanaChecks(log, { record }),
  },
  fakeClientTest('solana', solana),
  fakeClientTest('near', near),
  {
    ...fakeClientTest('polkadot', polkadot),
    real: 'Only the life cycle. The result here is that of a fake',
    hasRealLifeCycle: true,
  },
];
