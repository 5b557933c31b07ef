import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { ExcludedNodes } from '../../core/drain/record.ts';
import { BatonError } from '../../core/errors.ts';
import { countPlacesInUse, type Tenant } from '../../core/failover/placement/capacity.ts';
import type { MachineLoad } from '../../core/failover/placement/placement.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { listMachines } from '../../core/failover/placement/machines.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { Sources } from './sources.ts';
import { readNodesConfig } from './validator.ts';

/** Reads which of a validator's machines are drained or full. */

type LoadSources = Pick<Sources, 'records' | 'lease' | 'clock'>;

export interface LoadReading extends MachineLoad {
  readonly machine: NodeId;
  /** The machine's count of reservations, or null if its item is malformed. */
  readonly count: number | null;
}

/** Somebody else's malformed item must not keep this validator down. */
const skipMalformed =
  <T>(what: string, fallback: T) =>
  (error: unknown): T => {
    if (!(error instanceof BatonError) || error.code !== 'LeaseInvalid') throw error;
    return logAndReturn(`Reading ${what}`, fallback)(error);
  };

/** A drain grants no right to sign, so its malformed record stops only planned moves. */
export const readExcludedFor = (
  { records }: Pick<Sources, 'records'>,
  kind: Plan['kind'],
  signal: AbortSignal,
): Promise<ExcludedNodes> => {
  const excluded = records.drains.readExcluded(signal);
  return kind === 'failover' ? excluded.catch(skipMalformed('the drained machines', {})) : excluded;
};

const memoize = <Key, Value>(read: (key: Key) => Value): ((key: Key) => Value) => {
  const cache = new Map<Key, Value>();
  return (key) => {
    if (!cache.has(key)) cache.set(key, read(key));
    return cache.get(key) as Value;
  };
};

/**
 * Returns the load of these nodes' machines. It omits a node that states no capacity, which costs
 * no read, and a machine that has room for all its validators.
 * @throws BatonError LeaseUnreachable.
 */
export type LoadReader = (
  config: ValidatorConfig,
  nodes: readonly NodeId[],
) => Promise<Record<string, LoadReading | undefined>>;

/** The reader reads each item once, so that a view of the fleet can share it. */
export const createLoadReader = (sources: LoadSources, signal: AbortSignal): LoadReader => {
  const { records, clock } = sources;
  const readConfig = memoize((id: ValidatorId) =>
    readNodesConfig(sources, id, signal).catch(
      skipMalformed(`the configuration of ${id}`, undefined),
    ),
  );
  const readLease = memoize((id: ValidatorId) =>
    sources.lease.read(id, signal).catch(skipMalformed(`the lease of ${id}`, undefined)),
  );
  const readReservations = memoize((machine: NodeId) =>
    records.reservations
      .read(machine, signal)
      .catch(skipMalformed(`the reservations on ${machine}`, undefined)),
  );

  return async (config, nodes) => {
    const limited = config.nodes.filter(
      ({ id, capacity }) => capacity !== undefined && nodes.includes(id),
    );
    if (limited.length === 0) return {};
    const ids = await records.machines
      .readNeighbours(config.id, signal)
      .catch(skipMalformed(`the neighbours of ${config.id}`, []));
    const others = (await Promise.all(ids.map(readConfig))).flatMap((found) => found?.config ?? []);
    const machines = listMachines([config, ...others]);

    const readLoad = async (node: NodeId): Promise<LoadReading | undefined> => {
      const machine = machines.find((entry) => entry.ids.includes(node));
      const sharing = others.filter((other) =>
        other.nodes.some(({ id }) => machine?.ids.includes(id)),
      );
      const capacity = machine?.capacity ?? Infinity;
      if (!machine || sharing.length < capacity) return undefined;
      const reserved = await readReservations(machine.id);
      const tenants = await Promise.all(
        sharing.map(async (other): Promise<Tenant> => ({
          config: other,
          lease: await readLease(other.id),
          reservation: reserved?.byValidator.get(other.id),
        })),
      );
      const held = countPlacesInUse(machine, tenants, clock.epochMs());
      return { machine: machine.id, count: reserved?.count ?? null, held, capacity };
    };
    return Object.fromEntries(
      await Promise.all(limited.map(async ({ id }) => [id, await readLoad(id)] as const)),
    );
  };
};

/** The holder may always keep the key, so its machine is not read. */
export const listStandbyIds = (config: ValidatorConfig, lease: Lease | undefined): NodeId[] =>
  lease ? config.nodes.map(({ id }) => id).filter((id) => id !== lease.holder) : [];
