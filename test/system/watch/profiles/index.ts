import { nearProfiles } from './near.ts';
import { polkadotProfiles } from './polkadot.ts';
import type { NetworkProfile } from './profile.ts';

/** In the order of docs/reference/networks.md. */
export const profiles: readonly NetworkProfile[] = [...nearProfiles, ...polkadotProfiles];
