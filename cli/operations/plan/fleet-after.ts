import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import { hasNodes, type ValidatorConfig } from '../../../core/config/config.ts';
import {
  listPlacementWarnings,
  type PlacementWarning,
} from '../../../core/fleet/placement-warnings.ts';
import { formatNext } from '../../../core/format.ts';
import type { Context } from '../context.ts';
import type { Changes } from './changes.ts';

/** The whole fleet as it will be once a file is applied, including what other files have stored. */

const maxConcurrentReads = 20;

/** The configuration of every validator with nodes, as it will be once the file is applied. */
export const readFleetAfter = async (
  context: Context,
  { changes, kept, monitored }: Changes,
): Promise<ValidatorConfig[]> => {
  const others = await mapConcurrently(kept, maxConcurrentReads, (id) =>
    context.records
      .readConfig(id)
      .catch(logAndReturn(`Reading the configuration of ${id}`, undefined)),
  );
  const unlisted = monitored.filter(({ kind }) => kind === 'kept');
  const prepared = await mapConcurrently(unlisted, maxConcurrentReads, ({ validator }) =>
    context.records.monitored
      .readPrepared(validator)
      .catch(logAndReturn(`Reading the configuration of ${validator}`, undefined)),
  );
  return [...[...changes, ...others, ...monitored].map((entry) => entry?.config), ...prepared]
    .filter((config) => config !== undefined)
    .filter(hasNodes);
};

export const reviewPlacement = async (
  context: Context,
  changes: Changes,
): Promise<PlacementWarning[]> => {
  const fleet = await readFleetAfter(context, changes);
  const hasCapacity = fleet.some(({ nodes }) => nodes.some((node) => node.capacity !== undefined));
  const leases = await mapConcurrently(
    hasCapacity ? fleet : [],
    maxConcurrentReads,
    async ({ id }) => {
      const lease = await context.lease
        .read(id)
        .catch(logAndReturn(`Reading the lease of ${id}`, undefined));
      return [id, lease] as const;
    },
  );
  return listPlacementWarnings(fleet, new Map(leases));
};

export const formatPlacementWarning = ({ message, next }: PlacementWarning): string[] => [
  `Warning: ${message}`,
  formatNext(next),
];
