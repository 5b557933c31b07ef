import { nodeName, type NodeConfig, type ValidatorConfig } from '../../config/config.ts';
import type { NodeId } from '../../safety/ids.ts';
import { isEnded, type Lease } from '../../safety/lease.ts';
import { isMidMove } from '../../safety/resumption.ts';

/**
 * Where a validator should run: which nodes operators prefer, and which machines are drained or
 * full. These rules only choose among nodes. No proof depends on them.
 */

/** `drained` means that Baton has reported the machine as safe to reboot. */
export type DrainState = 'draining' | 'drained';

export interface MachineLoad {
  /** How many other validators the machine holds, or is about to. */
  readonly held: number;
  readonly capacity: number;
}

/** What the table shows about a validator's machines, by node id. Null if it was not read. */
export interface PlacementFacts {
  readonly drains: Readonly<Record<string, DrainState | undefined>> | null;
  /** Only for nodes that state a capacity. */
  readonly loads: Readonly<Record<string, MachineLoad | undefined>> | null;
}

export const unknownPlacement: PlacementFacts = { drains: null, loads: null };

export const isPlacementKnown = ({ drains, loads }: PlacementFacts): boolean =>
  drains !== null && loads !== null;

/** Why a machine takes no validator, however ready its node is. */
export interface Unavailability {
  readonly code: 'Drained' | 'MachineFull';
  readonly reason: string;
  readonly next: string;
}

type Nodes = Pick<ValidatorConfig, 'id' | 'nodes'>;

/** The nodes that take up a place. During a move, either of two may end up with the key. */
export const listOccupiedNodes = (
  config: Pick<ValidatorConfig, 'nodes' | 'custody' | 'holder'>,
  lease: Lease | undefined,
): NodeId[] => {
  if (config.custody === 'gate') return config.nodes.map(({ id }) => id);
  // A prepared validator signs with its own key.
  if (!lease) return config.nodes.filter(({ name }) => name === config.holder).map(({ id }) => id);
  if (isEnded(lease)) return [];
  return isMidMove(lease) ? [...new Set([lease.holder, lease.candidate])] : [lease.holder];
};

/** The candidate of an unfinished move is counted already. */
export const hasPlace = (lease: Lease, node: NodeId): boolean =>
  isMidMove(lease) && node === lease.candidate;

export const adviseRoom = (name: string): string =>
  `Move another validator off ${name} with baton switchover, or raise its capacity and run: baton apply validators.yaml`;

const describeFull = (
  config: Nodes,
  node: NodeId,
  { held, capacity }: MachineLoad,
): Unavailability => ({
  code: 'MachineFull',
  reason: `its machine is full (capacity ${capacity}, in use ${held})`,
  next: adviseRoom(nodeName(config, node)),
});

/**
 * Returns why this node's machine does not take the validator, or null. The holder may always keep
 * the key.
 * @param options.isDown the validator does not sign, so a machine whose drain has not finished is
 * better than none.
 */
export const findUnavailability = (
  { config, drains, loads }: PlacementFacts & { readonly config: Nodes },
  lease: Lease | undefined,
  node: NodeId,
  { isDown }: { readonly isDown: boolean },
): Unavailability | null => {
  if (node === lease?.holder) return null;
  const drain = drains?.[node];
  if (drain === 'drained' || (drain === 'draining' && !isDown)) {
    return {
      code: 'Drained',
      reason: drain === 'drained' ? 'its machine is drained' : 'its machine is being drained',
      next: `baton drain ${nodeName(config, node)} --undo`,
    };
  }
  const load = loads?.[node];
  const isFull = load !== undefined && load.held >= load.capacity;
  return isFull && !(lease && hasPlace(lease, node)) ? describeFull(config, node, load) : null;
};

const findNode = ({ nodes }: Nodes, id: NodeId): NodeConfig | undefined =>
  nodes.find((node) => node.id === id);

export const getPriority = (config: Nodes, id: NodeId): number =>
  findNode(config, id)?.priority ?? 0;

/** 1 for a node at another site than the ones to leave, -1 at the same site, and 0 if unknown. */
const rankSite = (config: Nodes, id: NodeId, leaving: readonly NodeId[]): number => {
  const getSite = (node: NodeId): string | undefined => findNode(config, node)?.labels?.['site'];
  const site = getSite(id);
  const avoided = leaving.flatMap((node) => getSite(node) ?? []);
  if (site === undefined || avoided.length === 0) return 0;
  return avoided.includes(site) ? -1 : 1;
};

/**
 * Orders nodes from best to worst: by priority, then by site, then by height. A stable sort leaves
 * ties in the order of the configuration.
 * @param options.leaving the nodes that the key moves away from.
 */
export const compareNodes =
  (
    config: Nodes,
    {
      leaving,
      reports,
    }: {
      readonly leaving: readonly NodeId[];
      readonly reports: Readonly<Record<string, { readonly height: number | null } | undefined>>;
    },
  ) =>
  (a: NodeId, b: NodeId): number =>
    getPriority(config, b) - getPriority(config, a) ||
    rankSite(config, b, leaving) - rankSite(config, a, leaving) ||
    (reports[b]?.height ?? 0) - (reports[a]?.height ?? 0);

/** The nodes with the highest priority. Empty if the holder is one of them. */
export const listPreferredNodes = (config: Nodes, holder: NodeId): NodeConfig[] => {
  const max = Math.max(...config.nodes.map(({ priority = 0 }) => priority));
  return getPriority(config, holder) === max
    ? []
    : config.nodes.filter(({ priority }) => priority === max);
};

/** The node that the validator is away from, or null if no node has a higher priority. */
export const findPreferredNode = (config: Nodes, holder: NodeId): NodeConfig | null =>
  listPreferredNodes(config, holder)[0] ?? null;
