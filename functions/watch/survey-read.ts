import { longestWhat } from '../../core/failover/breaker.ts';
import {
  betweenLooksMs,
  isUnknown,
  judge,
  judgeBroken,
  judgeMembers,
  looksOn,
  surveyLooks,
  type Judgement,
} from '../../core/fleet/survey.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { phases } from '../../core/safety/lease.ts';
import type { DurationMs, EpochMs } from '../../core/safety/time.ts';
import { verdictStates } from '../../core/watch/verdict.ts';
import { type Reading, nodesOf, lookOnce, readOne } from '../queries/reading.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * One validator as `survey` reads it. Nothing here rejects: one validator's trouble never stops the
 * others.
 */

/** Validators read concurrently. */
export const mostAtOnce = 20;

export type SurveyNeeds = 'clock' | 'records' | 'lease' | 'approvals' | 'workflow';

/**
 * @returns readings in the order of the fleet, each with what the survey before saw, which is kept
 * for the next.
 */
export const readAll = (
  deps: Pick<Deps, SurveyNeeds | 'lastReports'>,
  { fleet, vantage }: { readonly fleet: readonly ValidatorId[]; readonly vantage: string },
  signal: AbortSignal,
): Promise<Reading[]> =>
  mapConcurrently(fleet, mostAtOnce, async (validator) => {
    const one = await readOne(
      deps,
      { validator, vantage, before: deps.lastReports.before(validator, deps.clock.steadyMs()) },
      signal,
    );
    const [first] = one.looks;
    if (first) deps.lastReports.keep(validator, first, deps.clock.steadyMs());
    return one;
  });

const wantsLook = (one: Reading): boolean =>
  one.looks.length > 0 && looksOn(nodesOf(one), one, one.config?.custody === 'gate');

/**
 * Looks at the reports again and again, until each guard was seen to live, or no more than
 * `spareMs` are left.
 */
export const lookOn = async (
  deps: Pick<Deps, 'clock' | 'records'>,
  of: {
    readonly readings: readonly Reading[];
    readonly remainingMs: () => number;
    readonly spareMs: DurationMs;
  },
  signal: AbortSignal,
): Promise<void> => {
  for (let look = 1; look < surveyLooks; look += 1) {
    const watched = of.readings.filter(wantsLook);
    if (watched.length === 0 || of.remainingMs() < betweenLooksMs + of.spareMs) return;
    await deps.clock.sleep(betweenLooksMs, signal);
    await mapConcurrently(watched, mostAtOnce, (one) => lookOnce(deps, one, signal));
  }
};

/** What is to be known of it, or null when it was not seen, or not watched long enough to tell. */
export const judgementOf = (one: Reading, nowMs: EpochMs): Judgement | null => {
  const { validator, paused, config, lease, before, looks, trouble } = one;
  if (trouble.broken !== null) {
    return judgeBroken({ validator, paused, why: trouble.broken, nodes: nodesOf(one), looks });
  }
  if (trouble.unseen || !config || looks.length === 0 || isUnknown(nodesOf(one), one)) return null;
  if (config.custody === 'gate') return judgeMembers({ config, before, looks }, { paused });
  if (!lease) return null;
  return judge({ ...one, config, lease }, { paused, nowMs });
};

/** The figures of one validator. */
export const measureOne = (
  measure: Deps['measure'],
  { validator, lease, verdict, trouble }: Reading,
): void => {
  if (!lease) return;
  measure.split('LeaseTerm', validator, lease.term);
  measure.split('LeasePhase', validator, phases.indexOf(lease.phase));
  // None stored means healthy; none read means nothing.
  if (trouble.broken === null && !trouble.unseen) {
    measure.split('Verdict', validator, verdictStates.indexOf(verdict));
  }
};

/** Freezes the fleet for each validator of which two nodes seem to sign. */
export const suspectTwo = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  judged: readonly Pick<Judgement, 'validator' | 'signers'>[],
  signal: AbortSignal,
): Promise<void> => {
  for (const { validator, signers } of judged) {
    if (signers.length < 2) continue;
    const what = `${signers.join(', ')} reported an open gate in ${surveyLooks} checks.`.slice(
      0,
      longestWhat,
    );
    await records.suspect(
      { kind: 'two-signers', validator, what, by: 'survey', atMs: clock.epochMs() },
      signal,
    );
  }
};
