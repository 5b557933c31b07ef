import {
  listObstacles,
  type DrainObstacle,
  type MachineFacts,
  type Tenant,
} from '../drain/obstacles.ts';
import type { DrainProgress, DrainState } from '../drain/progress.ts';
import {
  formatMachineNames,
  getExcludedNodes,
  getRetryCommand,
  getUndoCommand,
  nameList,
  type ListPurpose,
  type Drain,
  type DrainRecord,
} from '../drain/record.ts';
import { getDecisionCommands } from '../approvals/decision.ts';
import { getPrincipalName } from '../safety/approval.ts';
import type { BatchId } from '../safety/ids.ts';
import { dayMs, formatUtc } from '../safety/time.ts';
import type { ProblemKind } from '../problems/kinds.ts';
import { endWithPeriod, formatDuration, formatList, pluralize } from '../format.ts';
import type { MonitoredSnapshot } from './monitored-status.ts';
import { buildNodeViews } from '../problems/nodes.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';

/** Drained machines and running lists of moves, as `baton status` and the console show them. */

export interface DrainView {
  readonly id: BatchId;
  readonly kind: Drain['kind'];
  /** The machines that this drain still excludes. */
  readonly machines: Drain['machines'];
  /** `unknown` if the list is running and its moves could not be read. */
  readonly state: DrainState | 'unknown';
  readonly level: ProblemKind['level'];
  readonly headline: string;
  readonly notes: readonly string[];
  readonly by: string;
  readonly reason: string;
  readonly atMs: number;
  /** Null once the list has ended. */
  readonly progress: MoveCounts | null;
  readonly obstacles: readonly DrainObstacle[];
  readonly commands: readonly { readonly what: string; readonly command: string }[];
}

export interface MoveCounts {
  readonly moved: number;
  readonly total: number;
  readonly wave: number;
  readonly waves: number;
}

/** Such as `amber is` or `amber, birch are`. */
export const formatMachinesAre = (machines: Drain['machines']): string =>
  `${formatMachineNames(machines)} ${new Set(machines.map(({ name }) => name)).size > 1 ? 'are' : 'is'}`;

/** Such as `drain of amber`. */
export const describeOrigin = (drain: Pick<Drain, 'by' | 'atMs' | 'reason'>): string =>
  `Requested by ${getPrincipalName(drain.by)} at ${formatUtc(drain.atMs)}: ${drain.reason}`;

export const countMoves = ({ moves, wave, waves }: DrainProgress): MoveCounts => ({
  moved: moves.filter(({ state }) => state === 'moved').length,
  total: moves.length,
  wave,
  waves,
});

export const formatMoved = ({ moved, total }: MoveCounts): string =>
  `${moved} of ${pluralize(total, 'validator')} moved`;

export const describeRunning = (progress: DrainProgress): string => {
  const counts = countMoves(progress);
  const subject = `The ${nameList(progress.drain)}`;
  if (progress.state === 'awaiting-approval') {
    return `${subject} waits for approval of ${pluralize(counts.total, 'move')}.`;
  }
  if (progress.state === 'checking') return `${subject} is making its last checks.`;
  return `${subject} is in wave ${counts.wave} of ${counts.waves}: ${formatMoved(counts)}.`;
};

const toTenant = (snapshot: ValidatorSnapshot): Tenant[] => {
  const { config, lease, pause: paused, reports, quarantined, pendingOrders, head } = snapshot;
  const silent = buildNodeViews(snapshot).flatMap(({ id, guard }) =>
    guard === 'silent' ? [id] : [],
  );
  return config
    ? [
        {
          config,
          isPrepared: false,
          lease,
          paused,
          reports,
          silent,
          quarantined,
          pendingOrders,
          head,
        },
      ]
    : [];
};

/** What a view of the fleet has already read, so that no drain needs to read the fleet again. */
export const toMachineFacts = (
  snapshots: readonly ValidatorSnapshot[],
  monitored: readonly MonitoredSnapshot[],
  table: { readonly sentence: string; readonly next?: string },
): MachineFacts => ({
  tenants: [
    ...snapshots.flatMap(toTenant),
    ...monitored.flatMap(({ prepared }) =>
      prepared ? [{ config: prepared, isPrepared: true, lease: undefined }] : [],
    ),
  ],
  others: [],
  unreadable: [...snapshots, ...monitored]
    .filter(({ readErrors }) => readErrors.malformed !== null || readErrors.error !== undefined)
    .map(({ validator }) => validator),
  restoredTable: table.next === undefined ? null : { message: table.sentence, next: table.next },
});

