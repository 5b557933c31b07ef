import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cometbftBinary } from '../../../../local/testnet/binary.ts';
import type { RowName } from '../../../support/life-cycle/rows.ts';
import { lightningPrograms } from '../../clients/lightning-net.ts';
import { isPolkadotBuilt, polkadotFiles } from '../../clients/polkadot-build.ts';
import { agaveFiles, isAgaveBuilt } from '../../clients/solana-build.ts';
import { installEthereum } from '../../ethereum/prysm/install.ts';
import { installCompose } from '../compose.ts';
import { buildFakeClient } from '../hand-over/clients/build.ts';
import type { SetUp, SetUpOptions } from './set-up.ts';
import { startCometbft } from './set-ups/cometbft.ts';
import { startEthDocker, startRocketPool } from './set-ups/ethereum-containers.ts';
import { startEthereum } from './set-ups/ethereum.ts';
import { getFakeClient } from './set-ups/fake-network.ts';
import { startLightning } from './set-ups/lightning.ts';
import { startNear } from './set-ups/near.ts';
import { startPolkadot } from './set-ups/polkadot.ts';
import { startSolana } from './set-ups/solana.ts';

/** How the rig runs each row of the life cycle. */

export interface RigRow {
  /**
   * Builds the programs beforehand, because the run itself has no network.
   * @returns the version of the real client, or null for a fake.
   */
  readonly build: (installation: string) => Promise<string | null>;
  start(options: SetUpOptions): Promise<SetUp>;
  readonly runsContainers?: boolean;
  readonly usesIdentityCenter?: boolean;
  /** The machine is also removed once, and added again. */
  readonly isOutsideEc2?: boolean;
  /** A second life begins as that row, and changes to this row's arrangement. */
  readonly changesFrom?: RowName;
}

const readVersion = (program: string, args: string[], pattern = /(\d+\.\d+\.\d+\S*)/): string => {
  const output = execFileSync(program, args, { encoding: 'utf8' });
  return pattern.exec(output)?.[1] ?? assert.fail(`${program} names no version: ${output}`);
};

const cometbft = {
  build: async () => readVersion(await cometbftBinary(console.error), ['version']),
};
const prysm = {
  // Only Prysm's own build system fills in `--version`.
  build: async () => {
    const { validator } = await installEthereum(console.error);
    return readVersion('go', ['version', '-m', validator], /\/prysm\/v\d+\s+v(\S+)/);
  },
};
const docker = {
  build: () => {
    installCompose();
    return prysm.build();
  },
  runsContainers: true,
};
const agave = {
  build: async () => {
    assert(isAgaveBuilt(), 'agave is not built. Run: node test/system/clients/solana-build.ts');
    const { lib, validator } = agaveFiles;
    return readVersion('env', [`LD_LIBRARY_PATH=${lib}`, validator, '--version']);
  },
};
const polkadot = {
  build: async () => {
    assert(
      isPolkadotBuilt(),
      'Polkadot is not built. Run: node test/system/clients/polkadot-build.ts',
    );
    const { lib, node } = polkadotFiles;
    return readVersion('env', [`LD_LIBRARY_PATH=${lib}`, node, '--version'], /(\d+\.\d+\.\d+)/);
  },
};
const lnd = {
  build: async () => {
    const folders = await lightningPrograms(console.error);
    return readVersion(`${folders.lnd}/lnd`, ['--version']);
  },
};
const fake = {
  build: async (installation: string) => {
    const file = getFakeClient(installation);
    if (!existsSync(file)) await buildFakeClient(file);
    return null;
  },
};

export const rigRows: Readonly<Record<RowName, RigRow>> = {
  'cometbft-one-node': {
    ...cometbft,
    start: (options) => startCometbft(options, 'one-node'),
    isOutsideEc2: true,
  },
  'cometbft-two-nodes': {
    // The stand-in for cosmovisor is one of the fake clients.
    build: async (installation) => (await fake.build(installation)) ?? cometbft.build(),
    start: (options) => startCometbft(options, 'standby'),
  },
  'cometbft-active-active': {
    ...cometbft,
    start: (options) => startCometbft(options, 'active-active'),
    changesFrom: 'cometbft-two-nodes',
  },
  'ethereum-signer': { ...prysm, start: (options) => startEthereum(options, 'signer') },
  'ethereum-keymanager': { ...prysm, start: (options) => startEthereum(options, 'keymanager') },
  'eth-docker': { ...docker, start: startEthDocker },
  'rocket-pool': { ...docker, start: startRocketPool },
  solana: { ...agave, start: startSolana },
  'near-producer': { ...fake, start: (options) => startNear(options, 'producer') },
  'near-endorser': {
    ...fake,
    start: (options) => startNear(options, 'endorser'),
    usesIdentityCenter: true,
  },
  'polkadot-insert-key': { ...polkadot, start: (options) => startPolkadot(options, 'insert-key') },
  'polkadot-distinct-keys': {
    ...polkadot,
    start: (options) => startPolkadot(options, 'distinct-keys'),
  },
  lightning: { ...lnd, start: startLightning },
};
