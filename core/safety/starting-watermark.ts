import {
  covers,
  estimateWatermark,
  getHeight,
  getLastCoveredHeight,
  maxOfKind,
  maxWatermark,
  type Ceiling,
  type DutyNumbering,
  type Watermark,
} from './watermark.ts';

/**
 * Chooses every starting watermark. One that is too low lets a duty be signed twice, and one that is
 * too high is an outage. See docs/contributing/design.md#starting-watermarks.
 */

export interface NodeHeights {
  readonly heights: readonly (number | null | undefined)[];
  /** The maximum distance between two correct views of the chain. */
  readonly maxLag: number;
}

/** What the vantages that respond show, when they are no majority. The candidate is a second view. */
export interface MinorityView {
  readonly head: number;
  readonly past?: Watermark | undefined;
  /** Approvers accept an estimate from it, even without a record. */
  readonly mayEstimate: boolean;
}

export interface WatermarkFacts {
  readonly duty: DutyNumbering;
  /** The highest head of the vantages, read after the last signer stopped. Null without a majority. */
  readonly head: number | null;
  /** How far that signer may have been ahead of the head, in heights or slots. */
  readonly margin: number;
  readonly nodes?: NodeHeights;
  readonly minority?: MinorityView | undefined;
  /** The previous starting watermark, raised to the votes that are logged for the last holder. */
  readonly before?: Watermark | null;
  /** What the keys have signed elsewhere. Those of another kind of chain are ignored. */
  readonly imported?: readonly (Watermark | null | undefined)[];
  /** The last duty according to the last holder's disk, which may have been restored from a copy. */
  readonly record?: Watermark | undefined;
  /** Whether a vantage shows a signature above the record. Null if no majority searched all blocks. */
  readonly signedAbove?: boolean | null;
  /** Set if the newest blocks have no signature. It covers whatever the older ones can hold. */
  readonly past?: Watermark | undefined;
  /** From `getPromisedSource`. */
  readonly promised?: number | undefined;
  /** The key stays on its node, which would go on from its record after a restart too. */
  readonly keepsHolder?: boolean;
  /** What approvers have accepted in place of an estimate that halts the chain. */
  readonly lowered?: Watermark | undefined;
}

type ExactReason = 'record' | 'record-and-past' | 'lowered';
export type EstimateReason = 'no-record' | 'stale-record' | 'unchecked-record';

/**
 * An exact watermark forbids no duty that is still to come. An estimate is null if there is no head
 * to base it on, and then no key may be released.
 */
export type WatermarkChoice = { readonly watermark: Watermark | null } & (
  | { readonly isExact: true; readonly reason: ExactReason }
  | { readonly isExact: false; readonly reason: EstimateReason }
);

const toExact = (watermark: Watermark | null, reason: ExactReason): WatermarkChoice => ({
  watermark,
  isExact: true,
  reason,
});

/**
 * Raises the head to the heights that the nodes report, because lagging vantages would put the
 * starting watermark below what the fenced node signed.
 *
 * Returns NaN, which blocks the release, if a node is more than `maxLag` ahead. Either side could
 * be wrong, and a starting watermark that is too high is permanent.
 */
const raiseHeadToNodes = (head: number, nodes: NodeHeights | undefined): number => {
  const maxHeight = Math.max(head, ...(nodes?.heights ?? []).map((height) => height ?? head));
  return maxHeight > head + (nodes?.maxLag ?? 0) ? Number.NaN : maxHeight;
};

/**
 * The margin for an estimate from a minority of the vantages and the candidate's height. It holds if
 * one of those views is correct, which means within `maxLag` of what a majority would show.
 */
export const getWideMargin = (margin: number, maxLag: number): number => margin + maxLag;

/**
 * Ethereum: covers every block and attestation on a chain whose current epoch has no attestation of
 * these keys. A block accepts no source above its chain's justified epoch.
 */
export const coverPastEpochs = (
  { headSlot, justified }: { readonly headSlot: number; readonly justified: number },
  slotsPerEpoch: number,
): Watermark => {
  const target = Math.max(0, Math.floor(headSlot / slotsPerEpoch) - 1);
  return { kind: 'eip3076', slot: headSlot, source: Math.min(justified, target), target };
};

