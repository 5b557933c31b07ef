import * as z from 'zod';
import type { ValidatorConfig } from '../config/config.ts';
import type { Machine } from '../fleet/machines.ts';
import { executionName, term } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import { listOccupiedNodes } from './placement.ts';

/**
 * Counts the places that are in use on a machine. The leases show who holds a place. A reservation
 * only covers the moment between a move's count and its write to the lease, so nothing releases it.
 */

/** Longer than one invocation of TakeTerm, which reserves again when it is retried. */
export const reservationMs = 35_000;

export const reservation = z.object({
  /** The lease as it was before the move. */
  term,
  claim: executionName,
  /** This compares the clocks of two functions, which is safe: no proof depends on capacity. */
  expiresAtMs: z.number(),
});
export type Reservation = z.infer<typeof reservation>;

/** Another validator with a node on the machine. */
export interface Tenant {
  readonly config: ValidatorConfig;
  readonly lease: Lease | undefined;
  /** Must be read before the lease, or a move could be missed in both. */
  readonly reservation: Reservation | undefined;
}

const isReserved = ({ lease, reservation: reserved }: Tenant, nowMs: number): boolean =>
  reserved !== undefined &&
  reserved.term === lease?.term &&
  reserved.claim === lease.claim &&
  nowMs < reserved.expiresAtMs;

export const countPlacesInUse = (
  machine: Pick<Machine, 'ids'>,
  tenants: readonly Tenant[],
  nowMs: number,
): number =>
  tenants.filter(
    (tenant) =>
      listOccupiedNodes(tenant.config, tenant.lease).some((id) => machine.ids.includes(id)) ||
      isReserved(tenant, nowMs),
  ).length;
