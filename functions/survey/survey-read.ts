import type { TwoSigners } from '../../core/alerts/survey-totals.ts';
import { maxDescriptionLength } from '../../core/failover/limits/breaker.ts';
import { getFleetOccupancy, getLoads } from '../../core/failover/placement/capacity.ts';
import type { ShardSummary } from '../../core/fleet/survey-shards.ts';
import {
  surveyPollIntervalMs,
  findSuspectedSigners,
  shouldPollAgain,
  maxSurveyPolls,
} from '../../core/fleet/survey.ts';
import type { NodeId, ValidatorId } from '../../core/safety/ids.ts';
import { phases } from '../../core/safety/lease.ts';
import type { DurationMs } from '../../core/safety/time.ts';
import { allVerdictStates } from '../../core/watch/verdict.ts';
import { type Reading, getNodeIds, pollReports, readValidator } from '../queries/reading.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * Reads the validators for `survey`, and checks them for two signers. A failed read of one
 * validator never stops the others.
 */

export const maxConcurrentValidators = 20;
/** For stores that batch their reads: one item of each validator fills a request. */
export const validatorsPerBatch = 100;

export type SurveyDeps = 'clock' | 'records' | 'lease' | 'approvals' | 'workflow';

/** @returns readings in the given order. */
export const readAll = async (
  deps: Pick<Deps, SurveyDeps>,
  options: {
    readonly validators: readonly ValidatorId[];
    readonly vantage: string;
    readonly summaries: readonly ShardSummary[];
  },
  signal: AbortSignal,
): Promise<Reading[]> => {
  const { validators, vantage, summaries } = options;
  const readings = await mapConcurrently(validators, validatorsPerBatch, (validator) =>
    readValidator(deps, { validator, vantage }, signal),
  );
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

/** Active-active members are meant to sign together. */
const listRivals = (reading: Reading): readonly NodeId[] =>
  reading.config?.custody === 'gate' ? [] : getNodeIds(reading);

export const needsAnotherPoll = (reading: Reading): boolean =>
  reading.polls.length > 0 && shouldPollAgain(listRivals(reading), reading.polls);

/** Polls the reports until a second signer is ruled out or shown, or only `spareMs` remain. */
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
    await mapConcurrently(pending, validatorsPerBatch, (reading) =>
      pollReports(deps, reading, signal),
    );
  }
};

/** The reports alone show them, whichever other read has failed. */
export const listTwoSigners = (readings: readonly Reading[]): TwoSigners[] =>
  readings.flatMap((reading) => {
    const signers = findSuspectedSigners(listRivals(reading), reading.polls);
    return signers.length > 0 ? [{ validator: reading.validator, signers }] : [];
  });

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
  suspects: readonly TwoSigners[],
  signal: AbortSignal,
): Promise<void> => {
  for (const { validator, signers } of suspects) {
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
