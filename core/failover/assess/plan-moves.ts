import { nodeName, type ValidatorConfig } from '../../config/config.ts';
import type { FactsByNode } from '../../guard/facts.ts';
import type { Machine } from '../placement/machines.ts';
import { getPrincipalName } from '../../safety/approval.ts';
import type { NodeId, Term, ValidatorId } from '../../safety/ids.ts';
import { endClaim, type Lease } from '../../safety/lease.ts';
import type { NodeReport } from '../../safety/report.ts';
import { assignPlaces } from '../placement/assign-places.ts';
import { findOwnKeyRefusal } from './candidate.ts';
import { getFleetOccupancy } from '../placement/capacity.ts';
import {
  adviseRoom,
  compareNodes,
  listOccupiedNodes,
  listPreferredNodes,
  type PlacementFacts,
} from '../placement/placement.ts';
import type { PendingOrders } from '../fencing/power-order.ts';
import { getReadiness, moveKinds } from '../readiness/standby.ts';
import { endWithPeriod } from '../../format.ts';

/**
 * Plans a list of moves, with the readiness checks and the ranking of Assess. Each move is still
 * assessed by its own execution.
 */

/** What is known about one validator. Without reports, it only counts towards capacities. */
export interface MoveSubject {
  readonly config: ValidatorConfig;
  /** Undefined for a prepared or an active-active validator. */
  readonly lease: Lease | undefined;
  readonly paused?: { readonly by: string; readonly reason: string } | null | undefined;
  readonly reports?: Readonly<Record<string, NodeReport | undefined>>;
  readonly guardFacts?: FactsByNode | undefined;
  readonly silent?: readonly string[];
  readonly quarantined?: readonly NodeId[];
  readonly pendingOrders?: PendingOrders | undefined;
  readonly head?: number | null;
}

export type MoveGoal = (
  | {
      /** A drain plans switchovers, and a lost machine failovers. */
      readonly kind: 'drain' | 'lost-machine';
      /** Every node id of the machines to leave. */
      readonly nodes: readonly NodeId[];
      /** If set, the validators may move only to the machine with this node id. */
      readonly to?: NodeId | undefined;
    }
  | { readonly kind: 'return' }
  | {
      readonly kind: 'upgrade';
      /** The validators to move, each with the nodes that may take it. */
      readonly targets: ReadonlyMap<ValidatorId, readonly NodeId[]>;
    }
) & {
  /** If set, only these validators are planned. */
  readonly validators?: readonly ValidatorId[] | undefined;
};

export interface ProposedMove {
  readonly validator: ValidatorId;
  readonly from: NodeId;
  readonly to: NodeId;
  /** The lease's term before the move. */
  readonly term: Term;
}

export const blockedMoveCodes = [
  'ActiveActive',
  'NotEnrolled',
  'Paused',
  'Unsettled',
  'OwnKey',
  'NoStandby',
  'NotReady',
  'Drained',
  'MachineFull',
] as const;

export interface BlockedMove {
  readonly validator: ValidatorId;
  /** The node that it would have to leave. */
  readonly node: NodeId;
  readonly code: (typeof blockedMoveCodes)[number];
  readonly message: string;
  readonly next: string;
}

export interface MovePlan {
  /** Both lists are sorted by validator. One that need not move is in neither. */
  readonly moves: readonly ProposedMove[];
  readonly blocked: readonly BlockedMove[];
}

type Obstruction = Pick<BlockedMove, 'code' | 'message' | 'next'>;

interface Planner {
  readonly goal: MoveGoal;
  readonly drains: PlacementFacts['drains'];
  readonly getMachine: (node: NodeId) => Machine | undefined;
  readonly isLeaving: (node: NodeId) => boolean;
}

const listConsidered = (planner: Planner, config: ValidatorConfig, holder: NodeId): NodeId[] => {
  const { goal, getMachine, isLeaving } = planner;
  if (goal.kind === 'return') return listPreferredNodes(config, holder).map(({ id }) => id);
  const nodes = config.nodes.map(({ id }) => id);
  if (goal.kind === 'upgrade') {
    return nodes.filter((id) => id !== holder && goal.targets.get(config.id)?.includes(id));
  }
  return nodes
    .filter((id) => !isLeaving(id))
    .filter((id) => goal.to === undefined || getMachine(id) === getMachine(goal.to));
};

/** The node that the validator must leave, or undefined if it can stay. */
const findSource = (planner: Planner, subject: MoveSubject): NodeId | undefined => {
  const { goal, isLeaving } = planner;
  const { config, lease } = subject;
  if (goal.validators && !goal.validators.includes(config.id)) return undefined;
  const occupied = listOccupiedNodes(config, lease);
  if ('nodes' in goal) return occupied.find(isLeaving);
  const [holder] = config.custody === 'gate' ? [] : occupied;
  return holder && listConsidered(planner, config, holder).length > 0 ? holder : undefined;
};

