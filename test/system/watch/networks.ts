import {
  createCosmosNetwork,
  createFastCosmosNetwork,
  createSubsecondCosmosNetwork,
} from './cosmos-network.ts';
import { createEthereumNetwork } from './ethereum-network.ts';
import { createNearNetwork } from './near-network.ts';
import type { SimulatedNetwork } from './network.ts';
import { createPolkadotNetwork } from './polkadot-network.ts';
import { createSolanaNetwork } from './solana-network.ts';

/** Every simulated network, by name. */
export const networks: Readonly<Record<string, () => SimulatedNetwork>> = {
  cosmos: createCosmosNetwork,
  'cosmos-fast': createFastCosmosNetwork,
  'cosmos-subsecond': createSubsecondCosmosNetwork,
  ethereum: createEthereumNetwork,
  polkadot: createPolkadotNetwork,
  near: createNearNetwork,
  solana: () => createSolanaNetwork('tower'),
  'solana-alpenglow': () => createSolanaNetwork('alpenglow'),
};
