import type { Policy } from '../config/config.ts';
import { evaluateSample, type NoDuty, type Observation, type Sample } from './verdict.ts';

/**
 * Vantages receive a block at different moments, and a slow chain has none for several rounds. So
 * one sample may span more than one round:
 *
 *     east   failing   no block   no block
 *     west   no block  no block   failing    ──▶  one failing sample
 *
 * Each miss counts once. A signature, a halt or too many unobservable vantages end the wait.
 */

export interface Gathered {
  /** Null while responsive vantages are still waiting for their next block. */
  readonly sample: Sample | null;
  /** Vantages whose miss is not in a sample yet. */
  readonly uncounted: readonly string[];
}

/**
 * @param round `idle` lists the vantages that respond, have no new block, and saw no signature in
 * the last one.
 */
export const gatherSample = (
  round: {
    readonly sample: Sample;
    readonly idle: readonly string[];
    readonly noDuty?: NoDuty | null;
  },
  uncounted: readonly string[],
  rule: Policy['verdict'],
): Gathered => {
  const observations = { ...round.sample.observations };
  for (const name of round.idle) if (uncounted.includes(name)) observations[name] = 'failing';
  const failing = Object.keys(observations).filter((name) => observations[name] === 'failing');
  const mayAgree = new Set([...failing, ...round.idle]).size >= rule.vantages;
  const isWaiting = mayAgree || Boolean(round.noDuty);
  if (isWaiting && evaluateSample({ observations }, rule) === 'unobservable') {
    return { sample: null, uncounted: failing };
  }
  return { sample: { observations }, uncounted: [] };
};

const hasObservation = ({ observations }: Sample, wanted: Observation): boolean =>
  Object.values(observations).includes(wanted);

const showsDuty = (sample: Sample): boolean =>
  hasObservation(sample, 'signing') || hasObservation(sample, 'failing');

/**
 * The newest `count` samples. If none of them shows a duty and the last duty before them was missed,
 * that sample stays too: a loss of sight or a halt does not refute a miss.
 */
export const trimSamples = (samples: readonly Sample[], count: number): readonly Sample[] => {
  const newest = samples.slice(-count);
  const last = newest.some(showsDuty) ? undefined : samples.findLast(showsDuty);
  return last && !hasObservation(last, 'signing') ? [last, ...newest] : newest;
};

/**
 * The samples that still count after a round without a duty. The vantages follow the chain, so an
 * earlier halt or loss of sight is over. Misses stay until the validator leaves the set, even those
 * that too few vantages confirmed.
 */
export const keepRelevantSamples = (
  samples: readonly Sample[],
  noDuty: NoDuty | null,
): readonly Sample[] => {
  if (noDuty === null) return samples;
  if (noDuty === 'inactive') return [];
  return samples.filter(showsDuty);
};
