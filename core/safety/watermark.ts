import * as z from 'zod';
import { term } from './ids.ts';

/** Limited to what every command, document and item can represent exactly. */
const counter = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);

/** Ethereum: the slot of a block, and the source and target epochs of an attestation. */
export const eip3076 = z.strictObject({
  kind: z.literal('eip3076'),
  slot: counter,
  source: counter,
  target: counter,
});

/**
 * The highest duty that may have been signed. Only watermarks of the same kind can be compared.
 *
 * - `consensus`: CometBFT's height, round and step.
 * - `slot`: a single counter, for any daemon with numbered duties.
 * - `eip3076`: Ethereum's highest block slot, source epoch and target epoch over all keys. Each
 * part is compared separately, so these are only partially ordered.
 */
export const watermark = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('consensus'),
    height: counter,
    round: z.number().int().min(0).max(2_147_483_647),
    /** 1 propose, 2 prevote, 3 precommit. */
    step: z.number().int().min(0).max(3),
  }),
  z.strictObject({ kind: z.literal('slot'), slot: counter }),
  eip3076,
]);
export type Watermark = z.infer<typeof watermark>;

/**
 * Ethereum: a holder's promise that it has signed no source epoch above `source`, and will sign
 * none while the promise is in its report.
 */
export const ceiling = z.strictObject({ term, source: counter });
export type Ceiling = z.infer<typeof ceiling>;

/** The height or slot: the part of a watermark that can be compared with the chain's head. */
export const getHeight = (value: Watermark): number =>
  value.kind === 'consensus' ? value.height : value.slot;

/** How a chain numbers its duties. */
export type DutyNumbering =
  | { readonly kind: 'consensus' }
  | { readonly kind: 'slot' }
  | {
      readonly kind: 'eip3076';
      /** 32 on mainnet, fewer on some networks. */
      readonly slotsPerEpoch: number;
    };

export const formatDuty = (value: Watermark): string => {
  if (value.kind === 'consensus') {
    return `height ${value.height}, round ${value.round}, step ${value.step}`;
  }
  return value.kind === 'slot'
    ? `slot ${value.slot}`
    : `slot ${value.slot}, source ${value.source}, target ${value.target}`;
};

const maxRound = 2_147_483_647;
const lastStep = 3;

const toTuple = (value: Watermark): readonly [number, number, number] => {
  if (value.kind === 'consensus') return [value.height, value.round, value.step];
  return value.kind === 'slot' ? [value.slot, 0, 0] : [value.slot, value.source, value.target];
};

/** Encodes a watermark without spaces, for use as a command parameter. */
export const encodeWatermark = (value: Watermark): string =>
  value.kind === 'slot' ? `slot-${value.slot}` : `${value.kind}-${toTuple(value).join('-')}`;

const requireSameKind = (a: Watermark, b: Watermark): void => {
  if (a.kind !== b.kind) {
    throw new RangeError(`a ${a.kind} watermark cannot be compared with a ${b.kind} one`);
  }
};

/**
 * Compares two watermarks of the same kind lexicographically.
 * @throws RangeError if the kinds differ or are `eip3076`, which has no total order. Use `covers`
 * for those.
 */
export const compareWatermarks = (a: Watermark, b: Watermark): -1 | 0 | 1 => {
  requireSameKind(a, b);
  if (a.kind === 'eip3076') throw new RangeError('two eip3076 watermarks have no order');
  const [height, round, step] = toTuple(a);
  const [otherHeight, otherRound, otherStep] = toTuple(b);
  return (Math.sign(height - otherHeight) ||
    Math.sign(round - otherRound) ||
    Math.sign(step - otherStep)) as -1 | 0 | 1;
};

/**
 * True if every duty at or below `b` is also at or below `a`.
 * @throws RangeError if the kinds differ.
 */
export const covers = (a: Watermark, b: Watermark): boolean => {
  requireSameKind(a, b);
  if (a.kind !== 'eip3076') return compareWatermarks(a, b) >= 0;
  const others = toTuple(b);
  return toTuple(a).every((part, index) => part >= (others[index] ?? 0));
};

