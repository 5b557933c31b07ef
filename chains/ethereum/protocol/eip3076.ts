import { maxWatermark } from '../../../core/safety/watermark.ts';
import type { EthereumWatermark } from './watermark.ts';

/**
 * The slashing protection rules of EIP-3076, using only each key's highest messages instead of its
 * full history. A source that never falls and a target that always rises rule out double votes and
 * surround votes in both directions.
 */

export interface SignedBlock {
  readonly slot: number;
  /** `0x` and 64 hex digits; null if only the slot is known. */
  readonly signingRoot: string | null;
}

export interface SignedVote {
  readonly source: number;
  readonly target: number;
  readonly signingRoot: string | null;
}

/** The highest block and vote that one key may have signed; null if there is none. */
export interface KeyHistory {
  readonly block: SignedBlock | null;
  readonly vote: SignedVote | null;
}

export const noHistory: KeyHistory = { block: null, vote: null };

/**
 * `repeat`: this exact message was signed here before, and signing it again gives the same
 * signature.
 */
export type SlashingVerdict = 'sign' | 'repeat' | 'refuse';

/** A block's slot must be higher than every earlier one. */
export const checkBlock = (
  previous: SignedBlock | null,
  block: { slot: number; signingRoot: string },
): SlashingVerdict => {
  if (previous === null || block.slot > previous.slot) return 'sign';
  return previous.slot === block.slot && previous.signingRoot === block.signingRoot
    ? 'repeat'
    : 'refuse';
};

/**
 * A vote's target must be higher than every earlier one. Its source must not fall, and must not
 * exceed its target.
 */
export const checkVote = (
  previous: SignedVote | null,
  vote: { source: number; target: number; signingRoot: string },
): SlashingVerdict => {
  if (vote.source > vote.target) return 'refuse';
  if (previous === null || (vote.target > previous.target && vote.source >= previous.source)) {
    return 'sign';
  }
  const isRepeat =
    previous.target === vote.target &&
    previous.source === vote.source &&
    previous.signingRoot === vote.signingRoot;
  return isRepeat ? 'repeat' : 'refuse';
};

const higherBlock = (a: SignedBlock | null, b: SignedBlock | null): SignedBlock | null => {
  if (a === null || b === null) return a ?? b;
  if (a.slot !== b.slot) return a.slot > b.slot ? a : b;
  return a.signingRoot === b.signingRoot ? a : { slot: a.slot, signingRoot: null };
};

// The highest source and the highest target may come from different votes. The result is then not a
// vote that can be repeated.
const higherVote = (a: SignedVote | null, b: SignedVote | null): SignedVote | null => {
  if (a === null || b === null) return a ?? b;
  if (b.target > a.target && b.source >= a.source) return b;
  const source = Math.max(a.source, b.source);
  const target = Math.max(a.target, b.target);
  const matching = [a, b].filter((vote) => vote.source === source && vote.target === target);
  const roots = new Set(matching.map(({ signingRoot }) => signingRoot));
  return {
    source,
    target,
    signingRoot: roots.size === 1 ? (matching[0]?.signingRoot ?? null) : null,
  };
};

/** Merges two histories of one key. The result allows nothing that either one forbids. */
export const mergeHistories = (a: KeyHistory, b: KeyHistory): KeyHistory => ({
  block: higherBlock(a.block, b.block),
  vote: higherVote(a.vote, b.vote),
});

/**
 * Converts a watermark to a history: anything up to it may have been signed, with unknown content.
 */
export const toHistory = (floor: EthereumWatermark): KeyHistory => ({
  block: { slot: floor.slot, signingRoot: null },
  vote: { source: floor.source, target: floor.target, signingRoot: null },
});

/**
 * Raises a history to a watermark. A known message at that position stays repeatable, because its
 * root is the one that was signed.
 */
export const raiseHistory = (history: KeyHistory, floor: EthereumWatermark): KeyHistory => {
  const { block, vote } = history;
  const raised = mergeHistories(history, toHistory(floor));
  return {
    block: block?.slot === raised.block?.slot ? block : raised.block,
    vote:
      vote?.source === raised.vote?.source && vote?.target === raised.vote?.target
        ? vote
        : raised.vote,
  };
};

/** The watermark that covers all of these histories; null if one lacks a block or a vote. */
export const getCoveringWatermark = (histories: Iterable<KeyHistory>): EthereumWatermark | null => {
  let covering: EthereumWatermark | null = null;
  for (const { block, vote } of histories) {
    if (block === null || vote === null) return null;
    covering = joinWatermarks(covering, {
      kind: 'eip3076',
      slot: block.slot,
      source: vote.source,
      target: vote.target,
    });
  }
  return covering;
};

/** The lowest watermark that covers both. */
export const joinWatermarks = (
  a: EthereumWatermark | null,
  b: EthereumWatermark,
): EthereumWatermark =>
  // The result has the same kind as the arguments, and is never null.
  maxWatermark(a, b) as EthereumWatermark;
