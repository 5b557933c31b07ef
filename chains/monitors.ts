import type { ChainMonitor } from './monitor.ts';

/**
 * The chains that have duty health, keyed by kind. This is apart from the registry, so that the
 * guard and the failover's functions contain no monitor.
 */
export const monitors: Readonly<Record<string, ChainMonitor>> = {};
