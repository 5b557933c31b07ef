import { existsSync } from 'node:fs';
import { cometbftBinary } from '../../../../local/testnet/binary.ts';
import type { RowName } from '../../../support/life-cycle/rows.ts';
import { lightningPrograms } from '../../clients/lightning-net.ts';
import { isAgaveBuilt } from '../../clients/solana-build.ts';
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
  /** Builds the programs beforehand, because the run itself has no network. */
  readonly build: (installation: string) => Promise<unknown>;
  start(options: SetUpOptions): Promise<SetUp>;
  readonly runsContainers?: boolean;
  readonly usesIdentityCenter?: boolean;
  /** The machine is also removed once, and added again. */
  readonly isOutsideEc2?: boolean;
  /** A fake stands in for the client that the manual names, so the result is not recorded. */
  readonly lacksRealClient?: boolean;
}

const cometbft = { build: () => cometbftBinary(console.error) };
const prysm = { build: () => installEthereum(console.error) };
const docker = { build: () => prysm.build().then(installCompose), runsContainers: true };
const fake = {
  build: async (installation: string) => {
    const file = getFakeClient(installation);
    if (!existsSync(file)) await buildFakeClient(file);
  },
};

export const rigRows: Readonly<Record<RowName, RigRow>> = {
  'cometbft-one-node': {
    ...cometbft,
    start: (options) => startCometbft(options, 'one-node'),
    isOutsideEc2: true,
  },
  'cometbft-two-nodes': { ...cometbft, start: (options) => startCometbft(options, 'standby') },
  'cometbft-active-active': {
    ...cometbft,
    start: (options) => startCometbft(options, 'active-active'),
  },
  'ethereum-signer': { ...prysm, start: (options) => startEthereum(options, 'signer') },
  'ethereum-keymanager': { ...prysm, start: (options) => startEthereum(options, 'keymanager') },
  'eth-docker': { ...docker, start: startEthDocker },
  'rocket-pool': { ...docker, start: startRocketPool },
  solana: { ...fake, start: startSolana, lacksRealClient: !isAgaveBuilt() },
  'near-producer': { ...fake, start: (options) => startNear(options, 'producer') },
  'near-endorser': {
    ...fake,
    start: (options) => startNear(options, 'endorser'),
    usesIdentityCenter: true,
  },
  'polkadot-insert-key': { ...fake, start: (options) => startPolkadot(options, 'insert-key') },
  'polkadot-distinct-keys': {
    ...fake,
    start: (options) => startPolkadot(options, 'distinct-keys'),
  },
  lightning: { build: () => lightningPrograms(console.error), start: startLightning },
};
