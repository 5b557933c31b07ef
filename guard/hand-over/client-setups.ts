import type { GuardConfig } from '../config/config.ts';
import { boundSetup } from './bound-unit.ts';
import type { ClientSetup } from './client-setup.ts';
import { cometbftSetup } from './cometbft.ts';

/** The same distinction as between the two drop-ins in guard/systemd/. */
export const getClientSetup = ({ chain }: GuardConfig): ClientSetup =>
  chain.kind === 'cometbft' ? cometbftSetup : boundSetup;
