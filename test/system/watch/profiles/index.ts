import { cometbftProfiles } from './cometbft.ts';
import { ethereumProfiles } from './ethereum.ts';
import { nearProfiles } from './near.ts';
import { polkadotProfiles } from './polkadot.ts';
import type { NetworkProfile } from './profile.ts';
import { solanaProfiles } from './solana.ts';

/** In the order of docs/reference/networks.md. */
export const profiles: readonly NetworkProfile[] = [
  ...cometbftProfiles,
  ...ethereumProfiles,
  ...solanaProfiles,
  ...nearProfiles,
  ...polkadotProfiles,
];
