import * as z from 'zod';
import { formatUtc, dayMs } from '../safety/time.ts';
import type { Condition, DutyResult } from './reading.ts';

/** A node can vote on every block, and still build none that the others accept. */

const minMisses = 3;
/** A validator that has left the set has no further turn. */
const maxAgeMs = 7 * dayMs;

export const proposalStreak = z.object({
  /** The proposals in a row that it has missed while it voted. */
  missed: z.number(),
  /** When the latest proposal was counted. */
  countedMs: z.number(),
  /** No proposal has been seen to succeed since. */
  sinceMs: z.number(),
});
export type ProposalStreak = z.infer<typeof proposalStreak>;

/** @param seen.isVoting an outage costs proposals too, but has its own alert. */
export const countProposal = (
  streak: ProposalStreak | undefined,
  { done, missed, chainWide }: DutyResult,
  { isVoting, nowMs }: { readonly isVoting: boolean; readonly nowMs: number },
): ProposalStreak | undefined => {
  if (done > 0) return { missed: 0, countedMs: nowMs, sinceMs: nowMs };
  if (chainWide || !isVoting) return streak;
  return {
    missed: (streak?.missed ?? 0) + missed,
    countedMs: nowMs,
    sinceMs: streak?.sinceMs ?? 0,
  };
};

export const describeStreak = (
  streak: ProposalStreak | undefined,
  nowMs: number,
): Condition | null =>
  !streak || streak.missed < minMisses || nowMs - streak.countedMs > maxAgeMs
    ? null
    : {
        severity: 'warning',
        message: `It votes, but has missed its last ${streak.missed} proposals.`,
        action:
          "Read the node's log at those heights, and check its flags and sidecars, before its next turn.",
        isVoting: true,
      };

export interface LastMove {
  readonly atMs: number;
  /** The name of the node that has signed since. */
  readonly holder: string;
}

/** Null unless every proposal since that move has failed. */
export const describePrecedingMove = (
  streak: ProposalStreak | undefined,
  { atMs, holder }: LastMove,
): string | null =>
  streak && streak.sinceMs < atMs
    ? `No proposal has been seen to succeed since the key moved to ${holder} at ${formatUtc(atMs)}, so compare that node with the previous one, or switch back.`
    : null;
