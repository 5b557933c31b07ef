import * as z from 'zod';
import { isUpgradeList } from '../compat/legacy-text.ts';
import { namedNode } from '../failover/plan.ts';
import { batchId, nodeId, validatorId, type BatchId, type NodeId } from '../safety/ids.ts';
import { toOneLine } from '../safety/text.ts';
import { formatList } from '../format.ts';

/**
 * The drained machines, and the lists of moves that Watch drives. One item holds them all, so that
 * Assess, TakeTerm and an idle Watch each need one read. It only removes candidates, and never
 * grants a right to sign.
 */

const line = z.string().overwrite(toOneLine);

/**
 * - `safe`: the machines are safe to reboot.
 * - `done`: a return has made all its moves.
 * - `blocked`: no move failed, but something still depends on a machine.
 * - `stopped`: a failure, denial, expiry, pause or freeze.
 * - `cancelled`: an operator stopped it.
 */
export const drainEndStates = ['safe', 'done', 'blocked', 'stopped', 'cancelled'] as const;

const drainEnd = z.object({
  state: z.enum(drainEndStates),
  atMs: z.number(),
  message: line,
  /** The command to run next. */
  next: line,
  /** The validator whose move stopped the list. */
  failed: validatorId.optional(),
});
export type DrainEnd = z.infer<typeof drainEnd>;

/** A drain, a return to the preferred nodes, or an upgrade's moves. Its moves are in the batch with the same id. */
const drain = z.object({
  id: batchId,
  kind: z.enum(['drain', 'return']),
  /** One entry for each node id. Empty for a return. */
  machines: z.array(namedNode),
  by: line,
  reason: line,
  atMs: z.number(),
  /** How many moves, from the start of the list, have had their turn. */
  started: z.number().int().min(0),
  /** When `started` last rose. */
  advancedAtMs: z.number(),
  /** When Watch first found every move finished. */
  checkingSinceMs: z.number().optional(),
  end: drainEnd.optional(),
  /** The key of the last notice that was sent. */
  notified: z.string().optional(),
  /** Releases up to 0.5.0 claimed the notice with this. */
  notifier: z.string().optional(),
});
export type Drain = z.infer<typeof drain>;

const exclusion = z.object({
  node: nodeId,
  /** The latest drain of this machine. */
  drain: batchId,
  /** Until this is set, the machine is the last resort for a validator that is down. */
  strictSinceMs: z.number().optional(),
  /** When it was first declared safe to reboot. It stays strictly excluded from then on. */
  safeSinceMs: z.number().optional(),
});
export type Exclusion = z.infer<typeof exclusion>;

export const drainRecord = z.object({
  version: z.number().int().min(0),
  exclusions: z.array(exclusion),
  /** Oldest first. */
  drains: z.array(drain),
});
export type DrainRecord = z.infer<typeof drainRecord>;

export const noDrains: DrainRecord = { version: 0, exclusions: [], drains: [] };

/**
 * By node id.
 * - `draining`: no planned move goes there, and a failover only if no other node is ready.
 * - `drained`: strictly excluded. No key moves there.
 */
export type ExcludedNodes = Readonly<Record<string, 'draining' | 'drained' | undefined>>;

export const getExcludedNodes = ({ exclusions }: DrainRecord): ExcludedNodes =>
  Object.fromEntries(
    exclusions.map(({ node, strictSinceMs }) => [
      node,
      strictSinceMs === undefined ? 'draining' : 'drained',
    ]),
  );

export const findDrain = ({ drains }: DrainRecord, id: string): Drain | undefined =>
  drains.find((entry) => entry.id === id);

export const listRunningDrains = ({ drains }: DrainRecord): Drain[] =>
  drains.filter(({ end }) => end === undefined);

/** The drain's machines, without those for which it was undone. */
export const listExcludedMachines = (
  { exclusions }: DrainRecord,
  { machines }: Pick<Drain, 'machines'>,
): Drain['machines'] => machines.filter(({ id }) => exclusions.some(({ node }) => node === id));

export interface DrainedMachine {
  readonly id: NodeId;
  readonly name: string;
  /** Its latest drain, which shows who requested it and why. */
  readonly drain: Drain;
  /** True if that drain ended with "safe to reboot". */
  readonly isSafe: boolean;
}

