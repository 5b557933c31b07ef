import { cometbftMonitor } from '../cometbft/observe/monitor.ts';
import { ethereumMonitor } from '../ethereum/observe/monitor.ts';
import type { ChainMonitor } from '../interface/monitor.ts';
import { nearMonitor } from '../near/observe/monitor.ts';
import { polkadotMonitor } from '../polkadot/observe/monitor.ts';
import { solanaMonitor } from '../solana/observe/monitor.ts';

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