/**
 * Returns the source epoch in the holder's ceiling, if the ceiling is for the term in which it held
 * the key and is final. A holder that can still sign can still withdraw its ceiling. So it must be
 * fenced, or have written this report after it saw a newer term.
 * @param report must be read after the lease.
 */
export const getPromisedSource = (
  report:
    | { readonly node: string; readonly floor: number; readonly ceiling?: Ceiling | undefined }
    | undefined,
  lease: {
    readonly holder: string;
    readonly releasedTerm: number;
    readonly phase: string;
  },
): number | undefined => {
  if (report?.node !== lease.holder || report.ceiling?.term !== lease.releasedTerm)
    return undefined;
  const isOver = lease.phase === 'FENCED' || report.floor > lease.releasedTerm;
  return isOver ? report.ceiling.source : undefined;
};

/** Caps the estimated source epoch. A ceiling below what is known must be false, and is ignored. */
const applyCeiling = (
  reached: Watermark,
  known: Watermark | null,
  source: number | undefined,
): Watermark => {
  if (reached.kind !== 'eip3076' || source === undefined) return reached;
  if (known?.kind === 'eip3076' && source < known.source) return reached;
  return { ...reached, source: Math.min(reached.source, source) };
};

/**
 * A minority that lags can only hide a signature if the record is stale too, so with a record it
 * needs neither an approval nor the wide margin.
 */
const estimate = (
  { duty, head, margin, nodes, minority, promised }: WatermarkFacts,
  known: Watermark | null,
  reason: EstimateReason,
): WatermarkChoice => {
  const hasRecord = reason === 'unchecked-record';
  const seen = head ?? (hasRecord || minority?.mayEstimate === true ? minority?.head : undefined);
  const lead = head !== null || hasRecord ? margin : getWideMargin(margin, nodes?.maxLag ?? 0);
  const raised = raiseHeadToNodes(seen ?? Number.NaN, nodes);
  if (!Number.isSafeInteger(raised + lead) || raised < 0) {
    return { watermark: null, isExact: false, reason };
  }
  const reached = applyCeiling(estimateWatermark(raised + lead, duty), known, promised);
  return { watermark: maxWatermark(known, reached), isExact: false, reason };
};

/** For a record that nothing contradicts. Null if the chain cannot confirm it either. */
const confirmRecord = (
  { duty, nodes, minority, signedAbove, past }: WatermarkFacts,
  record: Watermark,
): WatermarkChoice | null => {
  if (signedAbove === false) return toExact(record, 'record');
  if (past) return toExact(maxWatermark(record, past), 'record-and-past');
  if (!minority) return null;
  if (getLastCoveredHeight(record, duty) >= raiseHeadToNodes(minority.head, nodes)) {
    return toExact(record, 'record');
  }
  if (!minority.past) return null;
  const searched = getHeight(minority.past);
  return raiseHeadToNodes(searched, nodes) === searched
    ? toExact(maxWatermark(record, minority.past), 'record-and-past')
    : null;
};

/**
 * The watermark covers everything that may have been signed. Unless approvers have lowered it, it is
 * never below the previous one.
 * @throws RangeError if `before` is of another kind, because the two cannot be compared.
 */
export const chooseStartingWatermark = (facts: WatermarkFacts): WatermarkChoice => {
  // Stryker disable next-line ArrayDeclaration: equivalent because a string is of no chain's kind
  const { duty, before = null, imported = [], record, lowered } = facts;
  if (lowered) return toExact(lowered, 'lowered');
  // A record may be too low but never too high, so even a stale one is a lower bound.
  const known = maxWatermark(before, maxOfKind(duty.kind, [record, ...imported]));
  if (record?.kind !== duty.kind) return estimate(facts, known, 'no-record');
  if (facts.signedAbove === true || (before !== null && !covers(record, before))) {
    return estimate(facts, known, 'stale-record');
  }
  const current = maxWatermark(record, known) ?? record;
  const choice = confirmRecord(facts, current) ?? estimate(facts, current, 'unchecked-record');
  return choice.watermark === null && facts.keepsHolder === true
    ? toExact(current, 'record')
    : choice;
};
