import { nodeName, type ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { reservationMs } from '../../core/failover/placement/capacity.ts';
import { findUnavailability, hasPlace } from '../../core/failover/placement/placement.ts';
import { hasOverride, type Plan } from '../../core/failover/plan.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { Deps } from '../middleware/deps.ts';
import { createLoadReader, readExcludedFor } from '../queries/placement.ts';
import { requireNoPendingOrder } from '../queries/power-orders.ts';

/** A try fails only if other moves have reserved every free place since it counted them. */
const maxTries = 5;

/**
 * TakeTerm's last step before its write: checks that the candidate's machine is neither drained nor
 * about to lose its power, and reserves a place on it. A drain's "safe to reboot" relies on this read
 * of the exclusions.
 * @throws BatonError MachineUnavailable, after which the workflow assesses the request again.
 */
export const reservePlace = async (
  deps: Pick<Deps, 'records' | 'lease' | 'clock'>,
  move: { readonly config: ValidatorConfig; readonly plan: Plan; readonly lease: Lease },
  signal: AbortSignal,
): Promise<void> => {
  const { config, plan, lease } = move;
  const { candidate, validator } = plan;
  // The conditional write reports what has happened to a lease that no longer matches the plan.
  if (lease.term !== plan.term) return;
  await requireNoPendingOrder(
    deps,
    { config, lease, node: candidate },
    'MachineUnavailable',
    signal,
  );
  if (candidate === lease.holder) return;
  const { records, clock } = deps;
  const name = nodeName(config, candidate);
  const needsPlace = lease.phase === plan.phase && !hasPlace(lease, candidate);
  for (let tries = 1; tries <= maxTries; tries += 1) {
    const [drains, loads] = await Promise.all([
      hasOverride(plan, 'drain') ? {} : readExcludedFor(deps, plan.kind, signal),
      createLoadReader(deps, signal)(config, needsPlace ? [candidate] : []),
    ]);
    const unavailable = findUnavailability({ config, drains, loads }, lease, candidate, {
      isDown: plan.lastResort === true,
    });
    if (unavailable) {
      const message = `${name} cannot take ${validator}: ${unavailable.reason}`;
      throw new BatonError('MachineUnavailable', message, { fix: unavailable.next });
    }
    const load = loads[candidate];
    if (load === undefined || load.count === null) return;
    const { term, claim } = lease;
    const reservation = { term, claim, expiresAtMs: clock.epochMs() + reservationMs };
    const seen = { count: load.count, free: load.capacity - load.held };
    if (await records.reservations.add(load.machine, { validator, reservation }, seen, signal)) {
      return;
    }
  }
  throw new BatonError('MachineUnavailable', `other moves took the free places on ${name} first`, {
    reason: 'WriteContention',
    fix: `baton status ${validator}`,
  });
};
