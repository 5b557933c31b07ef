import * as z from 'zod';
import { executionName, type ExecutionName } from '../../safety/ids.ts';
import { toOneLine } from '../../safety/text.ts';
import { formatUtc, type EpochMs } from '../../safety/time.ts';
import { isRetry } from '../execution-names.ts';

/**
 * Limits how many failovers start automatically within an hour, on one chain and in the whole fleet.
 * Vantages that share a fault see all their validators fail together. A few are then moved, and an
 * operator must check before the rest are.
 *
 * - If there is room, the failover is counted. It gives its slot back if Assess refuses it.
 * - Otherwise it is held back: nothing starts, operators are notified once per limit, and the next
 * round tries again.
 *
 * This compares the clocks of several machines, as a pause does. With a wrong clock a failover
 * starts early or late, and still passes every other check.
 */

export const hourMs = 3_600_000;
/** The scope of the fleet's limit. Every other scope is a chain's label, which this is not. */
export const fleetScope = 'all chains';
export const defaultFleetPerHour = 50;
/**
 * After this many refusals that alerted an operator, new failovers are held back for the rest of
 * the hour. More would only repeat the same alert. Retries go on, because they repeat no alert.
 */
export const maxRefused = 20;

const atMs = z.number().int().min(0);
const start = z.object({
  execution: executionName,
  atMs,
  /** Assess refused it and alerted an operator. Nothing was moved, so it does not use a slot. */
  refused: z.literal(true).optional(),
});
export type Start = z.infer<typeof start>;

/** The stored count for one scope. */
export const starts = z.object({
  /** Each write increments it. */
  version: z.number().int().min(1),
  /** The stack's hourly limit at the last write, for display. */
  most: z.number().int().min(1),
  /** Oldest first. */
  started: z.array(start).max(1_000),
  /** When operators were last notified that failovers are held back, and why. */
  told: z
    .object({ atMs, id: z.string().min(1).max(40), by: z.enum(['limit', 'freeze']) })
    .optional(),
});
export type Starts = z.infer<typeof starts>;
/** A notification that failovers are held back. */
export type Notification = Omit<NonNullable<Starts['told']>, 'atMs'>;

/** Records that an operator lifted the limit of one scope, for an hour. */
export const lifted = z.object({
  by: z.string().overwrite(toOneLine).min(1).max(2_048),
  reason: z.string().overwrite(toOneLine).min(1).max(1_000),
  atMs,
});
export type Lifted = z.infer<typeof lifted>;

const isWithinHour = (thenMs: number, nowMs: EpochMs): boolean => Math.abs(nowMs - thenMs) < hourMs;

/** Until when the limit is lifted, or null if it applies. */
export const liftedUntil = (record: Lifted | undefined, nowMs: EpochMs): string | null =>
  record !== undefined && isWithinHour(record.atMs, nowMs) ? formatUtc(record.atMs + hourMs) : null;

export const listRecentStarts = (record: Starts | undefined, nowMs: EpochMs): readonly Start[] =>
  record?.started.filter((entry) => isWithinHour(entry.atMs, nowMs)) ?? [];

const countUnusedSlots = (recent: readonly Start[], maxPerHour: number): number =>
  Math.max(0, maxPerHour - recent.filter((entry) => !entry.refused).length);

const hasAlertedEnough = (recent: readonly Start[]): boolean =>
  recent.filter((entry) => entry.refused).length >= maxRefused;

/** The cause that operators were notified of within the last hour, or null. */
export const getNotifiedCause = (
  record: Starts | undefined,
  nowMs: EpochMs,
): Notification['by'] | null =>
  record?.told !== undefined && isWithinHour(record.told.atMs, nowMs) ? record.told.by : null;

export const formatFailoverCount = (count: number): string =>
  `${count} ${count === 1 ? 'failover' : 'failovers'}`;

interface LimitContext {
  readonly maxPerHour: number;
  readonly nowMs: EpochMs;
}

const applyChange = (
  record: Starts | undefined,
  { maxPerHour: limit, nowMs }: LimitContext,
  change: Partial<Pick<Starts, 'started' | 'told'>>,
): Starts => ({
  version: (record?.version ?? 0) + 1,
  most: limit,
  started: [...listRecentStarts(record, nowMs)],
  ...(record?.told === undefined ? {} : { told: record.told }),
  ...change,
});

/** An execution's entry in the count. */
export interface StartSlot extends Start {
  /** True if this call added it. */
  readonly isNew: boolean;
}

export interface CountedStarts {
  /** The requested executions that were already counted, or for which there was room. */
  readonly slots: ReadonlyMap<ExecutionName, StartSlot>;
  /** The updated record, or null if it is unchanged. */
  readonly next: Starts | null;
}

/**
 * Counts as many of the executions as there is room for. Each is counted once, even if several
 * callers request it.
 */
export const countStarts = (
  record: Starts | undefined,
  requested: readonly ExecutionName[],
  context: LimitContext,
): CountedStarts => {
  const before = listRecentStarts(record, context.nowMs);
  const known = before.filter(({ execution }) => requested.includes(execution));
  const room = countUnusedSlots(before, context.maxPerHour);
  const unknown = [...new Set(requested)].filter(
    (name) => !known.some(({ execution }) => execution === name),
  );
  const allowed = hasAlertedEnough(before) ? unknown.filter(isRetry) : unknown;
  const added = allowed.slice(0, room).map((execution) => ({ execution, atMs: context.nowMs }));
  const slots = [
    ...known.map((entry) => ({ ...entry, isNew: false })),
    ...added.map((entry) => ({ ...entry, isNew: true })),
  ];
  return {
    slots: new Map(slots.map((slot) => [slot.execution, slot])),
    next:
      added.length === 0 ? null : applyChange(record, context, { started: [...before, ...added] }),
  };
};

/**
 * Frees the slot of an execution that moved nothing. Returns null if it was not counted.
 * @param options `alerted` is true if its refusal alerted an operator.
 */
export const uncountStart = (
  record: Starts | undefined,
  options: { readonly execution: ExecutionName; readonly alerted: boolean },
  context: LimitContext,
): Starts | null => {
  const before = listRecentStarts(record, context.nowMs);
  if (!before.some(({ execution }) => execution === options.execution)) return null;
  const others = before.filter(({ execution }) => execution !== options.execution);
  const refused = before
    .filter(({ execution }) => execution === options.execution)
    .map((entry) => ({ ...entry, refused: true as const }));
  return applyChange(record, context, {
    started: options.alerted ? [...others, ...refused] : others,
  });
};

/** False if operators were notified of this cause within the hour, or if a slot has become free. */
export const needsNotification = (
  record: Starts | undefined,
  by: Notification['by'],
  { maxPerHour, nowMs }: LimitContext,
): boolean => {
  if (getNotifiedCause(record, nowMs) === by) return false;
  const recent = listRecentStarts(record, nowMs);
  return by === 'freeze' || hasAlertedEnough(recent) || countUnusedSlots(recent, maxPerHour) === 0;
};

/** Records a notification that has been delivered. Returns null if it is recorded already. */
export const markNotified = (
  record: Starts | undefined,
  notification: Notification,
  context: LimitContext,
): Starts | null =>
  getNotifiedCause(record, context.nowMs) === notification.by
    ? null
    : applyChange(record, context, { told: { ...notification, atMs: context.nowMs } });
