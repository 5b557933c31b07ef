import * as z from 'zod';
import type { Observation } from './verdict.ts';

/**
 * Measures the time without a signature from the chain's heights. A round of probes comes seconds
 * after the event, so each end of a gap is dated back by the blocks that have passed since.
 */

const sighting = z.object({ atMs: z.number(), head: z.number() });
type Sighting = z.infer<typeof sighting>;

const heightRange = z.object({ from: z.number(), to: z.number() });
export type HeightRange = z.infer<typeof heightRange>;

/** The first round that showed a change, and the heights between which it happened. */
const edge = sighting.extend(heightRange.shape);
type Edge = z.infer<typeof edge>;

export const gap = z.object({
  /** The first missed duty. */
  stop: edge,
  /** The newest round that showed a miss. */
  missed: sighting,
  /** The first signature after that. */
  resume: edge.optional(),
  heightsPerDuty: z.number(),
  /** How many blocks a signature takes to show on the chain. */
  landingBlocks: z.number(),
  /** The earlier gaps of the same outage. Null once the total cannot be known. */
  earlierMs: z.number().nullable(),
});
export type Gap = z.infer<typeof gap>;

export interface GapRound extends Sighting, Pick<Gap, 'heightsPerDuty' | 'landingBlocks'> {
  readonly check: Observation;
  /** The newest signature that any round has shown, or 0. */
  readonly lastSigned: number;
  /** If this round shows a miss: where the first one lies. */
  readonly stopped: HeightRange;
  /** Heights do not count the time in which the chain stands still. */
  readonly isStalled: boolean;
}

/** That leaves half a duty for the unknown moment within a block. */
const maxErrorDuties = 1.5;
/** Verify's poll and the step to Settle take up to twice this long. */
const confirmDelayMs = 250;

/** The time of an event, and how it follows from a round. */
interface Dated {
  readonly atMs: number;
  /** The blocks between the event and that round. */
  readonly blocksBefore: number;
  /** In heights, to either side. */
  readonly error: number;
}

const measurePace = ({ stop, missed, resume }: Gap): { blocks: number; blockMs: number } => {
  const { atMs, head } = resume ?? missed;
  const blocks = head - stop.head;
  return blocks > 0 ? { blocks, blockMs: (atMs - stop.atMs) / blocks } : { blocks: 1, blockMs: 0 };
};

const dateEdge = (known: Gap, { atMs, head, from, to }: Edge): Dated => {
  const blocksBefore = Math.max(0, head - (from + to) / 2 + 0.5);
  const { blockMs } = measurePace(known);
  return { atMs: atMs - blocksBefore * blockMs, blocksBefore, error: (to - from) / 2 };
};

const measureUntil = (known: Gap, end: Dated): number | null => {
  const start = dateEdge(known, known.stop);
  // Counted over n blocks, the time of a block may be wrong by one part in n.
  const paceError = Math.abs(start.blocksBefore - end.blocksBefore) / measurePace(known).blocks;
  const error = start.error + end.error + paceError;
  if (known.earlierMs === null || error > maxErrorDuties * known.heightsPerDuty) return null;
  return known.earlierMs + Math.round(Math.max(0, end.atMs - start.atMs));
};

/** A chain with slow blocks may date it before a round that still showed a miss. */
const dateResume = (known: Gap, resume: Edge): Dated => {
  const dated = dateEdge(known, resume);
  const earliestMs = known.missed.atMs - known.landingBlocks * measurePace(known).blockMs;
  return { ...dated, atMs: Math.max(dated.atMs, earliestMs) };
};

/** Null unless it lies between the two rounds: Verify also waits for the starting watermark. */
const dateConfirmation = (known: Gap, confirmedMs: number): Dated | null => {
  const { missed, resume, landingBlocks } = known;
  const { blockMs } = measurePace(known);
  const isBetween =
    confirmedMs >= missed.atMs - blockMs && confirmedMs <= (resume?.atMs ?? Infinity) + blockMs;
  if (!isBetween || blockMs === 0) return null;
  const atMs = confirmedMs - confirmDelayMs - landingBlocks * blockMs;
  return { atMs, blocksBefore: landingBlocks, error: confirmDelayMs / blockMs };
};

/**
 * The downtime of a validator that signs again, or null if it cannot be told to within two duties.
 * @param confirmedMs when Verify, polling without a pause, found the first signature.
 */
export const measureEnded = (known: Gap, confirmedMs?: number): number | null => {
  const byRounds = known.resume ? measureUntil(known, dateResume(known, known.resume)) : null;
  if (byRounds !== null || confirmedMs === undefined) return byRounds;
  const confirmation = dateConfirmation(known, confirmedMs);
  return confirmation && measureUntil(known, confirmation);
};

/** The same up to `nowMs`, if the validator is still down. */
export const measureSoFar = (known: Gap, nowMs: number): number | null =>
  known.resume
    ? measureEnded(known)
    : measureUntil(known, { atMs: nowMs, blocksBefore: 0, error: 0 });

const toEdge = ({ atMs, head }: Sighting, { from, to }: HeightRange): Edge => ({
  atMs,
  head,
  from,
  to: Math.max(from, to),
});

const onMiss = (before: Gap | undefined, round: GapRound): Gap => {
  const { atMs, head, lastSigned, stopped, heightsPerDuty, landingBlocks } = round;
  const missed = { atMs, head };
  // Without a newer signature, only a vantage that lags can have ended the gap.
  if (before && (!before.resume || lastSigned < before.stop.from)) {
    const { resume: _resume, ...open } = before;
    return { ...open, missed };
  }
  const earlierMs = before ? measureEnded(before) : 0;
  return { stop: toEdge(round, stopped), missed, heightsPerDuty, landingBlocks, earlierMs };
};

export const followGap = (before: Gap | undefined, round: GapRound): Gap | undefined => {
  const known = round.check === 'failing' ? onMiss(before, round) : before;
  if (!known || known.resume) return known;
  if (round.isStalled) return { ...known, earlierMs: null };
  if (round.check !== 'signing') return known;
  // A first probe takes a recent signature for signing, although it may be from before the gap.
  if (round.lastSigned > 0 && round.lastSigned < known.stop.from) return known;
  const from = known.missed.head - known.landingBlocks;
  return { ...known, resume: toEdge(round, { from, to: round.lastSigned }) };
};
