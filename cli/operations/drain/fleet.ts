import { setMaxListeners } from 'node:events';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { MachineFacts } from '../../../core/drain/obstacles.ts';
import type { DrainRecord } from '../../../core/drain/record.ts';
import type { Frozen } from '../../../core/failover/limits/breaker.ts';
import type { MoveSubject } from '../../../core/failover/assess/plan-moves.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { toMachineFacts } from '../../../core/view/drains.ts';
import { listMonitored, readMonitoredSnapshots } from '../../../functions/queries/monitored.ts';
import { maxWatchShards, readSnapshots } from '../../../functions/queries/snapshot.ts';
import type { Context } from '../context.ts';

export interface FleetState {
  readonly record: DrainRecord;
  /** Every validator that has nodes. */
  readonly configs: readonly ValidatorConfig[];
  readonly subjects: readonly MoveSubject[];
  readonly facts: MachineFacts;
  readonly frozen: Frozen | null;
}

const readMs = durationMs(60_000);
const concurrency = 500;

/**
 * Reads the whole fleet, because any validator may have a node on any machine.
 * @throws BatonError LeaseUnreachable. A malformed item only makes its validator an obstacle.
 */
export const readFleetState = async (context: Context): Promise<FleetState> => {
  const signal = context.clock.timeout(readMs);
  setMaxListeners(0, signal);
  const record = await context.records.drains.read(signal);
  const validators = await context.records.readFleet(signal);
  const withoutLease = await listMonitored(context, validators, signal);
  const [{ all, table, frozen }, monitored] = await Promise.all([
    readSnapshots({ ...context, watchShards: maxWatchShards }, { validators, concurrency }, signal),
    readMonitoredSnapshots(context, { validators: withoutLease, concurrency }, signal),
  ]);
  const failure = [...all, ...monitored]
    .map(({ readErrors }) => readErrors.error)
    .find((error) => error !== undefined && error.code !== 'LeaseInvalid');
  if (failure) throw failure;

  const facts = toMachineFacts(all, monitored, table);
  const subjects = facts.tenants.filter(({ config }) => !facts.unreadable.includes(config.id));
  return { record, configs: facts.tenants.map(({ config }) => config), subjects, facts, frozen };
};