export const findObstacles = (
  facts: MachineFacts,
  record: DrainRecord,
  drain: ListPurpose,
): DrainObstacle[] => {
  const ids = new Set(drain.machines.map(({ id }) => id));
  const isTenant = ({ config }: Tenant): boolean => config.nodes.some(({ id }) => ids.has(id));
  const readable = facts.tenants.filter(({ config }) => !facts.unreadable.includes(config.id));
  const tenants = readable.filter(isTenant);
  const others = readable.filter((tenant) => !isTenant(tenant));
  return listObstacles(
    { ...facts, tenants, others },
    { drain, excluded: getExcludedNodes(record) },
  );
};

/** Sums up in one line the validators that only need the drain to be run again. */
export const splitObstacles = <T extends { readonly code: string; readonly validator?: string }>(
  obstacles: readonly T[],
): { left: string | null; others: T[] } => {
  const left = obstacles.flatMap(
    ({ code, validator }) => (code === 'StillHolds' && validator) || [],
  );
  return {
    left: left.length === 0 ? null : `Still to move: ${formatList(left)}.`,
    others: obstacles.filter(({ code }) => code !== 'StillHolds'),
  };
};

type Summary = Omit<DrainView, 'id' | 'kind' | 'machines' | 'notes' | 'by' | 'reason' | 'atMs'>;

const summarizeRunning = (drain: Drain, progress: DrainProgress | undefined): Summary => {
  const commands = [
    { what: 'follow', command: getRetryCommand(drain) },
    { what: 'stop', command: `baton cancel ${drain.id}` },
  ];
  if (!progress) {
    const headline = `The ${nameList(drain)} is running, but its progress cannot be read.`;
    return { state: 'unknown', level: 'look', headline, progress: null, obstacles: [], commands };
  }
  const { state, approval } = progress;
  return {
    state,
    level: approval ? 'act' : 'note',
    headline: describeRunning(progress),
    progress: countMoves(progress),
    obstacles: [],
    commands: [
      ...(approval ? [{ what: 'approve', command: getDecisionCommands(approval).yes }] : []),
      ...commands,
    ],
  };
};

const summarizeEnded = (
  drain: Drain,
  end: NonNullable<Drain['end']>,
  obstacles: readonly DrainObstacle[],
): Summary => {
  const subject = formatMachinesAre(drain.machines);
  const undo = { what: 'undo', command: getUndoCommand(drain.machines) };
  if (end.state === 'safe' && obstacles.length === 0) {
    const headline = `${subject} drained and safe to reboot.`;
    return { state: 'safe', level: 'note', headline, progress: null, obstacles, commands: [undo] };
  }
  const state = end.state === 'safe' ? 'blocked' : end.state;
  return {
    state,
    level: 'look',
    headline: `${subject} excluded, but not safe to reboot.`,
    progress: null,
    obstacles,
    commands: [{ what: 'continue', command: getRetryCommand(drain) }, undo],
  };
};

const describeStop = ({ end }: Drain): string[] =>
  end?.state === 'stopped' || end?.state === 'cancelled'
    ? [`The drain stopped: ${endWithPeriod(end.message)}`]
    : [];

/** The running lists, and the drains that still exclude a machine. Oldest first. */
export const buildDrainViews = (input: {
  readonly record: DrainRecord;
  readonly running: readonly DrainProgress[];
  readonly facts: MachineFacts;
  readonly nowMs: number;
}): DrainView[] => {
  const { record, running, facts, nowMs } = input;
  return record.drains.flatMap((stored): DrainView[] => {
    const machines = stored.machines.filter(({ id }) =>
      record.exclusions.some(({ node, drain }) => node === id && drain === stored.id),
    );
    if (stored.end && machines.length === 0) return [];
    const drain = { ...stored, machines };
    const { id, kind, by, reason, atMs, end } = drain;
    const progress = running.find((entry) => entry.drain.id === id);
    const summary = end
      ? summarizeEnded(drain, end, findObstacles(facts, record, drain))
      : summarizeRunning(drain, progress);
    const { left } = splitObstacles(summary.obstacles);
    const notes = [...describeStop(drain), ...(left === null ? [] : [left])];
    const view = { id, kind, machines, by, reason, atMs, ...summary, notes };
    if (!end || nowMs - atMs < dayMs) return [view];
    const reminder = `Excluded for ${formatDuration(nowMs - atMs)}. Undo the drain if the work is done.`;
    return [{ ...view, level: 'look', notes: [...view.notes, reminder] }];
  });
};
