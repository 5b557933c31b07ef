import type { ExcludedNodes } from '../../core/drain/record.ts';
import { maxDescriptionLength } from '../../core/failover/limits/breaker.ts';
import { getFleetOccupancy, getLoads } from '../../core/failover/placement/capacity.ts';
import type { ShardSummary } from '../../core/fleet/survey-shards.ts';
import {
  surveyPollIntervalMs,
  findSuspectedSigners,
  evaluateValidator,
  evaluateBroken,
  evaluateActiveActive,
  shouldPollAgain,
  maxSurveyPolls,
  recallReports,
  type SurveyResult,
} from '../../core/fleet/survey.ts';
import type { SurveyNote } from '../../core/problems/survey-notes.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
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
/** For stores that batch their reads: one item of each validator fills a request. */
export const validatorsPerBatch = 100;

export type SurveyDeps = 'clock' | 'records' | 'lease' | 'approvals' | 'workflow';

/** @returns readings in the given order, each with the reports from the previous survey. */
export const readAll = async (
  deps: Pick<Deps, SurveyDeps>,
  options: {
    readonly validators: readonly ValidatorId[];
    readonly vantage: string;
    readonly notes: ReadonlyMap<string, SurveyNote> | null;
    readonly summaries: readonly ShardSummary[];
  },
  signal: AbortSignal,
): Promise<Reading[]> => {
  const { validators, vantage, notes, summaries } = options;
  const readings = await mapConcurrently(validators, validatorsPerBatch, (validator) => {
    const before = recallReports(notes?.get(validator), deps.clock.epochMs());
    return readValidator(deps, { validator, vantage, before }, signal);
  });
  const countElsewhere = (node: NodeId): number =>
    summaries.reduce((sum, { held }) => sum + (held[node] ?? 0), 0);
  const occupancy = getFleetOccupancy(
    readings.flatMap(({ config, lease }) => (config ? [{ config, lease }] : [])),
  );
  return readings.map((reading) => ({
    ...reading,
    loads: reading.config ? getLoads(occupancy, reading.config, countElsewhere) : null,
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
    readonly concurrency?: number;
  },
  signal: AbortSignal,
): Promise<void> => {
  for (let poll = 1; poll < maxSurveyPolls; poll += 1) {
    const pending = options.readings.filter(needsAnotherPoll);
    if (pending.length === 0 || options.remainingMs() < surveyPollIntervalMs + options.spareMs)
      return;
    await deps.clock.sleep(surveyPollIntervalMs, signal);
    await mapConcurrently(pending, options.concurrency ?? maxConcurrentValidators, (reading) =>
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
  // Active-active members are meant to sign together.
  const nodes = config?.custody === 'gate' ? [] : getNodeIds(reading);
  if (readErrors.malformed !== null) {
    return evaluateBroken({ validator, paused, reason: readErrors.malformed, nodes, polls });
  }
  if (readErrors.unreachable) {
    // The reports alone show two signers, whichever other read has failed.
    if (findSuspectedSigners(nodes, polls).length === 0) return null;
    const reason = 'some of its state could not be read';
    return evaluateBroken({ validator, paused, reason, nodes, polls });
  }
  if (!config || polls.length === 0 || needsAnotherPoll(reading)) return null;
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
