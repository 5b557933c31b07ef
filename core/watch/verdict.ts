import type { Policy } from '../config/config.ts';
import { pluralize } from '../format.ts';

/**
 * What one vantage saw in one round. `unobservable` counts as alive: it never contributes to a
 * failure.
 */
export type Observation = 'signing' | 'failing' | 'halted' | 'unobservable';

/**
 * Why a vantage that follows the chain has no signature to show: no duty was due since its last
 * probe, or the validator is not in the active set. Neither is a loss of sight.
 */
export type NoDuty = 'not-due' | 'inactive';

/** One round: each vantage's observation, by name. */
export interface Sample {
  readonly observations: Readonly<Record<string, Observation>>;
}

export const verdictStates = ['healthy', 'suspect', 'failing', 'halted', 'unobservable'] as const;
export type StoredVerdictState = (typeof verdictStates)[number];
/**
 * `inactive`: the validator is not in the active set, so a failover would not help. Earlier releases
 * cannot parse it, so Watch stores no verdict then, and duty health records the cause.
 */
export const allVerdictStates = [...verdictStates, 'inactive'] as const;
export type VerdictState = (typeof allVerdictStates)[number];

export interface Verdict {
  readonly state: VerdictState;
  readonly sentence: string;
}

type Rule = Policy['verdict'];

/**
 * Reduces a round to one observation. A signature from any vantage proves that the validator is
 * alive. `failing` needs `rule.vantages` vantages that agree. `halted` needs one vantage that
 * reports it, and none that saw the chain advance.
 */
export const evaluateSample = (sample: Sample, rule: Rule): Observation => {
  const observations = Object.values(sample.observations);
  const count = (observation: Observation): number =>
    observations.filter((value) => value === observation).length;
  if (count('signing') > 0) return 'signing';
  if (count('failing') >= rule.vantages) return 'failing';
  if (count('halted') > 0 && count('failing') === 0) return 'halted';
  return 'unobservable';
};

/** How many consecutive unobservable rounds trigger a page. */
export const unobservableRounds = 6;

/** Includes misses that too few vantages can confirm, for which no failover starts. */
export const isOutOfSight = (samples: readonly Sample[], rule: Rule): boolean =>
  samples.length >= unobservableRounds &&
  samples
    .slice(-unobservableRounds)
    .every((sample) => evaluateSample(sample, rule) === 'unobservable');

const countTrailing = (rounds: readonly Observation[], observation: Observation): number => {
  const last = rounds.findLastIndex((value) => value !== observation);
  return rounds.length - 1 - last;
};

const describeMisses = (misses: number, probes: number): string => {
  if (misses === 0) return 'The last probe found a signature.';
  if (misses < probes) return `${misses} of the last ${probes} probes found no signature.`;
  return `The last ${probes === 1 ? 'probe' : `${probes} probes`} found no signature.`;
};

/**
 * The verdict over the last rounds, oldest first. It is `failing` after K of N failing rounds, and
 * returns to `healthy` only after `rule.healthy` good rounds in a row.
 * @param before the previous round's verdict, for hysteresis.
 * @param noDuty why the latest round added no sample.
 */
export const computeVerdict = (
  samples: readonly Sample[],
  rule: Rule,
  before: VerdictState,
  noDuty: NoDuty | null = null,
): Verdict => {
  if (noDuty === 'inactive') {
    return { state: 'inactive', sentence: 'It is not in the active set, and has no duties.' };
  }
  if (noDuty === 'not-due' && samples.length === 0) {
    // A fast probe that finds the holder dead leaves no samples, and only a signature refutes it.
    return before === 'failing'
      ? { state: 'failing', sentence: 'No signature has landed since the holder went down.' }
      : { state: 'healthy', sentence: 'No duty has been due, and none was missed.' };
  }
  const rounds = samples.map((sample) => evaluateSample(sample, rule));
  const window = rounds.slice(-rule.window);
  const failing = window.filter((value) => value === 'failing').length;
  const signingStreak = countTrailing(rounds, 'signing');
  const last = rounds.at(-1);
  if (last === undefined) return { state: 'unobservable', sentence: 'No probe yet.' };
  if (last === 'halted') return { state: 'halted', sentence: 'The chain has halted.' };
  if (failing >= rule.failing && last === 'failing') {
    return {
      state: 'failing',
      sentence: describeMisses(failing, window.length),
    };
  }
  // A verdict that was reached early because the holder was dead remains while the misses continue.
  if (before === 'failing' && last === 'failing') {
    return { state: 'failing', sentence: describeMisses(1, 1) };
  }
  if (last === 'unobservable') {
    return {
      state: 'unobservable',
      sentence: 'Too few vantages show whether the validator signs, so Baton assumes that it does.',
    };
  }
  if (
    signingStreak >= rule.healthy ||
    ((before === 'healthy' || before === 'inactive') && failing === 0)
  ) {
    return { state: 'healthy', sentence: 'Its signatures land on the chain.' };
  }
  return {
    state: 'suspect',
    sentence: `${describeMisses(failing, window.length)} The validator counts as healthy after ${pluralize(rule.healthy, 'good probe')} in a row, and has had ${signingStreak}.`,
  };
};
