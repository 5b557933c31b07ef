import * as z from 'zod';
import { BatonError } from '../errors.ts';
import type { WaitsFor } from './halted-chain.ts';
import type { NoDuty, Observation } from './verdict.ts';

/**
 * Checks an operator's statement about a fenced node against the chain: is the validator still
 * signing?
 */

export const falseAttestationWarning =
  'If the old node can still sign, the validator will double-sign, and may be slashed and permanently banned.';

const count = z.number().int().min(0);

/**
 * The earlier probe that each vantage is compared with, and its time, by vantage name. Stored next
 * to the pending request.
 */
export const baselines = z.record(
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
export type Baselines = Readonly<z.infer<typeof baselines>>;

/**
 * The head that each vantage showed last, and since when, by vantage name. A halt is timed from
 * these, because it can begin after a baseline and outlast a request.
 */
export const seenHeads = z.record(z.string(), z.object({ head: count, sinceMs: count }));
export type SeenHeads = Readonly<z.infer<typeof seenHeads>>;

/** What one vantage shows now, compared with its baseline. */
export interface VantageView {
  readonly vantage: string;
  readonly observation: Observation;
  readonly head: number | null;
  readonly lastSigned: number | null;
  readonly sentence: string;
  readonly noDuty?: NoDuty;
  readonly waitsFor?: WaitsFor;
  /** The head has been unchanged for `policy.haltAfterMs`, whatever the blocks up to it show. */
  readonly isStalled?: boolean;
  /**
   * How far the chain has advanced since a probe after which no signature was seen, or null if
   * there is no such probe.
   */
  readonly since: { readonly blocks: number; readonly ms: number } | null;
}

/**
 * How many blocks and how much time must pass without a due signature before the validator counts
 * as stopped.
 */
export interface RequiredSilence {
  readonly blocks: number;
  readonly ms: number;
}

/**
 * The result of the check.
 * - `signs`: a vantage shows a signature in the newest blocks.
 * - `open`: no signature yet, but it is too early to know.
 * - `stopped`: the chain has advanced without a signature.
 * - `still`, `unseen`: the chain has halted or cannot be observed, so it confirms nothing.
 */
export interface SigningCheck {
  readonly state: 'signs' | 'open' | 'stopped' | 'still' | 'unseen';
  /** What was observed, and from which vantage. */
  readonly sentence: string;
}

const isMajority = (some: readonly unknown[], all: readonly unknown[]): boolean =>
  some.length * 2 > all.length;

const formatViews = (views: readonly VantageView[]): string =>
  views.map(({ vantage, sentence }) => `${vantage}: ${sentence}`).join(' ');

/** A chain that waits for this validator's vote reads as `failing`, but cannot advance without it. */
const isHalted = ({ observation, waitsFor, isStalled }: VantageView): boolean =>
  observation === 'halted' || waitsFor === 'validator' || isStalled === true;

/** A signature from any one vantage outweighs the silence of all others. */
export const checkStillSigning = (
  views: readonly VantageView[],
  required: RequiredSilence,
): SigningCheck => {
  const signing = views.find(
    ({ observation, isStalled }) => observation === 'signing' && !isStalled,
  );
  if (signing) {
    const height = signing.lastSigned ?? signing.head;
    return {
      state: 'signs',
      sentence: `The chain shows its signature${height === null ? '' : ` at ${height}`}, seen from ${signing.vantage}.`,
    };
  }
  const silent = views.filter(({ observation }) => observation === 'failing');
  const stopped = silent.filter(
    ({ since }) => since !== null && since.blocks >= required.blocks && since.ms >= required.ms,
  );
  if (isMajority(stopped, views)) {
    return { state: 'stopped', sentence: 'The chain has advanced without its signature.' };
  }
  // A vantage that reports the same head as before has simply not advanced yet. Outside the
  // active set no duty will come, so waiting would decide nothing.
  const undecided = views
    .filter((view) => !isHalted(view))
    .filter(
      ({ observation, head, noDuty }) =>
        observation === 'failing' ||
        (observation === 'unobservable' && head !== null && noDuty !== 'inactive'),
    );
  if (isMajority(undecided, views)) {
    return { state: 'open', sentence: 'It has not been silent for long enough to tell.' };
  }
  const halted = views.filter(isHalted);
  if (halted.length > 0) {
    return { state: 'still', sentence: `The chain has halted. ${formatViews(halted)}` };
  }
  return {
    state: 'unseen',
    sentence: `Too few vantages can tell whether it signs. ${formatViews(views)}`,
  };
};

export interface SilenceClaim {
  /** What must have stopped. */
  readonly signer: string;
  readonly ifSigning: { readonly problem: string; readonly fix: string };
  /**
   * What to do if the chain confirms nothing. Null if something else vouches for the silence: a
   * proof, or an operator who knows that the chain cannot.
   */
  readonly ifUnconfirmed: string | null;
}

/**
 * The rule for everything that relies on a silent key. Nothing outweighs a signature, and a chain
 * that cannot be read is not silent.
 * @throws BatonError HolderSigns or ProbeFailed.
 */
export const requireSilent = (
  { state, sentence }: SigningCheck,
  { signer, ifSigning, ifUnconfirmed }: SilenceClaim,
): void => {
  const detail = `${sentence} ${falseAttestationWarning}`;
  if (state === 'signs') {
    throw new BatonError('HolderSigns', `${ifSigning.problem}. ${detail}`, { fix: ifSigning.fix });
  }
  if (state === 'stopped' || ifUnconfirmed === null) return;
  const message = `the chain cannot confirm that ${signer} has stopped. ${detail}`;
  throw new BatonError('ProbeFailed', message, { fix: ifUnconfirmed });
};
