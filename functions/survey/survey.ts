import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { formatSurveySummary, computeTotals } from '../../core/alerts/survey-totals.ts';
import { selectShard } from '../../core/fleet/survey-shards.ts';
import { durationMs } from '../../core/safety/time.ts';
import { endWithPeriod } from '../../core/format.ts';
import { readFleetFacts } from '../queries/snapshot.ts';
import { survey as contract } from '../contract.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { surveyDutyHealth } from './survey-health.ts';
import { countUnready, type ObstacleDeps } from './survey-obstacles.ts';
import { recordAndPage } from './survey-pages.ts';
import {
  freezeOnTwoSigners,
  evaluateReading,
  pollGuards,
  emitValidatorMetrics,
  readAll,
  validatorsPerBatch,
  type SurveyDeps,
} from './survey-read.ts';
import {
  emitTotals,
  formatSilentShards,
  readPeers,
  recordNeighbours,
  storeSummary,
} from './survey-peers.ts';
import { readAlertTestAge, readFenceTotals } from './survey-tests.ts';

/** Time reserved after the last poll. */
const spareMs = durationMs(5_000);
/** Polling may outlast the minute, but the notes must be stored before the next survey reads them. */
const maxPagingMs = 50_000;

/**
 * Runs once a minute for each shard: reads the table, checks which guards have reported since the
 * last run, and reports what operators should know. It freezes the fleet if it finds two signers,
 * and otherwise does not affect signing.
 */
export const survey: Task<
  typeof contract,
  SurveyDeps | ObstacleDeps | 'metrics' | 'alertTests' | 'validatorsMeasured' | 'watchShards'
> = async (input, deps, signal, remainingMs) => {
  const { clock, metrics, records } = deps;
  const { vantage = 'home', shard = 0, shards = 1 } = input;
  const position = { shard, shards };
  const pagingMs = Math.min(maxPagingMs, Math.max(0, remainingMs() - spareMs));
  const pagingSignal = AbortSignal.any([signal, clock.timeout(durationMs(pagingMs))]);
  const [fleet, alertTestAge, peers] = await Promise.all([
    records.readFleet(signal),
    readAlertTestAge(deps, signal),
    readPeers(deps, position, signal),
  ]);
  const validators = selectShard(fleet, position);
  const facts = await readFleetFacts(deps, validators, signal);
  const { table, frozen, excluded, notes } = facts;
  const readings = await readAll(
    deps,
    { validators, vantage, notes, summaries: peers.summaries },
    signal,
  );
  // The alarms do not depend on these records.
  const recording = recordAndPage(deps, { readings, facts, position }, pagingSignal).then(
    (stored) => ({ stored, error: '' }),
    (error: Error) => ({
      stored: notes,
      error: `Its notes were not stored: ${endWithPeriod(error.message)} `,
    }),
  );
  const [recorded, dutyHealth, fenceTotals] = await Promise.all([
    recording,
    surveyDutyHealth(deps, { readings, position, facts }, pagingSignal).catch(
      logAndReturn('Surveying duty health', { totals: {}, message: '' }),
    ),
    readFenceTotals(deps, { readings, excluded }, pagingSignal),
    pollGuards(deps, { readings, remainingMs, spareMs, concurrency: validatorsPerBatch }, signal),
    recordNeighbours(deps, { fleet, readings, position }, pagingSignal).catch(
      logAndReturn('Recording which validators share a machine', undefined),
    ),
  ]);
  const nowMs = clock.epochMs();
  const evaluations = readings.map((reading) => evaluateReading(reading, nowMs, excluded));
  const evaluated = evaluations.filter((evaluation) => evaluation !== null);
  const fleetStatus = {
    unseen: validators.filter((_, index) => evaluations[index] === null),
    alertTestAgeDays: alertTestAge.ageDays,
    table:
      table.next === undefined
        ? table
        : { ...table, sentence: `${table.sentence} Next: ${table.next}.` },
    // It counts once for the fleet.
    frozen: frozen && shard === 0 ? frozen.sentence : null,
  };
  const totals = {
    ...dutyHealth.totals,
    ...computeTotals(evaluated, fleetStatus),
    AlertTestUnansweredHours: alertTestAge.unansweredHours,
    ...fenceTotals,
    ...(recorded.stored && { CannotFailOver: countUnready(recorded.stored) }),
  };
  emitTotals(metrics, { position, totals, peers });
  const measured = new Set(fleet.slice(0, deps.validatorsMeasured));
  for (const reading of readings) {
    if (measured.has(reading.validator)) emitValidatorMetrics(metrics, reading);
  }
  metrics.flush();
  await freezeOnTwoSigners(deps, evaluated, signal);
  await storeSummary(deps, { position, totals, readings }, signal);
  const messages = [
    recorded.error,
    formatSilentShards(peers),
    formatSurveySummary(evaluated, fleetStatus),
    dutyHealth.message,
  ];
  return { validators: validators.length, sentence: messages.join('').slice(0, 2_000) };
};

export const handler = createHandler({ name: 'Survey', ...contract }, survey, {
  clock: make.clock,
  records: make.surveyRecords,
  lease: make.fleetLease,
  approvals: make.surveyApprovals,
  workflow: make.workflow,
  tableCheck: make.tableCheck,
  alertTests: make.alertTests,
  fenceTests: make.surveyFenceTests,
  validatorsMeasured: make.validatorsMeasured,
  keys: make.keys,
  directory: make.directory,
  settings: make.settings,
  notify: make.notify,
  watchShards: make.watchShards,
  metrics: make.metrics,
});
