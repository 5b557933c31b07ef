import { isDeepStrictEqual } from 'node:util';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { requestTimeoutMs, type Announce } from '../../adapters/power/switch.ts';
import { BatonError } from '../../core/errors.ts';
import type { Neighbour } from '../../core/failover/fencing/neighbours.ts';
import {
  addOrder,
  assumeOrder,
  listTenures,
  type PowerOrder,
} from '../../core/failover/fencing/power-order.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import type { PowerRequest } from '../../core/safety/power-proof.ts';
import type { Deps } from '../middleware/deps.ts';

/** Writes the records that keep keys off a machine while an order to its switch is under way. */

type OrderDeps = Pick<Deps, 'records' | 'clock' | 'randomHex'>;
type User = Pick<Neighbour, 'node' | 'lease' | 'report'>;

const revisionBytes = 8;

/** Validators may know one machine under different ids, and each id has a record. */
const listNodeIds = (users: readonly Pick<User, 'node'>[]): NodeId[] => [
  ...new Set(users.map(({ node }) => node)),
];

export interface Announcement {
  readonly request: PowerRequest;
  readonly purpose: PowerOrder['purpose'];
  /** Every validator on the machine, as it was read when the order was decided. */
  readonly users: readonly User[];
  readonly hasStopFailed?: boolean | undefined;
  /** Runs once the order is recorded, and throws if a key has overtaken it. */
  readonly confirm?: () => Promise<unknown>;
}

export const createAnnouncer =
  (deps: OrderDeps, announcement: Announcement, signal: AbortSignal): Announce =>
  async (isOn) => {
    const { records, clock, randomHex } = deps;
    const { request, purpose, users, hasStopFailed } = announcement;
    const { validator, power } = request;
    const revision = randomHex(revisionBytes);
    const sent = { revision, validator, purpose, tenures: listTenures(users), mayRestart: isOn };
    const written: { node: NodeId; order: PowerOrder; previous: PowerOrder | undefined }[] = [];
    // It has its own timeout, because another proof may have cancelled the caller.
    const withdraw = async (): Promise<void> => {
      for (const { node, order, previous } of written) {
        const restored: PowerOrder = previous ?? { ...order, status: 'closed' };
        await records.orders
          .replacePower(node, order, restored, clock.timeout(requestTimeoutMs))
          .catch(logAndReturn(`Withdrawing the power order of ${node}`, false));
      }
    };
    try {
      for (const node of listNodeIds(users)) {
        const stored = await records.orders.readPower(node, signal);
        const previous = stored === null ? assumeOrder(sent, clock.epochMs()) : stored;
        const added = addOrder(previous, sent, { kind: power.kind, nowMs: clock.epochMs() });
        const order = hasStopFailed ? { ...added, mayRestart: false } : added;
        written.push({ node, order, previous });
        if (!(await records.orders.replacePower(node, stored, order, signal))) {
          throw new BatonError('PowerFailed', `the last power order of ${node} has just changed`, {
            reason: 'WriteContention',
            fix: `baton status ${validator}`,
          });
        }
      }
      await announcement.confirm?.();
      signal.throwIfAborted();
    } catch (error) {
      await withdraw();
      throw error;
    }
    return withdraw;
  };

/** Gives a malformed record an end, so that it does not keep keys off the node for ever. */
export const replaceMalformedOrder = async (
  { records, clock, randomHex }: OrderDeps,
  validator: ValidatorId,
  node: NodeId,
  signal: AbortSignal,
): Promise<void> => {
  const order = assumeOrder({ revision: randomHex(revisionBytes), validator }, clock.epochMs());
  await records.orders.replacePower(node, null, order, signal);
};

/**
 * Applies what a switch has shown to the machine's orders. It never rejects, because an order ends
 * by itself.
 * @param update.observedMs when the switch was asked. That says nothing about a later order.
 */
export const updateOrders = async (
  { records, randomHex }: OrderDeps,
  update: {
    readonly users: readonly Pick<User, 'node'>[];
    readonly observedMs: number;
    readonly change: (order: PowerOrder) => PowerOrder;
  },
  signal: AbortSignal,
): Promise<void> => {
  const updateNode = async (node: NodeId): Promise<void> => {
    const stored = await records.orders.readPower(node, signal);
    if (!stored || stored.status === 'closed' || stored.lastMs > update.observedMs) return;
    const changed = update.change(stored);
    if (isDeepStrictEqual(changed, stored)) return;
    const order = { ...changed, revision: randomHex(revisionBytes) };
    await records.orders.replacePower(node, stored, order, signal);
  };
  await Promise.all(
    listNodeIds(update.users).map((node) =>
      updateNode(node).catch(logAndReturn(`Updating the power order of ${node}`, undefined)),
    ),
  );
};
