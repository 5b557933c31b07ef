import * as z from 'zod';
import { hashJson } from '../../canonical.ts';
import { getPrincipalName } from '../../safety/approval.ts';
import { validatorId, type ValidatorId } from '../../safety/ids.ts';
import { toOneLine } from '../../safety/text.ts';
import { formatUtc } from '../../safety/time.ts';
import { endWithPeriod, formatNext } from '../../format.ts';

/**
 * The fleet's circuit breaker.
 *
 * A sign of double signing may have a cause that all validators share: Baton itself, a clock or an
 * operator. So it freezes the whole fleet: no term is taken and no key is released until an
 * operator clears the breaker. Fencing continues, and holders keep signing. An operator can freeze
 * the fleet in the same way, to stop all failovers.
 *
 *     suspicions (functions, operators)   1 ── 2 ── 3      frozen while a number is above `through`
 *     clearance  (operators only)    through ──▲
 *
 * These are two items, so that IAM can let functions freeze the fleet but never clear it. Only a
 * clearance ends a freeze. It never expires.
 *
 * A chain shows the evidence of an offence long after operators have cleared it. So the suspicions
 * item also lists the offences that have frozen the fleet, and none of them does so again.
 */

export const suspicionKinds = ['two-signers', 'slashed'] as const;
const maxKept = 20;
/** Several full sets of Ethereum keys. An offence that is dropped freezes the fleet once more. */
const maxOffences = 4_000;
export const maxDescriptionLength = 500;
const number = z.number().int().min(1).max(Number.MAX_SAFE_INTEGER);
const actor = z.string().overwrite(toOneLine).min(1).max(2_048);

export const suspicion = z.strictObject({
  number,
  kind: z.enum(suspicionKinds),
  validator: validatorId,
  /** A one-line description. */
  what: z.string().overwrite(toOneLine).min(1).max(maxDescriptionLength),
  /** The function that detected it, or the ARN of the operator who stopped all failovers. */
  by: actor,
  /** The recorder's wall clock, for display only. */
  atMs: z.number().int().min(0),
});
export type Suspicion = z.infer<typeof suspicion>;

/**
 * An operator's stop is stored as a suspicion, in a form that every version can read. So the
 * functions obey it even after a rollback, and every CLI can clear it. `kind` and `validator` exist
 * only for those readers; `by` identifies it as a stop.
 */
export const createOperatorStop = (options: {
  readonly by: string;
  readonly reason: string;
  readonly atMs: number;
}): NewSuspicion => ({
  kind: 'slashed',
  validator: validatorId.parse('stopped-by-hand'),
  what: options.reason,
  by: options.by,
  atMs: options.atMs,
});

/** Operators are recorded by ARN, and functions by name. */
export const isOperatorStop = ({ by }: Pick<Suspicion, 'by'>): boolean => by.startsWith('arn:');

/** `last` is the newest number. `found` is oldest first, and old entries are dropped. */
export const suspicions = z
  .strictObject({
    last: number,
    found: z.array(suspicion).min(1).max(maxKept),
    /** Digests of the offences that suspicions have reported, oldest first. */
    offences: z.array(z.string().max(64)).max(maxOffences).optional(),
  })
  .refine(({ last, found }) => found.at(-1)?.number === last, 'expected the newest last');
export type Suspicions = z.infer<typeof suspicions>;

const clearanceEntry = z.strictObject({
  through: number,
  by: actor,
  reason: z.string().overwrite(toOneLine).min(1).max(1_000),
  atMs: z.number().int().min(0),
});
export type ClearanceEntry = z.infer<typeof clearanceEntry>;
export const clearance = z.strictObject({
  through: number,
  history: z.array(clearanceEntry).min(1).max(maxKept),
});
export type Clearance = z.infer<typeof clearance>;

export interface BreakerRecord {
  readonly suspicions: Suspicions | undefined;
  readonly clearance: Clearance | undefined;
}

export interface Frozen {
  /**
   * The suspicions that have not been cleared. Empty if the record is inconsistent or unreadable.
   */
  readonly open: readonly Suspicion[];
  /** The number that a clearance must name, or null if the record cannot be cleared. */
  readonly last: number | null;
  readonly sentence: string;
}

