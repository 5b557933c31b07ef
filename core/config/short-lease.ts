import type { Timing } from '../safety/timing.ts';

/**
 * The timing that `baton init` writes if `lapsed` is accepted. The guard is then the signer and
 * closes its gate immediately, so the lease needs no time for stopping a daemon. The guard does not
 * read or report more often because of it.
 */
export const shortLease = { leaseMs: 11_300, stopMs: 300, marginMs: 1_000 } satisfies Partial<
  Record<keyof Timing, number>
>;
