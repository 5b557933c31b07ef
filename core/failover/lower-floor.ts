import * as z from 'zod';
import { term } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import { covers, dutyOf, justBelow, watermark, type Watermark } from '../safety/watermark.ts';

/**
 * The way out for a chain that waits for a duty which the floor of the term forbids. Nobody knows
 * the last duty of a node that was fenced without its own record, so the floor lies above what it
 * can have signed, and above what the chain waits for.
 */

/**
 * The floor of the holder's term falls from one mark to another, for the chain waits for a duty
 * between them while its head stands there. The one case in which a floor falls: two people answer
 * for it.
 */
export const loweredFloor = z.strictObject({
  from: watermark,
  to: watermark,
  head: z.number().int().min(0),
});
export type LoweredFloor = z.infer<typeof loweredFloor>;

export type Lowering = { readonly lower: LoweredFloor } | { readonly why: string };

export interface LoweringInput {
  readonly lease: Lease;
  /** The duty of the validator that the vantages agree on; null where they show none. */
  readonly awaited: Watermark | null;
  readonly head: number | null;
  readonly reports: Readonly<Record<string, NodeReport | undefined>>;
}

/**
 * The last votes that others than the holder have handed over. A record without a vote tells a
 * floor, and no more. The lease knows only the vote that came with its term; each node's report
 * goes on telling its own, whatever became of that term. What the holder itself has signed, its
 * guard knows.
 */
const votesOfOthers = ({
  lease,
  reports,
}: LoweringInput): readonly (Watermark | null | undefined)[] => [
  lease.sealed?.handover === undefined ? undefined : lease.evidence?.watermark,
  ...Object.values(reports).map((report) =>
    report?.node === lease.holder || report?.relinquished?.handover === undefined
      ? undefined
      : report.relinquished.watermark,
  ),
];

export const loweringOf = (of: LoweringInput): Lowering => {
  const { lease, awaited, head } = of;
  const from = lease.watermark;
  if (awaited === null || head === null) {
    return { why: 'the vantages do not agree on a duty that the chain waits for' };
  }
  if (from?.kind !== awaited.kind) {
    return { why: 'the floor of its term is of another kind than the duties of the chain' };
  }
  const to = justBelow(awaited);
  if (to === null) {
    return { why: `no floor lies just below ${dutyOf(awaited)}, for which the chain waits` };
  }
  if (!covers(from, awaited)) {
    return {
      why: `the floor of its term does not forbid ${dutyOf(awaited)}, for which the chain waits`,
    };
  }
  // A vote that was handed over is given again in the same words: any others would be a second one.
  const known = votesOfOthers(of).find(
    (vote) => vote?.kind === awaited.kind && covers(vote, awaited),
  );
  if (known) {
    return {
      why: `the record of an earlier holder shows that it signed up to ${dutyOf(known)}: fail over to it again`,
    };
  }
  return { lower: { from, to, head } };
};

/** What is at stake, for whoever asks and whoever approves. */
export const riskOfLowering = ({ from, to }: LoweredFloor): string =>
  [
    'The previous holder may have signed one more vote that nobody has seen.',
    'If it did, this can cause a double signature and put the stake at risk.',
    `The floor falls from ${dutyOf(from)} to ${dutyOf(to)}.`,
  ].join(' ');

/**
 * What tells the holder's guard that its floor falls, handed over with the key of the term. A lower
 * floor in a lease alone means nothing to a guard: a table that was put back has one too.
 */
export const loweringOrder = z.strictObject({
  lowerFloor: z.strictObject({ term, from: watermark, to: watermark }),
});
export type LoweringOrder = z.infer<typeof loweringOrder>;
