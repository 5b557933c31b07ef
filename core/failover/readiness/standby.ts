import { dropPeriod } from '../../format.ts';
import { areBuildsCompatible, formatBuild } from '../../guard/builds.ts';
import {
  describeDifferentSettings,
  isKeySetting,
  isNamedByTerm,
  listDifferentSettings,
  type Setting,
} from '../../guard/settings-digest.ts';
import { reportsDistress, reportsNodeFault, hasDistressTrait } from '../../compat/legacy-text.ts';
import type { NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import type { NodeReport } from '../../safety/report.ts';
import type { Outage } from '../../watch/outage.ts';
import { explainPendingOrder } from '../fencing/power-order.ts';
import {
  findUnavailability,
  type PlacementFacts,
  type Unavailability,
} from '../placement/placement.ts';
import { explainInactiveKeys, hasDistinctKeys } from './distinct-keys.ts';
import { explainUnproven, findObservedFault } from './observations.ts';
import { explainStuck } from './stuck-standby.ts';
import type { ValidatorState } from './validator-state.ts';

/**
 * Whether a node is ready to take over. Callers pass the validator's whole state and the kind of
 * move, so that none of them can leave a check out.
 */

export interface NodeFacts extends Pick<
  ValidatorState,
  | 'config'
  | 'reports'
  | 'guardFacts'
  | 'silent'
  | 'quarantined'
  | 'pendingOrders'
  | 'head'
  | 'obstacle'
> {
  readonly lease: Pick<Lease, 'holder'> | undefined;
  /** The move gives other keys than `config` names. ReleaseKey compares the guard's file with those. */
  readonly hasPendingKeys?: boolean;
}

export type StandbyFacts = NodeFacts & Pick<ValidatorState, 'lease' | keyof PlacementFacts>;

export interface MoveKind {
  /** The validator does not sign, so a machine that is being drained is better than none. */
  readonly isDown: boolean;
  /** The holder signs, so the move can wait until the node is exactly as configured. */
  readonly isPlanned: boolean;
  /** A node whose guard has seen that it would not sign must not replace one that may. */
  readonly heedsFaults?: boolean;
  /** The node's guard must share a protocol with the holder's. */
  readonly comparesBuilds: boolean;
  /** The holder is judged as the candidate for a new term, and not as it is now. */
  readonly mayRenewHolder: boolean;
  /** With distinct keys, a healthy standby normally lacks the active ones. Only a move needs them. */
  readonly ignoresKeys?: boolean;
}

export const moveKinds = {
  outage: { isDown: true, isPlanned: false, comparesBuilds: true, mayRenewHolder: true },
  /** An operator's failover of a validator that signs. */
  manual: {
    isDown: false,
    isPlanned: false,
    heedsFaults: true,
    comparesBuilds: true,
    mayRenewHolder: false,
  },
  /** An operator's switchover, which is also how an upgrade crosses several releases. */
  planned: { isDown: false, isPlanned: true, comparesBuilds: false, mayRenewHolder: false },
  /** The move is decided, or none is intended. Only the node's own health counts. */
  none: {
    isDown: false,
    isPlanned: false,
    comparesBuilds: false,
    mayRenewHolder: false,
    ignoresKeys: true,
  },
} as const satisfies Record<string, MoveKind>;

interface StandbyPrecondition {
  readonly gate: string;
  readonly seen: string;
  readonly required: string;
  /** Why this node cannot take over, or null if the precondition is met. */
  readonly why: string | null;
}

const checkMachine = ({ code, reason }: Unavailability): StandbyPrecondition => ({
  ...(code === 'Drained'
    ? { gate: 'drain', required: 'not drained' }
    : { gate: 'capacity', required: 'a free place' }),
  seen: reason,
  why: reason,
});

const explainObserved = (facts: NodeFacts, node: NodeId, move: MoveKind): string | null => {
  if (move.isDown && !move.heedsFaults) return null;
  const fault = move.heedsFaults ? findObservedFault(facts, node) : null;
  const reason = move.isPlanned ? explainUnproven(facts, node) : fault;
  return reason && dropPeriod(reason);
};

const checkHealth = (facts: NodeFacts, node: NodeId, move: MoveKind): StandbyPrecondition[] => {
  const { config, lease, reports, head, obstacle } = facts;
  const report = reports[node];
  if (!report) {
    return [
      {
        gate: 'reported',
        seen: 'no report',
        required: 'a report',
        why: 'its guard has never reported',
      },
    ];
  }
  const { maxLag, minDiskFreeBytes } = config.policy;
  const { synced, height, diskFreeBytes } = report;
  const build = move.comparesBuilds ? lease && reports[lease.holder]?.build : undefined;
  const silent = facts.silent.includes(node);
  const isRenewal = move.mayRenewHolder && node === lease?.holder;
  // ReleaseKey quarantines the holder before the release, which may then fail.
  const quarantined = !isRenewal && facts.quarantined.includes(node);
  // A new term is exactly what a holder needs whose record is lost, or whose file has changed.
  const refusesTerm = hasDistressTrait(report, 'rejectsTerm');
  const isCured =
    isRenewal && (hasDistressTrait(report, 'needsTerm') || (move.isPlanned && refusesTerm));
  const distress = reportsNodeFault(report) && !isCured ? report.distress : null;
  // Until the enrolment, a guard has only its file.
  const enrolledBuild = lease ? report.build : '';
  // An emergency needs only a node that can sign.
  const canSignDespite = (setting: Setting): boolean =>
    setting === 'onControlPlaneLoss' ||
    isNamedByTerm(enrolledBuild, setting) ||
    (facts.hasPendingKeys === true && isKeySetting(setting));
  // With distinct keys it may sign already, and correcting its file would interrupt that.
  const canWait = move.isPlanned && !isRenewal && !reportsDistress(report, 'KeysActive');
  const differences = listDifferentSettings(config, report.build).filter(
    (setting) => canWait || !canSignDespite(setting),
  );
  const misconfigured =
    differences.length === 0
      ? null
      : describeDifferentSettings(config.id, differences, enrolledBuild);
  const behind = height === null ? null : (head ?? height) - height;
  const unsynced =
    height === null
      ? `its guard gets no height from it: start its client if it was stopped, or check its address in /etc/baton/${config.id}.json`
      : 'it is not synced';
  const diskFull = diskFreeBytes !== null && diskFreeBytes < minDiskFreeBytes;
  const order = explainPendingOrder(facts.pendingOrders, node);
  const observed = explainObserved(facts, node, move);
  return [
    { gate: 'reported', seen: `report ${report.sequence}`, required: 'a report', why: null },
    ...(order === null
      ? []
      : [{ gate: 'order', seen: 'an order is under way', required: 'no order', why: order }]),
    {
      gate: 'quarantine',
      seen: quarantined ? 'fenced, and not readmitted' : 'none',
      required: 'none',
      why: quarantined ? 'it was fenced and has not rejoined yet' : null,
    },
    {
      gate: 'distress',
      seen: distress ?? misconfigured ?? 'none',
      required: 'none',
      why: distress === null ? misconfigured : `its guard reports: ${dropPeriod(distress)}`,
    },
    {
      gate: 'synced',
      seen: String(synced),
      required: 'true',
      why: synced ? null : unsynced,
    },
    {
      gate: 'height',
      seen: String(height),
      required: 'a height',
      why: height === null ? 'it reports no height' : null,
    },
    {
      gate: 'lag',
      seen: `${behind ?? '?'} behind head ${head ?? '?'}`,
      required: `at most ${maxLag}`,
      why:
        (behind ?? 0) > maxLag
          ? `it is ${behind} behind the head, at most ${maxLag} allowed`
          : null,
    },
    ...(!obstacle
      ? []
      : [
          {
            gate: 'progress',
            seen: `at ${height ?? '?'}`,
            required: `past ${obstacle.height}`,
            why: explainStuck(report, obstacle),
          },
        ]),
    {
      gate: 'disk',
      seen: `${diskFreeBytes ?? '?'} bytes free`,
      required: `${minDiskFreeBytes} bytes`,
      why: diskFull ? `${diskFreeBytes} bytes of disk are free, ${minDiskFreeBytes} needed` : null,
    },
    {
      gate: 'build',
      seen: formatBuild(report.build),
      required: build === undefined ? 'any' : `works with ${formatBuild(build)}`,
      why:
        build !== undefined && !areBuildsCompatible([report.build, build])
          ? `its guard is build ${formatBuild(report.build)}, but the holder's is ${formatBuild(build)}`
          : null,
    },
    ...(observed === null
      ? []
      : [{ gate: 'observed', seen: observed, required: 'seen to work', why: observed }]),
    {
      gate: 'alive',
      seen: silent ? 'no new reports' : 'new reports',
      required: 'new reports',
      why: silent ? 'its guard is silent' : null,
    },
  ];
};

/** What a node cannot show while its guard keeps it stopped. */
const gatesOfRunningNode: readonly string[] = ['synced', 'height'];

/** With distinct keys it may be the only node that can sign, and only a term starts it. */
const awaitsTerm = ({ lease }: NodeFacts, report: NodeReport, move: MoveKind): boolean => {
  if (move.isPlanned) return false;
  if (report.node !== lease?.holder) return reportsDistress(report, 'StoppedWithKeys');
  // The guard of a holder may report why it has given up its term instead.
  return move.mayRenewHolder && !report.signing;
};

const checkNode = (facts: NodeFacts, node: NodeId, move: MoveKind): StandbyPrecondition[] => {
  const report = facts.reports[node];
  if (!report || !hasDistinctKeys(facts.config)) return checkHealth(facts, node, move);
  if (awaitsTerm(facts, report, move)) {
    const distress = reportsDistress(report, 'StoppedWithKeys') ? null : report.distress;
    const reports = { ...facts.reports, [node]: { ...report, distress } };
    return checkHealth({ ...facts, reports }, node, move).filter(
      ({ gate }) => !gatesOfRunningNode.includes(gate),
    );
  }
  const health = checkHealth(facts, node, move);
  if (move.ignoresKeys || node === facts.lease?.holder) return health;
  const others = facts.config.nodes
    .filter(({ id }) => id !== node && id !== facts.lease?.holder && !facts.silent.includes(id))
    .map(({ id }) => facts.reports[id]);
  const why = explainInactiveKeys(report, others);
  return [
    ...health,
    { gate: 'keys', seen: why ?? 'no obstacle', required: 'active session keys', why },
  ];
};

/**
 * Quarantine and silence come first, because a silent guard's last report does not describe its
 * node's current state.
 */
const findNotReadyReason = (preconditions: readonly StandbyPrecondition[]): string | null => {
  const failed = preconditions.filter(({ why }) => why !== null);
  const first = failed.find(({ gate }) => gate === 'quarantine' || gate === 'alive') ?? failed[0];
  return first?.why ?? null;
};

export interface Readiness {
  readonly preconditions: readonly StandbyPrecondition[];
  /** Why the node cannot take over, or null. */
  readonly reason: string | null;
  readonly unavailable: Unavailability | null;
}

export const getReadiness = (state: StandbyFacts, node: NodeId, move: MoveKind): Readiness => {
  const unavailable = findUnavailability(state, state.lease, node, move);
  const preconditions = unavailable ? [checkMachine(unavailable)] : checkNode(state, node, move);
  return { preconditions, reason: findNotReadyReason(preconditions), unavailable };
};

/** No standby is ready, but one would be with the active keys. That is normal with distinct keys. */
export const lacksOnlyActiveKeys = (state: StandbyFacts): boolean => {
  const hasReady = (move: MoveKind): boolean =>
    state.config.nodes.some(
      ({ id }) => id !== state.lease?.holder && getReadiness(state, id, move).reason === null,
    );
  return !hasReady(moveKinds.manual) && hasReady({ ...moveKinds.manual, ignoresKeys: true });
};

/** For a node whose place on its machine is reserved, or does not matter. */
export const explainNotReady = (facts: NodeFacts, node: NodeId, move: MoveKind): string | null =>
  findNotReadyReason(checkNode(facts, node, move));

/**
 * The least that the chain has reached, for a reader that cannot probe it. A dead holder's last
 * height counts, or its only standby would be compared with itself.
 * An idle standby reports every 30 s, so pass reports from before the one that is judged.
 */
export const estimateHead = (
  { config, lease, reports, silent }: Pick<NodeFacts, 'config' | 'lease' | 'reports' | 'silent'>,
  outage: Outage | undefined,
): number | null => {
  const heights = config.nodes
    .filter(({ id }) => id === lease?.holder || !silent.includes(id))
    .flatMap(({ id }) => reports[id]?.height ?? []);
  if (outage?.state === 'failing' && outage.head !== null) heights.push(outage.head);
  return heights.length === 0 ? null : Math.max(...heights);
};
