import { unmarshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import type { DrainRecord } from '../../../../core/drain/record.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import type { Table, TableWrite } from '../cloud/table.ts';
import type { Machine } from '../node/machine.ts';

/** The invariants of machines, which no single validator's checker can see. */

/** True from "safe to reboot" until the drain is undone. */
export const isDeclaredSafe = (table: Table, node: string): boolean => {
  const item = table.items.get(itemKeys.drains());
  const record = item && (unmarshall(item) as DrainRecord);
  return record?.exclusions.find((entry) => entry.node === node)?.safeSinceMs !== undefined;
};

const listLeases = (table: Table, { host }: Machine): Lease[] =>
  host.nodes.flatMap(({ options }) => {
    const item = table.items.get(itemKeys.lease(options.config.id));
    return item ? [unmarshall(item) as Lease] : [];
  });

/** The unfinished moves of other validators, each of which keeps a place on the machine. */
export const countArrivals = (table: Table, machine: Machine): number =>
  listLeases(table, machine).filter(
    ({ validator, phase, holder, candidate }) =>
      validator !== machine.options.config.id &&
      (phase === 'FENCING' || phase === 'FENCED') &&
      holder !== machine.id &&
      candidate === machine.id,
  ).length;

/** How many more keys the machine may hold. */
export const countFreePlaces = (table: Table, machine: Machine): number => {
  const { capacity } = machine.options.node;
  if (capacity === undefined) return Infinity;
  return capacity - listLeases(table, machine).filter(({ holder }) => holder === machine.id).length;
};

/** Approvers were told that the machine is drained, and have let a key go there. */
const isDrainOverridden = ({ items }: Table, { name }: Machine): boolean =>
  [...items].some(
    ([pk, item]) =>
      pk.startsWith(itemKeys.approval('')) &&
      item['state']?.S === 'approved' &&
      item['sentence']?.S?.includes(`${name} is drained`),
  );

const findViolation = (table: Table, machine: Machine): string | null => {
  const { id, name, host } = machine;
  if (countFreePlaces(table, machine) < 0) return `${name} holds more keys than its capacity`;
  if (!isDeclaredSafe(table, id) || isDrainOverridden(table, machine)) return null;
  const lease = listLeases(table, machine).find(
    ({ holder, candidate, phase }) => holder === id || (phase !== 'HELD' && candidate === id),
  );
  if (lease) return `${name} is safe to reboot, and ${lease.validator} is there or on its way`;
  return host.nodes.some((node) => node.canSign()) ? `${name} is safe to reboot, and signs` : null;
};

/** Returns a listener for the table's writes. */
export const createMachineChecker =
  (table: Table, machines: readonly Machine[], violate: (description: string) => void) =>
  ({ pk }: TableWrite): void => {
    if (pk !== itemKeys.drains() && !pk.startsWith(itemKeys.lease(''))) return;
    for (const machine of machines) {
      const violation = findViolation(table, machine);
      if (violation !== null) violate(violation);
    }
  };
