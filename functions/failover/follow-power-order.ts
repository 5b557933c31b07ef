import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getPowerSwitch } from '../../adapters/power/select.ts';
import type { NodeConfig, ValidatorConfig } from '../../core/config/config.ts';
import { getPowerConfig, isProviderPower } from '../../core/config/power.ts';
import { findNodeSite } from '../../core/config/site.ts';
import type { Neighbour } from '../../core/failover/fencing/neighbours.ts';
import type { PowerCut } from '../../core/failover/fencing/power-on.ts';
import {
  hasExpired,
  isNewHolder,
  onPowerShown,
  type PowerOrder,
} from '../../core/failover/fencing/power-order.ts';
import { isEnded } from '../../core/safety/lease.ts';
import type { Deps } from '../middleware/deps.ts';
import { readNeighbours } from '../queries/neighbours.ts';
import type { PowerOnDeps } from './power-on.ts';
import { recordCut } from './record-cut.ts';
import { replaceMalformedOrder, updateOrders } from './record-order.ts';

/**
 * Follows a power order to its end, because its sender may have finished with another proof, or
 * died. If the order has switched the machine off, this records the cut for `restorePower`.
 */

type FollowDeps = Pick<Deps, PowerOnDeps>;
type User = Omit<Neighbour, 'verdict'>;

/** A fence test waits this long beyond the order's time before it powers the server on itself. */
const testMs = 60_000;

const canSwitch = ({ config, node, lease }: User): boolean =>
  lease !== undefined &&
  !isEnded(lease) &&
  config.nodes.some(({ id, power }) => id === node && power !== false);

/** Only one validator asks the switch: the sender, unless it has left. */
const findFollower = (users: readonly User[], order: PowerOrder): User | undefined => {
  const able = users.filter(canSwitch).sort((a, b) => a.config.id.localeCompare(b.config.id));
  return able.find(({ config }) => config.id === order.validator) ?? able[0];
};

/** Leaves a cut of the same guard process alone, unless it was closed before it had any effect. */
const recordUnlessHandled = async (
  deps: FollowDeps,
  { config, node, lease, report }: User,
  cause: PowerCut['cause'],
  signal: AbortSignal,
): Promise<void> => {
  if (!lease) return;
  const last = await deps.records.machines.readCut(config.id, node, signal);
  const isHandled =
    last &&
    (!last.isClosed || last.startedMs !== undefined || last.failures > 0 || last.hasStopFailed);
  if (isHandled && last.writer === report?.writer) return;
  await recordCut(deps, { config, node, lease, report, cause }, signal);
};

/** The validators that undo a cut which no fence has intended. */
const listRestorers = (order: PowerOrder, follower: User, users: readonly User[]): User[] => {
  // An operator may have turned it off.
  if (order.purpose === 'unknown') return [];
  if (order.purpose === 'test') return [follower];
  return users
    .filter((user) => isNewHolder(user, order.tenures))
    .map((user) => (canSwitch(user) ? user : follower));
};

export const followPowerOrder = async (
  deps: FollowDeps,
  config: ValidatorConfig,
  nodeConfig: NodeConfig,
  signal: AbortSignal,
): Promise<void> => {
  const { records, clock } = deps;
  const node = nodeConfig.id;
  const power = getPowerConfig(nodeConfig);
  if (!power) return;
  const order = await records.orders.readPower(node, signal);
  if (order === null) return replaceMalformedOrder(deps, config.id, node, signal);
  if (!order || order.status === 'closed') return;
  if (order.purpose === 'test' && clock.epochMs() < order.dueMs + testMs) return;
  const [lease, report, neighbours] = await Promise.all([
    deps.lease.read(config.id, signal),
    records.readReport(config.id, node, signal),
    readNeighbours(deps, config, node, signal),
  ]);
  const own = { config, node, lease, report };
  const users = [own, ...neighbours];
  if (!lease || findFollower(users, order) !== own) return;

  const observedMs = clock.epochMs();
  const shown = await getPowerSwitch(deps, power, findNodeSite(config, node))
    .follow({ validator: config.id, node, term: lease.term, power }, signal)
    .catch(logAndReturn(`Reading the power state of ${node}`, 'unknown' as const));
  // Nothing follows the order of a removed node, so it may be months old when the node is added again.
  if (shown === 'off' && !hasExpired(order, power.kind, observedMs)) {
    const cause = order.purpose === 'test' ? 'test' : 'late-order';
    for (const user of listRestorers(order, own, users)) {
      await recordUnlessHandled(deps, user, cause, signal);
    }
    if (order.mayRestart) await recordUnlessHandled(deps, own, undefined, signal);
  }
  const reading = { kind: power.kind, shown, mayBeStale: isProviderPower(power) };
  await updateOrders(
    deps,
    { users, observedMs, change: (stored) => onPowerShown(stored, reading, observedMs) },
    signal,
  );
};
