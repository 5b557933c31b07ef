import * as z from 'zod';
import type { Observation } from './verdict.ts';

/**
 * Whether a validator signs now, by what the chain shows: held against what a person states of the
 * node that had its key.
 */

/** What a wrong statement costs, in one sentence. */
export const atStake =
  'If it can still sign, two nodes sign: the stake is slashed, and the validator may be shut out for good.';

const count = z.number().int().min(0);

/**
 * The look that each vantage is compared with, by its name, and when it was taken: stored beside
 * what waits for people.
 */
export const compared = z.record(
  z.string(),
  z.object({
    memory: z.object({
      head: count.nullable(),
      lastSigned: count.nullable(),
      stillMs: z.number().min(0),
      observation: z.enum(['signing', 'failing', 'halted', 'unobservable']),
      counts: z.record(z.string(), z.number()).exactOptional(),
    }),
    atMs: count,
  }),
);
export type Compared = Readonly<z.infer<typeof compared>>;

/** What one vantage shows now, beside the look that it is compared with. */
export interface Sight {
  readonly vantage: string;
  readonly observation: Observation;
  readonly head: number | null;
  readonly lastSigned: number | null;
  readonly sentence: string;
  /**
   * How far the chain has gone on since a look after which nothing of the validator was seen; null
   * where there is none.
   */
  readonly since: { readonly blocks: number; readonly ms: number } | null;
}

/** What must pass without a signature, where one was due, until it counts as stopped. */
export interface Silence {
  readonly blocks: number;
  readonly ms: number;
}

/**
 * `signs`: a vantage shows a signature among the newest blocks. `open`: none yet, and too little
 * has passed. `stopped`: the chain has gone on without it. `still` and `unseen`: the chain stands
 * still, or cannot be seen, so that it clears nobody.
 */
export interface Signs {
  readonly state: 'signs' | 'open' | 'stopped' | 'still' | 'unseen';
  /** What was seen, and from where. */
  readonly sentence: string;
}

const most = (some: readonly unknown[], all: readonly unknown[]): boolean =>
  some.length * 2 > all.length;

const listOf = (sights: readonly Sight[]): string =>
  sights.map(({ vantage, sentence }) => `${vantage}: ${sentence}`).join(' ');

/** One signature that any vantage shows outweighs the silence of all others. */
export const signsBy = (sights: readonly Sight[], needed: Silence): Signs => {
  const signing = sights.find(({ observation }) => observation === 'signing');
  if (signing) {
    const where = signing.lastSigned ?? signing.head;
    return {
      state: 'signs',
      sentence: `The chain shows its signature${where === null ? '' : ` at ${where}`}, seen from ${signing.vantage}.`,
    };
  }
  const silent = sights.filter(({ observation }) => observation === 'failing');
  const stopped = silent.filter(
    ({ since }) => since !== null && since.blocks >= needed.blocks && since.ms >= needed.ms,
  );
  if (most(stopped, sights)) {
    return { state: 'stopped', sentence: 'The chain has gone on without its signature.' };
  }
  // A vantage that answers with the same head as before has only not gone on yet.
  const waits = sights.filter(
    ({ observation, head }) =>
      observation === 'failing' || (observation === 'unobservable' && head !== null),
  );
  if (most(waits, sights)) {
    return { state: 'open', sentence: 'It has not been silent for long enough to tell.' };
  }
  const still = sights.filter(({ observation }) => observation === 'halted');
  if (still.length > 0) {
    return { state: 'still', sentence: `The chain has halted. ${listOf(still)}` };
  }
  return {
    state: 'unseen',
    sentence: `Too few vantages can tell whether it signs. ${listOf(sights)}`,
  };
};
