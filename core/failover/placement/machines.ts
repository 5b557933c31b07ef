import type { NodeConfig, ValidatorConfig } from '../../config/config.ts';
import { formatLabel, listLabels, type Label } from '../../config/placement.ts';
import { suggest } from '../../config/suggest.ts';
import { BatonError } from '../../errors.ts';
import { formatList } from '../../format.ts';
import { listMachineKeys } from '../fencing/neighbours.ts';
import { maxShownLength, truncate } from '../../parse.ts';
import type { NodeId, ValidatorId } from '../../safety/ids.ts';

/**
 * Groups the nodes of all validators into machines. Ids and power switches identify a machine.
 * Names do not, because each validator names its nodes by itself.
 */

export type Fleet = readonly Pick<ValidatorConfig, 'id' | 'nodes'>[];

export interface MachineNode {
  readonly validator: ValidatorId;
  readonly node: NodeConfig;
}

export interface Machine {
  /** The first of `ids`. */
  readonly id: NodeId;
  /** Every node id under which it appears, sorted. */
  readonly ids: readonly NodeId[];
  /** The name that most validators use for it. Another machine may have the same one. */
  readonly name: string;
  readonly nodes: readonly MachineNode[];
  /** Every label that a validator gives it. A key is listed twice if validators disagree. */
  readonly labels: readonly Label[];
  /** The lowest that a validator states, or null if none does. */
  readonly capacity: number | null;
}

const toSortedSet = <T extends string>(values: readonly T[]): T[] =>
  [...new Set(values)].toSorted();

/** A tie goes to the first name in alphabetical order. */
const findMostUsedName = (nodes: readonly MachineNode[]): string => {
  const groups = [...Map.groupBy(nodes, ({ node }) => node.name)];
  const [mostUsed] = groups.toSorted(
    ([nameA, a], [nameB, b]) => b.length - a.length || (nameA < nameB ? -1 : 1),
  );
  return (mostUsed as [string, MachineNode[]])[0];
};

const buildMachine = (nodes: readonly MachineNode[]): Machine => {
  const ids = toSortedSet(nodes.map(({ node }) => node.id));
  const labels = new Map(
    nodes.flatMap(({ node }) => listLabels(node)).map((label) => [formatLabel(label), label]),
  );
  const capacities = nodes.flatMap(({ node }) => node.capacity ?? []);
  return {
    id: ids[0] as NodeId,
    ids,
    name: findMostUsedName(nodes),
    nodes,
    labels: [...labels.values()],
    capacity: capacities.length === 0 ? null : Math.min(...capacities),
  };
};

/** In the order in which the fleet first mentions them. */
export const listMachines = (fleet: Fleet): Machine[] => {
  const entries = fleet.flatMap((config) =>
    config.nodes.map((node) => ({
      validator: config.id,
      node,
      keys: listMachineKeys(config, node),
    })),
  );
  // Union-find over the keys.
  const parents = new Map<string, string>();
  const findRoot = (key: string): string => {
    let root = key;
    while (parents.has(root)) root = parents.get(root) as string;
    if (root !== key) parents.set(key, root);
    return root;
  };
  for (const { node, keys } of entries) {
    for (const key of keys) {
      if (findRoot(key) !== findRoot(node.id)) parents.set(findRoot(node.id), findRoot(key));
    }
  }
  return [...Map.groupBy(entries, ({ node }) => findRoot(node.id)).values()].map((group) =>
    buildMachine(group.map(({ validator, node }) => ({ validator, node }))),
  );
};

/** Each node id's machine. */
export const indexMachines = (machines: readonly Machine[]): ReadonlyMap<NodeId, Machine> =>
  new Map(machines.flatMap((machine) => machine.ids.map((id) => [id, machine] as const)));

/** The validators that have a node on one of these machines, sorted. */
export const listValidatorsOn = (machines: readonly Machine[]): ValidatorId[] =>
  toSortedSet(machines.flatMap(({ nodes }) => nodes.map(({ validator }) => validator)));

const findMachine = (machines: readonly Machine[], nameOrId: string): Machine => {
  const byId = machines.find(({ ids }) => ids.includes(nameOrId as NodeId));
  if (byId) return byId;
  const named = machines.filter(({ nodes }) => nodes.some(({ node }) => node.name === nameOrId));
  if (named.length > 1) {
    const uses = named.map(({ id, nodes }) => {
      const user = nodes.find(({ node }) => node.name === nameOrId);
      return `${id} for ${user?.validator}`;
    });
    const message = `${nameOrId} is the name of ${named.length} machines: ${formatList(uses)}`;
    throw new BatonError('InputInvalid', message, {
      fix: 'Name the machine by its id instead.',
    });
  }
  if (named[0]) return named[0];
  const names = toSortedSet(machines.flatMap(({ nodes }) => nodes.map(({ node }) => node.name)));
  const shown = JSON.stringify(truncate(nameOrId, maxShownLength));
  throw new BatonError('InputInvalid', `no node has the name or id ${shown}`, {
    fix:
      suggest(nameOrId, names) ??
      (names.length === 0
        ? 'No validator has nodes yet: baton node add --help'
        : `The nodes are named ${formatList(names)}.`),
  });
};

const findLabelled = (machines: readonly Machine[], wanted: readonly Label[]): Machine[] => {
  const known = toSortedSet(machines.flatMap(({ labels }) => labels.map(formatLabel)));
  const unknown = wanted.map(formatLabel).find((label) => !known.includes(label));
  if (unknown !== undefined) {
    throw new BatonError('InputInvalid', `no node has the label ${unknown}`, {
      field: '--label',
      fix:
        suggest(unknown, known) ??
        (known.length === 0
          ? 'Give the nodes labels in validators.yaml, then: baton apply validators.yaml'
          : `The labels are ${formatList(known)}.`),
    });
  }
  const matches = machines.filter(({ labels }) =>
    wanted.every(({ key }) =>
      labels.some(
        (label) =>
          label.key === key && wanted.some((other) => formatLabel(other) === formatLabel(label)),
      ),
    ),
  );
  if (matches.length > 0) return matches;
  const message = `no machine has all of the labels ${formatList(wanted.map(formatLabel))}`;
  throw new BatonError('InputInvalid', message, {
    field: '--label',
    fix: 'Give fewer labels, or name the machines.',
  });
};

export interface MachineSelector {
  /** Node names or node ids. */
  readonly names?: readonly string[] | undefined;
  /** A machine must match every key. Several values for one key are alternatives. */
  readonly labels?: readonly Label[] | undefined;
}

/**
 * The named machines and those that match the labels, each once. An empty selector selects none.
 * @throws BatonError InputInvalid if a name is unknown or ambiguous, or the labels match nothing.
 */
export const selectMachines = (
  fleet: Fleet,
  { names = [], labels = [] }: MachineSelector,
): Machine[] => {
  const machines = listMachines(fleet);
  const named = names.map((name) => findMachine(machines, name));
  return [...new Set([...named, ...(labels.length === 0 ? [] : findLabelled(machines, labels))])];
};
