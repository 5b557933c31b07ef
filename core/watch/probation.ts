import * as z from 'zod';
import { formatUtc } from '../safety/time.ts';

/**
 * When an outage is over, for `baton watch` and the stack alike. A few good probes show that a
 * validator signs. If it may stop again at any moment, it must also pass a probation, during which its
 * incident and its request for approval stay open.
 *
 * - A first outage whose cause Baton has seen, such as a silent guard, has no probation.
 * - Any other first outage ends after a minute.
 * - After a relapse, the validator must stay up twice as long as it did last time, within limits.
 * - During a probation, each missed duty keeps the outage open for two more minutes.
 */

/** An outage that follows another within this time is a relapse. Also the longest probation. */
export const relapseMs = 10 * 60_000;
/** A validator that misses a good part of its duties misses one within this time. */
export const steadyMs = 2 * 60_000;
const firstProbationMs = 60_000;

/** It outlasts its outage, so that the next one is known as a relapse. */
export const probation = z.object({
  /** The last round that found the validator down. */
  downMs: z.number(),
  /** The last later round that showed a missed duty. */
  missedMs: z.number().optional(),
  /** Set for a relapse: how long the validator had been up. */
  upMs: z.number().optional(),
  isExplained: z.boolean().optional(),
  isOver: z.boolean(),
});
export type Probation = z.infer<typeof probation>;

const getEndMs = ({ downMs, missedMs = -Infinity, upMs, isExplained }: Probation): number => {
  if (upMs === undefined && isExplained !== false) return -Infinity;
  const lengthMs =
    upMs === undefined ? firstProbationMs : Math.min(relapseMs, Math.max(steadyMs, 2 * upMs));
  return Math.max(downMs + lengthMs, missedMs + steadyMs);
};

/** When the outage ends if the validator misses nothing more, or null if nothing keeps it open. */
export const findProbationEndMs = (known: Probation | undefined, nowMs: number): number | null =>
  known && !known.isOver && nowMs < getEndMs(known) ? getEndMs(known) : null;

export const describeProbation = (endMs: number): string =>
  `It has been failing, and counts as recovered at ${formatUtc(endMs)} if it misses nothing more.`;

/** It has failed again after signing, so one more signature does not show that it has recovered. */
export const isRelapsing = (known: Probation | undefined, nowMs: number): boolean =>
  findProbationEndMs(known, nowMs) !== null && (known?.upMs ?? known?.missedMs) !== undefined;

export interface ProbationRound {
  /** `healthy` is the verdict of the probes alone. */
  readonly state: 'down' | 'missed' | 'unsure' | 'healthy';
  /**
   * Whether Baton sees why the validator fails, and will see that cause go. Undefined if the trouble is
   * that of its chain or its vantages.
   */
  readonly isExplained: boolean | undefined;
  readonly nowMs: number;
}

export const followProbation = (
  before: Probation | undefined,
  { state, isExplained, nowMs }: ProbationRound,
): Probation | undefined => {
  if (!before || before.isOver) {
    if (state !== 'down') return before;
    const upMs = nowMs - (before?.downMs ?? -Infinity);
    return { downMs: nowMs, isExplained, isOver: false, ...(upMs <= relapseMs && { upMs }) };
  }
  switch (state) {
    case 'down': {
      // A later cause does not explain why it has kept failing before.
      const isDecided = before.isExplained === true || before.missedMs !== undefined;
      const known = isDecided
        ? (before.isExplained ?? isExplained)
        : (isExplained ?? before.isExplained);
      return { ...before, downMs: nowMs, isExplained: known };
    }
    case 'missed':
      return { ...before, missedMs: nowMs };
    case 'unsure':
      return before;
    case 'healthy':
      return { ...before, isOver: findProbationEndMs(before, nowMs) === null };
  }
};
