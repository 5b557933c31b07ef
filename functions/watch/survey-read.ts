import type { ExcludedNodes } from '../../core/drain/record.ts';
import { maxDescriptionLength } from '../../core/failover/limits/breaker.ts';
import { getFleetOccupancy, getLoads } from '../../core/failover/placement/capacity.ts';
import {
  surveyPollIntervalMs,
  isLivenessUnknown,
  evaluateValidator,
  evaluateBroken,
  evaluateActiveActive,
  shouldPollAgain,
  maxSurveyPolls,
  type SurveyResult,
} from '../../core/fleet/survey.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { phases } from '../../core/safety/lease.ts';
import type { DurationMs, EpochMs } from '../../core/safety/time.ts';
import { allVerdictStates } from '../../core/watch/verdict.ts';
import { type Reading, getNodeIds, pollReports, readValidator } from '../queries/reading.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * Reads and evaluates validators for `survey`. A failed read of one validator never stops the
 * others.
 */

export const maxConcurrentValidators = 20;

export type SurveyDeps = 'clock' | 'records' | 'lease' | 'approvals' | 'workflow';

/**
 * Reads every validator, and caches its reports for the next survey.
 * @returns readings in fleet order, each with the reports from the previous survey.
 */
export const readAll = async (
  deps: Pick<Deps, SurveyDeps | 'lastReports'>,
  { fleet, vantage }: { readonly fleet: readonly ValidatorId[]; readonly vantage: string },
  signal: AbortSignal,
): Promise<Reading[]> => {
  const readings = await mapConcurrently(fleet, maxConcurrentValidators, async (validator) => {
    const reading = await readValidator(
      deps,
      {
        validator,
        vantage,
        before: deps.lastReports.getPrevious(validator, deps.clock.monotonicMs()),
      },
      signal,
    );
    const [first] = reading.polls;
    if (first) deps.lastReports.save(validator, first, deps.clock.monotonicMs());
    return reading;
  });
  const occupancy = getFleetOccupancy(
    readings.flatMap(({ config, lease }) => (config ? [{ config, lease }] : [])),
  );
  return readings.map((reading) => ({
    ...reading,
    loads: reading.config ? getLoads(occupancy, reading.config) : null,
  }));
};

const needsAnotherPoll = (reading: Reading): boolean =>
  reading.polls.length > 0 &&
  shouldPollAgain(getNodeIds(reading), reading, reading.config?.custody === 'gate');

/** Polls the reports until every guard has been seen alive, or only `spareMs` remain. */
export const pollGuards = async (
  deps: Pick<Deps, 'clock' | 'records'>,
  options: {
    readonly readings: readonly Reading[];
    readonly remainingMs: () => number;
    readonly spareMs: DurationMs;
  },
  signal: AbortSignal,
): Promise<void> => {
  for (let poll = 1; poll < maxSurveyPolls; poll += 1) {
    const pending = options.readings.filter(needsAnotherPoll);
    if (pending.length === 0 || options.remainingMs() < surveyPollIntervalMs + options.spareMs)
      return;
    await deps.clock.sleep(surveyPollIntervalMs, signal);
    await mapConcurrently(pending, maxConcurrentValidators, (reading) =>
      pollReports(deps, reading, signal),
    );
  }
};

/** Returns null if the validator could not be read, or has not been observed for long enough. */
export const evaluateReading = (
  reading: Reading,
  nowMs: EpochMs,
  excluded: ExcludedNodes = {},
): SurveyResult | null => {
  const { validator, paused, config, lease, before, polls, readErrors } = reading;
  if (readErrors.malformed !== null) {
    return evaluateBroken({
      validator,
      paused,
      reason: readErrors.malformed,
      nodes: getNodeIds(reading),
      polls,
    });
  }
  if (
    readErrors.unreachable ||
    !config ||
    polls.length === 0 ||
    isLivenessUnknown(getNodeIds(reading), reading)
  )
    return null;
  if (config.custody === 'gate') {
    return evaluateActiveActive({ config, before, polls, excluded }, { paused });
  }
  if (!lease) return null;
  return evaluateValidator({ ...reading, config, lease, excluded }, { paused, nowMs });
};

export const emitValidatorMetrics = (
  metrics: Deps['metrics'],
  { validator, lease, verdict, readErrors }: Reading,
): void => {
  if (!lease) return;
  metrics.split('LeaseTerm', validator, lease.term);
  metrics.split('LeasePhase', validator, phases.indexOf(lease.phase));
  // No stored verdict means healthy, but a failed read means unknown.
  if (readErrors.malformed === null && !readErrors.unreachable) {
    metrics.split('Verdict', validator, allVerdictStates.indexOf(verdict));
  }
};

/** Freezes the fleet if two nodes of any validator appear to be signing. */
export const freezeOnTwoSigners = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  results: readonly Pick<SurveyResult, 'validator' | 'signers'>[],
  signal: AbortSignal,
): Promise<void> => {
  for (const { validator, signers } of results) {
    if (signers.length < 2) continue;
    const description =
      `${signers.join(', ')} reported an open gate in ${maxSurveyPolls} checks.`.slice(
        0,
        maxDescriptionLength,
      );
    await records.suspect(
      { kind: 'two-signers', validator, what: description, by: 'survey', atMs: clock.epochMs() },
      signal,
    );
  }
};