export const listDrainedMachines = (record: DrainRecord): DrainedMachine[] =>
  record.exclusions.flatMap(({ node, drain: id }) => {
    const latest = findDrain(record, id);
    if (!latest) return [];
    const name = latest.machines.find((machine) => machine.id === node)?.name ?? node;
    return [{ id: node, name, drain: latest, isSafe: latest.end?.state === 'safe' }];
  });

/** A command line that follows a list must still find how it ended. */
const keepEndedMs = 3_600_000;

/** Drops the ended lists that no exclusion refers to, because Watch reads the item in every round. */
export const pruneDrains = (record: DrainRecord, nowMs: number): DrainRecord => {
  const referenced = new Set(record.exclusions.map((entry) => entry.drain));
  const drains = record.drains.filter(
    ({ id, end }) => !end || referenced.has(id) || nowMs - end.atMs < keepEndedMs,
  );
  return { ...record, drains };
};

/** A machine that was declared safe may be rebooting, so draining it again relaxes nothing. */
export const addDrain = (record: DrainRecord, added: Drain): DrainRecord => {
  const ids = added.machines.map(({ id }) => id);
  const exclusions = ids.map((node): Exclusion => ({
    ...record.exclusions.find((entry) => entry.node === node),
    node,
    drain: added.id,
  }));
  return {
    ...record,
    exclusions: [...record.exclusions.filter(({ node }) => !ids.includes(node)), ...exclusions],
    drains: [...record.drains, added],
  };
};

export const changeDrain = (
  record: DrainRecord,
  id: BatchId,
  change: Partial<Omit<Drain, 'id'>>,
): DrainRecord => ({
  ...record,
  drains: record.drains.map((entry) => (entry.id === id ? { ...entry, ...change } : entry)),
});

const changeExclusions = (
  record: DrainRecord,
  id: BatchId,
  change: (entry: Exclusion) => Exclusion,
): DrainRecord => ({
  ...record,
  exclusions: record.exclusions.map((entry) => (entry.drain === id ? change(entry) : entry)),
});

export const excludeStrictly = (record: DrainRecord, id: BatchId, nowMs: number): DrainRecord =>
  changeExclusions(record, id, (entry) => ({ strictSinceMs: nowMs, ...entry }));

/** The first end stays. A machine that never became safe is a last resort again. */
export const endDrain = (record: DrainRecord, id: BatchId, end: DrainEnd): DrainRecord => {
  if (findDrain(record, id)?.end) return record;
  return changeExclusions(changeDrain(record, id, { end }), id, (entry) => {
    if (end.state === 'safe') return { safeSinceMs: end.atMs, ...entry };
    return entry.safeSinceMs === undefined ? { node: entry.node, drain: id } : entry;
  });
};

export const removeExclusions = (record: DrainRecord, nodes: readonly NodeId[]): DrainRecord => ({
  ...record,
  exclusions: record.exclusions.filter(({ node }) => !nodes.includes(node)),
});

type NamedMachines = readonly { readonly name: string }[];

const listNames = (machines: NamedMachines): string[] => [
  ...new Set(machines.map(({ name }) => name)),
];

export const formatMachineNames = (machines: Drain['machines']): string =>
  formatList(listNames(machines));

const getDrainCommand = (machines: NamedMachines): string =>
  `baton drain ${listNames(machines).join(' ')}`;

export const getUndoCommand = (machines: NamedMachines): string =>
  `${getDrainCommand(machines)} --undo`;

export type ListPurpose = Pick<Drain, 'kind' | 'machines' | 'reason'>;

export const nameList = (list: ListPurpose): string => {
  if (list.kind === 'drain') return `drain of ${formatMachineNames(list.machines)}`;
  return isUpgradeList(list) ? "upgrade's list of moves" : 'return to the preferred nodes';
};

/** The command that plans what is left of a list. */
export const getRetryCommand = (list: ListPurpose): string => {
  if (list.kind === 'drain') return getDrainCommand(list.machines);
  return isUpgradeList(list) ? 'baton upgrade' : 'baton switchover --preferred';
};
