import type { Timing } from '../safety/timing.ts';

/**
 * What `baton init` writes where `lapsed` is accepted. There the guard itself signs, and closes its
 * gate at once, so the lease needs no time to stop a daemon. It reads and reports no more often.
 */
export const shortLease = { leaseMs: 11_300, stopMs: 300, marginMs: 1_000 } satisfies Partial<
  Record<keyof Timing, number>
>;
