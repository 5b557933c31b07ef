import * as z from 'zod';
import { personOf } from '../safety/approval.ts';
import { validatorId, type ValidatorId } from '../safety/ids.ts';
import { oneLine } from '../safety/text.ts';
import { utcOf } from '../safety/time.ts';

/**
 * The circuit breaker of the fleet. A sign that somebody signs twice may be of a cause that all
 * validators share (this program, a clock, a person), so it freezes every one: no term is taken and
 * no key released until a person has looked. Fencing goes on, and holders go on signing. A person
 * freezes the fleet in the same way, to stop every failover at once.
 *
 *     suspicions (functions, and people who stop)   1 ── 2 ── 3        frozen: a number above `through`
 *     clearance  (people)                           through ──▲
 *
 * Two items, so that IAM lets functions freeze and never clear. Nothing but a clearance ends a
 * freeze: no time, no later look.
 */

export const suspicionKinds = ['two-signers', 'slashed'] as const;
const mostKept = 20;
export const longestWhat = 500;
const number = z.number().int().min(1).max(Number.MAX_SAFE_INTEGER);
const who = z.string().overwrite(oneLine).min(1).max(2_048);

export const suspicion = z.strictObject({
  number,
  kind: z.enum(suspicionKinds),
  validator: validatorId,
  /** One sentence. */
  what: z.string().overwrite(oneLine).min(1).max(longestWhat),
  /** Which function saw it, or the ARN of the person who stopped all failovers. */
  by: who,
  /** Wall clock of the recorder, for people only. */
  atMs: z.number().int().min(0),
});
export type Suspicion = z.infer<typeof suspicion>;

/**
 * A person's stop stands among the suspicions, in the form that every release reads: whichever
 * functions are deployed obey it, also when a stack is rolled back, and every command line can
 * clear it. Its kind and validator are there for those readers; who wrote it tells it apart.
 */
export const stopBy = (of: {
  readonly by: string;
  readonly reason: string;
  readonly atMs: number;
}): NewSuspicion => ({
  kind: 'slashed',
  validator: validatorId.parse('stopped-by-hand'),
  what: of.reason,
  by: of.by,
  atMs: of.atMs,
});

/** Functions go by their names. */
export const isStop = ({ by }: Pick<Suspicion, 'by'>): boolean => by.startsWith('arn:');

/** `last` is the number of the newest; oldest first, the oldest are left out. */
export const suspicions = z
  .strictObject({ last: number, found: z.array(suspicion).min(1).max(mostKept) })
  .refine(({ last, found }) => found.at(-1)?.number === last, 'expected the newest last');
export type Suspicions = z.infer<typeof suspicions>;

const clear = z.strictObject({
  through: number,
  by: who,
  reason: z.string().overwrite(oneLine).min(1).max(1_000),
  atMs: z.number().int().min(0),
});
export type Clear = z.infer<typeof clear>;
export const clearance = z.strictObject({
  through: number,
  history: z.array(clear).min(1).max(mostKept),
});
export type Clearance = z.infer<typeof clearance>;

export interface BreakerRecord {
  readonly suspicions: Suspicions | undefined;
  readonly clearance: Clearance | undefined;
}

export interface Frozen {
  /** Those that nobody has cleared; none when the record contradicts itself or cannot be read. */
  readonly open: readonly Suspicion[];
  /** What a clearance must name; null when there is nothing that it could. */
  readonly last: number | null;
  readonly sentence: string;
}

export const whileFrozen = 'No failover starts and no key is released. Holders keep signing.';

const restore = 'Baton releases no key until the record can be read.';
export const unreadable = (why: string): Frozen => ({
  open: [],
  last: null,
  sentence: `The record of the breaker cannot be used: ${why}. ${restore}`,
});

/** Whether the fleet is frozen, and by what; null when it is not. */
export const frozenBy = ({
  suspicions: found,
  clearance: cleared,
}: BreakerRecord): Frozen | null => {
  const through = cleared?.through ?? 0;
  const last = found?.last ?? 0;
  if (last < through) {
    return unreadable(`suspicion ${through} was cleared and ${last} is the newest`);
  }
  if (!found || last === through) return null;
  const open = found.found.filter((one) => one.number > through);
  const suspected = open.filter((one) => !isStop(one));
  const told = suspected.map(
    ({ number: n, validator, what, by, atMs }) =>
      `${n}. ${validator}: ${what} (${by}, ${utcOf(atMs)})`,
  );
  const stops = open
    .filter(isStop)
    .map(({ what, by, atMs }) => `${personOf(by)} stopped all failovers (${utcOf(atMs)}): ${what}`);
  const frozen = suspected.length > 0 ? [`The fleet is frozen: ${told.join(' ')}`] : [];
  return { open, last, sentence: [...frozen, ...stops].join(' ') };
};

/** What a function saw. */
export type NewSuspicion = Omit<Suspicion, 'number'>;

/** The record with it added; null when the same is open already: one cause is told once. */
export const withSuspicion = (record: BreakerRecord, seen: NewSuspicion): Suspicions | null => {
  const isSame = (one: Suspicion): boolean =>
    one.kind === seen.kind && one.validator === seen.validator && isStop(one) === isStop(seen);
  if (frozenBy(record)?.open.some(isSame)) return null;
  // Above what was ever cleared, whatever became of the record before.
  const next = Math.max(record.suspicions?.last ?? 0, record.clearance?.through ?? 0) + 1;
  return {
    last: next,
    found: [...(record.suspicions?.found ?? []), { ...seen, number: next }].slice(-mostKept),
  };
};

export const withClear = (record: BreakerRecord, one: Clear): Clearance => ({
  through: one.through,
  history: [...(record.clearance?.history ?? []), one].slice(-mostKept),
});

/**
 * Whether a person may take a term of this validator although the fleet is frozen: where two sign,
 * what must happen is that one is fenced. ReleaseKey knows no such exception, so nobody signs
 * afterwards.
 */
export const fenceOnly = (
  frozen: Frozen,
  of: { readonly validator: ValidatorId; readonly byHand: boolean },
): boolean =>
  of.byHand &&
  frozen.open.some(({ kind, validator }) => kind === 'two-signers' && validator === of.validator);
