import { cometbftMonitor } from './cometbft/monitor.ts';
import { ethereumMonitor } from './ethereum/monitor.ts';
import type { ChainMonitor } from './monitor.ts';
import { nearMonitor } from './near/monitor.ts';
import { polkadotMonitor } from './polkadot/monitor.ts';
import { solanaMonitor } from './solana/monitor.ts';

/**
 * The chains that have duty health, keyed by kind. This is apart from the registry, so that the
 * guard and the failover's functions contain no monitor.
 */
export const monitors: Readonly<Record<string, ChainMonitor>> = {
  cometbft: cometbftMonitor,
  ethereum: ethereumMonitor,
  near: nearMonitor,
  polkadot: polkadotMonitor,
  solana: solanaMonitor,
};
