import { unmarshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import type { RentedServer } from '../../../support/power/rented-server.ts';
import type { World } from '../world.ts';

/** Every provider is allowed more time than this, even by a clock that drifts. */
export const timelyMs = 150_000;

/**
 * No key may go to a server that has a power-off order under way. An order counts if it is older than
 * the move's previous step, because a release's write may be delayed after its check.
 * @param servers in the order of the nodes.
 */
export const checkOrders = (world: World, servers: readonly RentedServer[]): void => {
  const steppedMs = new Map<string, number>();
  world.writeListeners.push(({ pk, before, after }) => {
    if (!pk.startsWith(itemKeys.lease('')) || !before || !after) return;
    const previous = unmarshall(before) as Lease;
    const lease = unmarshall(after) as Lease;
    if (lease.attempt === previous.attempt) return;
    const { nowMs } = world.scheduler;
    const sinceMs = steppedMs.get(pk) ?? 0;
    steppedMs.set(pk, nowMs);
    if (lease.releasedTerm === previous.releasedTerm) return;
    const server = servers[world.config.nodes.findIndex(({ id }) => id === lease.holder)];
    const isUnderWay = [...(server?.underWay ?? [])].some(
      ({ target, atMs }) => target === 'off' && atMs < sinceMs && nowMs - atMs < timelyMs,
    );
    if (!isUnderWay) return;
    const { name } = world.machine(lease.holder);
    world.checker.violate(
      `${name} got the key of ${lease.validator} while a power-off was under way`,
    );
  });
};