/** Watermarks of different kinds are never the same. */
export const isSameWatermark = (a: Watermark, b: Watermark): boolean =>
  a.kind === b.kind && covers(a, b) && covers(b, a);

/** The lowest watermark that covers both. Null is below everything. */
export const maxWatermark = (a: Watermark | null, b: Watermark | null): Watermark | null => {
  if (a === null || b === null) return a ?? b;
  if (covers(a, b)) return a;
  if (a.kind !== 'eip3076') return b;
  const [slot, source, target] = toTuple(b);
  return {
    kind: a.kind,
    slot: Math.max(a.slot, slot),
    source: Math.max(a.source, source),
    target: Math.max(a.target, target),
  };
};

/** Ignores watermarks of another kind of chain. */
export const maxOfKind = (
  kind: Watermark['kind'],
  watermarks: readonly (Watermark | null | undefined)[],
): Watermark | null => {
  let result: Watermark | null = null;
  for (const value of watermarks) {
    if (value?.kind === kind) result = maxWatermark(result, value);
  }
  return result;
};

/**
 * A watermark that covers everything that may have been signed up to a height or slot.
 *
 * On Ethereum an attestation targets the epoch of its slot, and its source is an earlier epoch.
 * Both are raised by one, because a node that was ahead of the head may have been in the next
 * epoch.
 */
export const estimateWatermark = (reached: number, numbering: DutyNumbering): Watermark => {
  if (numbering.kind === 'consensus') {
    return { kind: numbering.kind, height: reached, round: maxRound, step: lastStep };
  }
  if (numbering.kind === 'slot') return { kind: numbering.kind, slot: reached };
  const epoch = Math.floor(reached / numbering.slotsPerEpoch);
  return { kind: numbering.kind, slot: reached, source: epoch, target: epoch + 1 };
};

/** True for a consensus watermark from `estimateWatermark`. No real vote has its round. */
export const isEstimate = (value: Watermark): boolean =>
  // Stryker disable next-line ConditionalExpression: equivalent because no other kind of mark has a round
  value.kind === 'consensus' && value.round === maxRound;

/**
 * The highest height or slot at which a duty at or below the watermark can appear on chain. A
 * signature above it shows that the watermark is not the validator's last duty. On CometBFT only
 * precommits appear. An Ethereum attestation may appear for any slot of its epoch.
 */
export const getLastCoveredHeight = (value: Watermark, numbering: DutyNumbering): number => {
  if (value.kind === 'consensus') return value.step < lastStep ? value.height - 1 : value.height;
  return value.kind === 'eip3076' && numbering.kind === 'eip3076'
    ? Math.max(value.slot, (value.target + 1) * numbering.slotsPerEpoch - 1)
    : value.slot;
};

/**
 * The highest watermark below a duty: a holder that starts there may sign that duty. Null if there
 * is no such watermark.
 */
export const getWatermarkBelow = (duty: Watermark): Watermark | null =>
  duty.kind !== 'consensus' || duty.step === 0 ? null : { ...duty, step: duty.step - 1 };

/** The signer's record of the last duty that it signed. */
export interface LastDuty {
  readonly watermark: Watermark;
  /** Hash of the duty's content without its timestamp. */
  readonly content: string;
}

/**
 * Decides whether a duty may be signed. The caller must check and advance its record in one atomic
 * step.
 * - `repeat`: it is the last duty again, so return the stored signature.
 * - `refuse`: it is at or below something that may have been signed.
 */
export const checkDuty = (options: {
  last: LastDuty | null;
  startingWatermark: Watermark | null;
  duty: LastDuty;
}): 'sign' | 'repeat' | 'refuse' => {
  const { last, startingWatermark, duty } = options;
  if (last !== null) {
    const order = compareWatermarks(duty.watermark, last.watermark);
    if (order < 0) return 'refuse';
    if (order === 0) return duty.content === last.content ? 'repeat' : 'refuse';
  }
  return startingWatermark !== null && compareWatermarks(duty.watermark, startingWatermark) <= 0
    ? 'refuse'
    : 'sign';
};