/** What keeps the validator from moving to any node. */
const findObstruction = (subject: MoveSubject, source: NodeId): Obstruction | null => {
  const { config, lease, paused, reports = {} } = subject;
  const { id } = config;
  if (config.custody === 'gate') {
    const message = `${id} signs active-active, and its member on ${nodeName(config, source)} cannot be moved.`;
    return { code: 'ActiveActive', message, next: `baton gate show ${id}` };
  }
  if (!lease) {
    const message = `${id} is not enrolled, and signs with its own key on ${nodeName(config, source)}.`;
    return { code: 'NotEnrolled', message, next: `baton doctor ${id}` };
  }
  if (paused) {
    const message = `${id} is paused by ${getPrincipalName(paused.by)}: ${endWithPeriod(paused.reason)}`;
    return { code: 'Paused', message, next: `baton resume ${id}` };
  }
  if (lease.phase !== 'HELD') {
    const message =
      lease.claim === endClaim
        ? `An operator is ending the lease of ${id}.`
        : `The last move of ${id} has not finished: term ${lease.term} is ${lease.phase}.`;
    return { code: 'Unsettled', message, next: `baton status ${id}` };
  }
  const ownKey = findOwnKeyRefusal({ config, reports }, lease);
  return ownKey && { code: 'OwnKey', message: ownKey.sentence, next: ownKey.next };
};

const refuseNoStandby = ({ goal, getMachine }: Planner, { id }: ValidatorConfig): Obstruction => {
  const to = 'nodes' in goal ? goal.to : undefined;
  return {
    code: 'NoStandby',
    message:
      to === undefined
        ? `${id} has no node on another machine.`
        : `${id} has no standby on ${getMachine(to)?.name ?? to}.`,
    next: 'Add a node to validators.yaml, then: baton node add NODE && baton apply validators.yaml',
  };
};

/** The nodes that could take over if their machines have room, best first, or why none can. */
const listTargets = (
  planner: Planner,
  subject: MoveSubject,
  lease: Lease,
): NodeId[] | Obstruction => {
  const { config, reports = {}, silent = [], quarantined = [], head = null } = subject;
  const { goal, drains } = planner;
  const move = goal.kind === 'lost-machine' ? moveKinds.outage : moveKinds.planned;
  const { guardFacts } = subject;
  const facts = { config, lease, reports, guardFacts, silent, quarantined, head, obstacle: null };
  // The plan shares out the free places itself.
  const state = { ...facts, pendingOrders: subject.pendingOrders, drains, loads: {} };
  const compare = compareNodes(config, { leaving: [lease.holder], reports });
  const isDraining = (node: NodeId): number => Number(drains?.[node] !== undefined);
  const standbys = listConsidered(planner, config, lease.holder)
    .sort((a, b) => isDraining(a) - isDraining(b) || compare(a, b))
    .map((node) => ({ node, ...getReadiness(state, node, move) }));
  if (standbys.length === 0) return refuseNoStandby(planner, config);
  const ready = standbys.filter(({ reason }) => reason === null).map(({ node }) => node);
  if (ready.length > 0) return ready;
  const reasons = standbys.map(({ node, reason }) => `${nodeName(config, node)}: ${reason}`);
  const drained = standbys.every(({ unavailable }) => unavailable) && standbys[0]?.unavailable;
  return {
    code: drained ? 'Drained' : 'NotReady',
    message: `No node can take ${config.id} (${reasons.join('; ')}).`,
    next: drained ? drained.next : `baton doctor ${config.id}`,
  };
};

/**
 * A place that one of the moves frees is not used for another, so the moves can run in any order.
 * @param fleet every validator that has a node on a machine involved, so that its load is known.
 */
export const planMoves = (
  fleet: readonly MoveSubject[],
  goal: MoveGoal,
  drains: PlacementFacts['drains'],
): MovePlan => {
  const { getMachine, listHeld } = getFleetOccupancy(fleet);
  const leaving = new Set('nodes' in goal ? goal.nodes.map(getMachine) : []);
  leaving.delete(undefined);
  const isLeaving = (node: NodeId): boolean => leaving.has(getMachine(node));
  const planner = { goal, drains, getMachine, isLeaving };

  const subjects = fleet
    .toSorted((a, b) => (a.config.id < b.config.id ? -1 : 1))
    .flatMap((subject) => {
      const source = findSource(planner, subject);
      if (source === undefined) return [];
      // A validator without a lease has an obstruction.
      const lease = subject.lease as Lease;
      const targets = findObstruction(subject, source) ?? listTargets(planner, subject, lease);
      return [{ config: subject.config, lease, source, targets }];
    });
  const getHeld = (machine: Machine | undefined): number => listHeld(machine).length;
  const getCapacity = (machine: Machine | undefined): number => machine?.capacity ?? Infinity;
  const places = assignPlaces(
    subjects.map(({ targets }) => (Array.isArray(targets) ? targets.map(getMachine) : [])),
    (machine) => getCapacity(machine) - getHeld(machine),
  );

  const moves: ProposedMove[] = [];
  const blocked: BlockedMove[] = [];
  for (const [index, { config, lease, source, targets }] of subjects.entries()) {
    const validator = config.id;
    if (!Array.isArray(targets)) {
      blocked.push({ validator, node: source, ...targets });
      continue;
    }
    const to = targets.find((node) => getMachine(node) === places[index]);
    if (to !== undefined) {
      moves.push({ validator, from: source, to, term: lease.term });
      continue;
    }
    const reasons = targets.map((node) => {
      const machine = getMachine(node);
      const held = getHeld(machine);
      return `${nodeName(config, node)}: capacity ${getCapacity(machine)}, in use ${held}, planned ${places.filter((place) => place === machine).length}`;
    });
    blocked.push({
      validator,
      node: source,
      code: 'MachineFull',
      message: `No machine has room for ${validator} (${reasons.join('; ')}).`,
      next: adviseRoom(nodeName(config, targets[0] as NodeId)),
    });
  }
  return { moves, blocked };
};
