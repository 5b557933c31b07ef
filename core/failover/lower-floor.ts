import * as z from 'zod';
import type { ValidatorConfig } from '../config/config.ts';
import { term } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import {
  findVotes,
  findVotesInLeaseWatermark,
  type RecordedVote,
} from '../safety/recorded-votes.ts';
import type { NodeReport } from '../safety/report.ts';
import {
  covers,
  dutyOf,
  heightOf,
  isSameMark,
  getWatermarkBelow,
  watermark,
  type Watermark,
} from '../safety/watermark.ts';
import { farAhead } from './far-mark.ts';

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
  /** Votes that earlier terms recorded, oldest first. */
  readonly earlierVotes?: readonly RecordedVote[] | undefined;
}

/** The highest recorded vote at or above the awaited duty, or null. */
const findBlockingVote = (input: LoweringInput): RecordedVote | null => {
  const { lease, awaited, reports, earlierVotes = [] } = input;
  const floor = lease.watermark;
  if (awaited === null || floor?.kind !== awaited.kind) return null;
  const votes = [
    ...earlierVotes,
    ...findVotes(lease, Object.values(reports)),
    ...(heightOf(floor) === heightOf(awaited) ? findVotesInLeaseWatermark(lease) : []),
  ];
  // An operator has set aside a far record that the floor omits: see docs/far-record.md.
  const maxHeight = Math.max(heightOf(floor), heightOf(awaited) + farAhead);
  let highest: RecordedVote | null = null;
  for (const vote of votes) {
    const mark = vote.watermark;
    if (mark.kind !== awaited.kind || !covers(mark, awaited) || heightOf(mark) > maxHeight)
      continue;
    if (highest === null || !covers(highest.watermark, mark)) highest = vote;
  }
  return highest;
};

export const loweringOf = (of: LoweringInput): Lowering => {
  const { lease, awaited, head } = of;
  const from = lease.watermark;
  if (awaited === null || head === null) {
    return { why: 'the vantages do not agree on a duty that the chain waits for' };
  }
  if (from?.kind !== awaited.kind) {
    return { why: 'the floor of its term is of another kind than the duties of the chain' };
  }
  const to = getWatermarkBelow(awaited);
  if (to === null) {
    return { why: `no floor lies just below ${dutyOf(awaited)}, for which the chain waits` };
  }
  if (!covers(from, awaited)) {
    return {
      why: `the floor of its term does not forbid ${dutyOf(awaited)}, for which the chain waits`,
    };
  }
  const vote = findBlockingVote(of);
  if (vote === null) return { lower: { from, to, head } };
  const signed = dutyOf(vote.watermark);
  if (vote.node === null) {
    return { why: `the key has signed up to ${signed}, and only that signer can repeat its vote` };
  }
  if (vote.node !== lease.holder) {
    return {
      why: `the record of an earlier holder shows that it signed up to ${signed}: fail over to it again`,
    };
  }
  // At this floor the holder can repeat its stored signature, but sign nothing new for that duty,
  // even after it lost its disk.
  if (isSameMark(vote.watermark, awaited) && !isSameMark(from, awaited)) {
    return { lower: { from, to: awaited, head } };
  }
  return { why: `the holder has signed up to ${signed} itself, and can only repeat that vote` };
};

export interface FailBackAdvice {
  readonly message: string;
  readonly command: string;
}

/** How to return to the node that signed the awaited vote; null if no other node is known to. */
export const adviseFailBack = (
  config: ValidatorConfig,
  input: LoweringInput,
): FailBackAdvice | null => {
  const signer = findBlockingVote(input)?.node;
  const name = config.nodes.find(({ id }) => id === signer && id !== input.lease.holder)?.name;
  if (name === undefined) return null;
  return {
    message: `Fail back to ${name}, which can repeat its vote. If it is still fenced, first run: baton readmit ${config.id} ${name}.`,
    command: `baton failover ${config.id} --to ${name}`,
  };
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
