import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { formatSurveySummary, computeTotals, type Totals } from '../../core/fleet/survey-totals.ts';
import { durationMs } from '../../core/safety/time.ts';
import { readFleetFacts } from '../queries/snapshot.ts';
import { LastReports } from '../cache/last-reports.ts';
import { survey as contract } from '../contract.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { surveyDutyHealth } from './survey-health.ts';
import { recordAndPage } from './survey-pages.ts';
import {
  freezeOnTwoSigners,
  evaluateReading,
  pollGuards,
  emitValidatorMetrics,
  readAll,
  type SurveyDeps,
} from './survey-read.ts';
import { readAlertTestAge, emitFenceMetrics } from './survey-tests.ts';

/** Time reserved after the last poll. */
const spareMs = durationMs(5_000);

/** Cached across invocations of one process. */
const lastReports = new LastReports();

/**
 * Runs once a minute: reads the table, checks which guards have reported since the last run, and
 * reports what operators should know. It freezes the fleet if it finds two signers, and otherwise
 * does not affect signing.
 */
export const survey: Task<
  typeof contract,
  | SurveyDeps
  | 'metrics'
  | 'tableCheck'
  | 'alertTests'
  | 'fenceTests'
  | 'validatorsMeasured'
  | 'lastReports'
  | 'notify'
  | 'watchShards'
> = async (input, deps, signal, remainingMs) => {
  const { clock, metrics, records } = deps;
  const [fleet, alertTestAge] = await Promise.all([
    records.readFleet(signal),
    readAlertTestAge(deps, signal),
  ]);
  const facts = await readFleetFacts(deps, fleet, signal);
  const { table, frozen, excluded } = facts;
  const readings = await readAll(deps, { fleet, vantage: input.vantage ?? 'home' }, signal);
  const pagingSignal = AbortSignal.any([
    signal,
    clock.timeout(durationMs(Math.max(0, remainingMs() - spareMs))),
  ]);
  // The metrics and their alarms do not depend on these records.
  const recording = recordAndPage(deps, { readings, facts }, pagingSignal).then(
    () => '',
    (error: Error) => `Its notes were not stored: ${error.message}. `,
  );
  const [recordingError, dutyHealth] = await Promise.all([
    recording,
    surveyDutyHealth(deps, { readings, watchAlive: facts.watchAlive }, pagingSignal).catch(
      logAndReturn('Surveying duty health', ''),
    ),
    pollGuards(deps, { readings, remainingMs, spareMs }, signal),
    // `baton apply` of an earlier release does not record who shares a machine.
    records.machines
      .addNeighbours(
        readings.flatMap(({ config }) => config ?? []),
        pagingSignal,
      )
      .catch(logAndReturn('Recording which validators share a machine', undefined)),
  ]);
  const nowMs = clock.epochMs();
  const evaluations = readings.map((reading) => evaluateReading(reading, nowMs, excluded));
  const evaluated = evaluations.filter((evaluation) => evaluation !== null);
  const fleetStatus = {
    unseen: fleet.filter((_, index) => evaluations[index] === null),
    alertTestAgeDays: alertTestAge.ageDays,
    table:
      table.next === undefined
        ? table
        : { ...table, sentence: `${table.sentence} Next: ${table.next}.` },
    frozen: frozen?.sentence ?? null,
  };
  for (const [name, value] of Object.entries(computeTotals(evaluated, fleetStatus))) {
    metrics.add(name as keyof Totals, value as number);
  }
  metrics.add('AlertTestUnansweredHours', alertTestAge.unansweredHours);
  await emitFenceMetrics(deps, { readings, excluded }, signal);
  for (const reading of readings.slice(0, deps.validatorsMeasured))
    emitValidatorMetrics(metrics, reading);
  metrics.flush();
  await freezeOnTwoSigners(deps, evaluated, signal);
  return {
    validators: fleet.length,
    sentence: `${recordingError}${formatSurveySummary(evaluated, fleetStatus)}${dutyHealth}`.slice(
      0,
      2_000,
    ),
  };
};

export const handler = createHandler({ name: 'Survey', ...contract }, survey, {
  clock: make.clock,
  records: make.surveyRecords,
  lease: make.lease,
  approvals: make.approvals,
  workflow: make.workflow,
  tableCheck: make.tableCheck,
  alertTests: make.alertTests,
  fenceTests: make.surveyFenceTests,
  validatorsMeasured: make.validatorsMeasured,
  notify: make.notify,
  watchShards: make.watchShards,
  lastReports: () => lastReports,
  metrics: make.metrics,
});
