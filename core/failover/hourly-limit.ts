import * as z from 'zod';
import { executionName, type ExecutionName } from '../safety/ids.ts';
import { oneLine } from '../safety/text.ts';
import { utcOf, type EpochMs } from '../safety/time.ts';

/**
 * How many failovers of one chain start by themselves within an hour. Vantages that share a mistake
 * see every validator of a chain fail at once: then a few are moved, and a person looks before the
 * rest is.
 *
 *     a failover is to start ──▶ there is room ──▶ counted ──▶ Assess refuses it: it gives its place back
 *                            └─▶ there is none ──▶ held back: nothing starts, people are told once for the chain, the next round asks again
 *
 * Clocks of several machines are compared here, as for a pause: with a wrong one a failover starts
 * early or late, and is judged as ever.
 */

export const hourMs = 3_600_000;
/**
 * After so many refusals that called a person the rest of an hour is held back: more would only be
 * more messages of one kind.
 */
export const mostRefused = 20;

const atMs = z.number().int().min(0);
const start = z.object({
  execution: executionName,
  atMs,
  /** Assess refused it and called a person: nothing was moved, so it takes no place. */
  refused: z.literal(true).optional(),
});
export type Start = z.infer<typeof start>;

/** What is counted of one chain. */
export const starts = z.object({
  /** Rises with each write. */
  version: z.number().int().min(1),
  /** What the stack allowed in an hour at the last write, for people. */
  most: z.number().int().min(1),
  /** Oldest first. */
  started: z.array(start).max(1_000),
  /**
   * When people were told last that something is held back, and by what; `id` is of whoever told
   * them, for two may at the same moment.
   */
  told: z
    .object({ atMs, id: z.string().min(1).max(40), by: z.enum(['limit', 'freeze']) })
    .optional(),
});
export type Starts = z.infer<typeof starts>;
/** The message that people get of it. */
export type Telling = Omit<NonNullable<Starts['told']>, 'atMs'>;

/** A person lets everything of one chain start, for an hour. */
export const lifted = z.object({
  by: z.string().overwrite(oneLine).min(1).max(2_048),
  reason: z.string().overwrite(oneLine).min(1).max(1_000),
  atMs,
});
export type Lifted = z.infer<typeof lifted>;

const within = (thenMs: number, nowMs: EpochMs): boolean => Math.abs(nowMs - thenMs) < hourMs;

/** Until when the limit is lifted; null while it holds. */
export const liftedUntil = (record: Lifted | undefined, nowMs: EpochMs): string | null =>
  record !== undefined && within(record.atMs, nowMs) ? utcOf(record.atMs + hourMs) : null;

/** What counts now. */
export const startedNow = (record: Starts | undefined, nowMs: EpochMs): readonly Start[] =>
  record?.started.filter((one) => within(one.atMs, nowMs)) ?? [];

/** What held something back within the hour, as people were told; null when nothing did. */
export const toldNow = (record: Starts | undefined, nowMs: EpochMs): Telling['by'] | null =>
  record?.told !== undefined && within(record.told.atMs, nowMs) ? record.told.by : null;

/** For people. */
export const failovers = (count: number): string =>
  `${count} ${count === 1 ? 'failover' : 'failovers'}`;

interface LimitNow {
  readonly most: number;
  readonly nowMs: EpochMs;
}

const changed = (
  record: Starts | undefined,
  { most, nowMs }: LimitNow,
  change: Partial<Pick<Starts, 'started' | 'told'>>,
): Starts => ({
  version: (record?.version ?? 0) + 1,
  most,
  started: [...startedNow(record, nowMs)],
  ...(record?.told === undefined ? {} : { told: record.told }),
  ...change,
});

/** How an execution stands in the count. */
export interface StartSlot extends Start {
  /** It was counted just now, by whoever asks. */
  readonly isNew: boolean;
}

export interface CountedStarts {
  /** Those that stand in the count, or found room in it. */
  readonly places: ReadonlyMap<ExecutionName, StartSlot>;
  /** The record with them; null when it stays as it is. */
  readonly next: Starts | null;
}

/**
 * Counts as many of these as there is room for. The same execution is counted once, whoever asks
 * for it.
 */
export const withStarts = (
  record: Starts | undefined,
  wanted: readonly ExecutionName[],
  now: LimitNow,
): CountedStarts => {
  const before = startedNow(record, now.nowMs);
  const known = before.filter(({ execution }) => wanted.includes(execution));
  const refused = before.filter((one) => one.refused).length;
  const room = refused >= mostRefused ? 0 : Math.max(0, now.most - (before.length - refused));
  const unknown = [...new Set(wanted)].filter(
    (name) => !known.some(({ execution }) => execution === name),
  );
  const added = unknown.slice(0, room).map((execution) => ({ execution, atMs: now.nowMs }));
  const places = [
    ...known.map((one) => ({ ...one, isNew: false })),
    ...added.map((one) => ({ ...one, isNew: true })),
  ];
  return {
    places: new Map(places.map((one) => [one.execution, one])),
    next: added.length === 0 ? null : changed(record, now, { started: [...before, ...added] }),
  };
};

/**
 * Without one that moved nothing; null when it was not counted.
 * @param calls its refusal called a person.
 */
export const withoutStart = (
  record: Starts | undefined,
  of: { readonly execution: ExecutionName; readonly calls: boolean },
  now: LimitNow,
): Starts | null => {
  const before = startedNow(record, now.nowMs);
  if (!before.some(({ execution }) => execution === of.execution)) return null;
  const others = before.filter(({ execution }) => execution !== of.execution);
  const refused = before
    .filter(({ execution }) => execution === of.execution)
    .map((one) => ({ ...one, refused: true as const }));
  return changed(record, now, { started: of.calls ? [...others, ...refused] : others });
};

/** Whoever writes this tells people; null when they were told the same within the hour. */
export const withTelling = (
  record: Starts | undefined,
  one: Telling,
  now: LimitNow,
): Starts | null =>
  toldNow(record, now.nowMs) === one.by
    ? null
    : changed(record, now, { told: { ...one, atMs: now.nowMs } });

/** The message did not leave: somebody else may try. Null when another one tells by now. */
export const withoutTelling = (
  record: Starts | undefined,
  one: Telling,
  now: LimitNow,
): Starts | null => {
  if (record?.told?.id !== one.id) return null;
  const { told: _, ...rest } = changed(record, now, {});
  return rest;
};