export const frozenEffectMessage =
  'No failover starts and no key is released. Holders keep signing.';

const unreadableEffect = 'Baton releases no key until the record can be read.';
export const freezeAsUnreadable = (reason: string): Frozen => ({
  open: [],
  last: null,
  sentence: `The record of the breaker cannot be used: ${reason}. ${unreadableEffect}`,
});

/** Returns what freezes the fleet, or null if it is not frozen. */
export const findFreeze = ({
  suspicions: recorded,
  clearance: cleared,
}: BreakerRecord): Frozen | null => {
  const through = cleared?.through ?? 0;
  const last = recorded?.last ?? 0;
  if (last < through) {
    return freezeAsUnreadable(`suspicion ${through} was cleared and ${last} is the newest`);
  }
  if (!recorded || last === through) return null;
  const open = recorded.found.filter((entry) => entry.number > through);
  const suspected = open.filter((entry) => !isOperatorStop(entry));
  const descriptions = suspected.map(
    ({ number: position, validator, what, by, atMs }) =>
      `${position}. ${validator}: ${what} (${by}, ${formatUtc(atMs)})`,
  );
  const stops = open
    .filter(isOperatorStop)
    .map(
      ({ what, by, atMs }) =>
        `${getPrincipalName(by)} stopped all failovers (${formatUtc(atMs)}): ${what}`,
    );
  const frozen = suspected.length > 0 ? [`The fleet is frozen: ${descriptions.join(' ')}`] : [];
  return { open, last, sentence: [...frozen, ...stops].join(' ') };
};

export interface NewSuspicion extends Omit<Suspicion, 'number'> {
  /** The chain's names for the offences behind it, if it has any. */
  readonly offences?: readonly string[];
}

/**
 * Returns the suspicions with this one added, or null if an equivalent one is open or all its offences
 * have been reported. An offence that appears while a suspicion is open is not recorded, so it freezes
 * the fleet again after the clearance: the operator has not seen it.
 */
export const addSuspicion = (
  record: BreakerRecord,
  { offences = [], ...added }: NewSuspicion,
): Suspicions | null => {
  const isSame = (existing: Suspicion): boolean =>
    existing.kind === added.kind &&
    existing.validator === added.validator &&
    isOperatorStop(existing) === isOperatorStop(added);
  if (findFreeze(record)?.open.some(isSame)) return null;
  const reported = new Set(record.suspicions?.offences);
  const digests = offences.map((offence) => hashJson([added.validator, offence]).slice(0, 16));
  if (digests.length > 0 && digests.every((digest) => reported.has(digest))) return null;
  const known = [...new Set([...reported, ...digests])].slice(-maxOffences);
  // Stay above every cleared number, even if the suspicions item was lost.
  const next = Math.max(record.suspicions?.last ?? 0, record.clearance?.through ?? 0) + 1;
  return {
    last: next,
    found: [...(record.suspicions?.found ?? []), { ...added, number: next }].slice(-maxKept),
    ...(known.length > 0 && { offences: known }),
  };
};

export const addClearance = (record: BreakerRecord, entry: ClearanceEntry): Clearance => ({
  through: entry.through,
  history: [...(record.clearance?.history ?? []), entry].slice(-maxKept),
});

/**
 * True if an operator may take a term of this validator although the fleet is frozen: if two nodes
 * sign, one must be fenced. ReleaseKey makes no such exception, so no node signs afterwards.
 */
export const mayFenceWhileFrozen = (
  frozen: Frozen,
  options: { readonly validator: ValidatorId; readonly isManual: boolean },
): boolean =>
  options.isManual &&
  frozen.open.some(
    ({ kind, validator }) => kind === 'two-signers' && validator === options.validator,
  );

/** For `baton status`. Empty while the breaker is closed. */
export const formatFrozen = (frozen: { readonly sentence: string } | null): string[] =>
  frozen === null
    ? []
    : [`${endWithPeriod(frozen.sentence)} ${frozenEffectMessage}`, formatNext('baton breaker')];
