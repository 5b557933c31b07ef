import type { Announce } from '../../adapters/power/switch.ts';
import { findNodePower } from '../../core/config/power.ts';
import { BatonError } from '../../core/errors.ts';
import type { Neighbour } from '../../core/failover/fencing/neighbours.ts';
import {
  isArriving,
  isNewHolder,
  listTenures,
  onPoweredOff,
} from '../../core/failover/fencing/power-order.ts';
import type { PowerRequest } from '../../core/safety/power-proof.ts';
import { readNeighbours } from '../queries/neighbours.ts';
import type { ProofSearch } from './proof-search.ts';
import { createAnnouncer, updateOrders } from './record-order.ts';

/**
 * A fence records its order and then reads the neighbours' leases. A move writes its lease and then
 * reads the orders. So at least one of the two sees the other.
 */

/** Why a key that is on its way to the machine delays the first order, or null. */
export const explainArrival = (
  { deps, pass }: ProofSearch,
  neighbours: readonly Neighbour[],
): string | null => {
  if (pass.progress.cutMs !== undefined) return null;
  const known = listTenures(pass.neighbours ?? []);
  const arriving = neighbours.find(
    (neighbour) => isArriving(neighbour, deps.clock.epochMs()) || isNewHolder(neighbour, known),
  );
  return arriving ? `${arriving.config.id} is about to sign on this machine` : null;
};

export const announceCut = (search: ProofSearch, request: PowerRequest): Announce => {
  const { deps, config, lease, report, pass, signal } = search;
  const { neighbours = [], progress } = pass;
  const confirm = async (): Promise<void> => {
    if (neighbours.length === 0 || progress.cutMs !== undefined) return;
    const reason = explainArrival(search, await readNeighbours(deps, config, lease.holder, signal));
    if (reason !== null) throw new BatonError('PowerFailed', reason, { fix: 'baton status' });
  };
  const users = [{ node: lease.holder, lease, report }, ...neighbours];
  const { hasStopFailed } = progress;
  return createAnnouncer(
    deps,
    { request, purpose: 'fence', users, hasStopFailed, confirm },
    signal,
  );
};

/** After the proof `powered-off`, the machine need not wait for the order's time to pass. */
export const recordPoweredOff = async ({
  deps,
  config,
  lease,
  pass,
  signal,
}: ProofSearch): Promise<void> => {
  const power = findNodePower(config, lease.holder);
  if (!power) return;
  const observedMs = deps.clock.epochMs();
  const users = [{ node: lease.holder }, ...(pass.neighbours ?? [])];
  await updateOrders(
    deps,
    { users, observedMs, change: (order) => onPoweredOff(order, power.kind, observedMs) },
    signal,
  );
};
