import { logAndReturn } from '../../adapters/os/failure-log.ts';
import {
  formatSurveySummary,
  computeTotals,
  countUnready,
} from '../../core/alerts/survey-totals.ts';
import { selectShard, type SurveyShard } from '../../core/fleet/survey-shards.ts';
import type { SurveyNote } from '../../core/problems/survey-notes.ts';
import { durationMs } from '../../core/safety/time.ts';
import { endWithPeriod } from '../../core/format.ts';
import type { DeferDeps } from '../alerts/deferred-alerts.ts';
import type { Deps } from '../middleware/deps.ts';
import type { Reading } from '../queries/reading.ts';
import { readFleetFacts, type FleetFacts } from '../queries/snapshot.ts';
import { survey as contract } from '../contract.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { sendAndRecord } from './survey-alerts.ts';
import { surveyDutyHealth } from './survey-health.ts';
import type { InspectDeps } from './survey-inspect.ts';
import { type Surveyed, surveyProblems } from './survey-problems.ts';
import {
  freezeOnTwoSigners,
  pollGuards,
  emitValidatorMetrics,
  readAll,
  type SurveyDeps,
  needsAnotherPoll,
  listTwoSigners,
} from './survey-read.ts';
import {
  emitTotals,
  formatSilentShards,
  readPeers,
  recordNeighbours,
  storeSummary,
} from './survey-peers.ts';
import { readAlertTestAge, readFenceTotals } from './survey-tests.ts';
import { sendUnsent } from './survey-unsent.ts';

/** Time reserved after the last poll. */
const spareMs = durationMs(5_000);
/** Polling may outlast the minute, but the notes must be stored before the next survey reads them. */
const maxPagingMs = 50_000;
/** Of that, the time reserved for storing them. */
const storeMs = 4_000;

type SurveyNeed =
  | SurveyDeps
  | InspectDeps
  | keyof DeferDeps
  | 'metrics'
  | 'alertTests'
  | 'validatorsMeasured'
  | 'watchShards';

interface Report {
  readonly surveyed: readonly Surveyed[];
  /** Null if the notes could not be read or stored. */
  readonly stored: ReadonlyMap<string, SurveyNote> | null;
  readonly error: string;
}

/** Never rejects, so that the check for two signers goes on. */
const reportProblems = async (
  deps: Pick<Deps, SurveyNeed>,
  input: { readings: readonly Reading[]; facts: FleetFacts; position: SurveyShard },
  signals: { readonly send: AbortSignal; readonly store: AbortSignal },
): Promise<Report> => {
  const { notes, frozen } = input.facts;
  const isFirstShard = input.position.shard === 0;
  let surveyed: Surveyed[] = [];
  let sending: Promise<void> | undefined;
  try {
    surveyed = await surveyProblems(deps, input, signals.send);
    sending = sendUnsent(deps, { surveyed, frozen, isFirstShard }, signals.send);
    if (notes === null) return { surveyed, stored: null, error: 'Its notes cannot be read. ' };
    const stored = await sendAndRecord(deps, { ...input, surveyed, notes }, signals);
    return { surveyed, stored, error: '' };
  } catch (error) {
    const cause = endWithPeriod((error as Error).message);
    return { surveyed, stored: null, error: `Its notes were not stored: ${cause} ` };
  } finally {
    await sending;
  }
};

/**
 * Runs once a minute for each shard: reads the table, checks which guards have reported since the
 * last run, and reports what operators should know. It freezes the fleet if it finds two signers,
 * and otherwise does not affect signing.
 */
export const survey: Task<typeof contract, SurveyNeed> = async (
  input,
  deps,
  signal,
  remainingMs,
) => {
  const { clock, metrics, records } = deps;
  const { vantage = 'home', shard = 0, shards = 1 } = input;
  const position = { shard, shards };
  const pagingMs = Math.min(maxPagingMs, Math.max(0, remainingMs() - spareMs));
  const limit = (ms: number): AbortSignal =>
    AbortSignal.any([signal, clock.timeout(durationMs(Math.max(0, ms)))]);
  const pagingSignal = limit(pagingMs);
  const signals = { send: limit(pagingMs - storeMs), store: pagingSignal };
  const [fleet, alertTestAge, peers] = await Promise.all([
    records.readFleet(signal),
    readAlertTestAge(deps, signal),
    readPeers(deps, position, signal),
  ]);
  const validators = selectShard(fleet, position);
  const facts = await readFleetFacts(deps, validators, signal);
  const { table, frozen, excluded, notes } = facts;
  const readings = await readAll(deps, { validators, vantage, summaries: peers.summaries }, signal);
  const [report, dutyHealth, fenceTotals] = await Promise.all([
    reportProblems(deps, { readings, facts, position }, signals),
    surveyDutyHealth(deps, { readings, position, facts }, pagingSignal).catch(
      logAndReturn('Surveying duty health', { totals: {}, message: '' }),
    ),
    readFenceTotals(deps, { readings, excluded }, pagingSignal),
    pollGuards(deps, { readings, remainingMs, spareMs }, signal),
    recordNeighbours(deps, { fleet, readings, position }, pagingSignal).catch(
      logAndReturn('Recording which validators share a machine', undefined),
    ),
  ]);
  const undecided = new Set(readings.filter(needsAnotherPoll).map(({ validator }) => validator));
  const results = report.surveyed
    .filter(({ snapshot }) => !undecided.has(snapshot.validator))
    .map(({ snapshot, status }) => ({ snapshot, problems: status.problems }));
  const seen = new Set(results.map(({ snapshot }) => snapshot.validator));
  const twoSigners = listTwoSigners(readings);
  const lastNotes = report.stored ?? notes;
  const fleetStatus = {
    unseen: validators.filter((validator) => !seen.has(validator)),
    hasNotes: report.stored !== null,
    twoSigners,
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
    ...computeTotals(results, fleetStatus),
    AlertTestUnansweredHours: alertTestAge.unansweredHours,
    ...fenceTotals,
    ...(lastNotes && { CannotFailOver: countUnready(lastNotes) }),
  };
  emitTotals(metrics, { position, totals, peers });
  const measured = new Set(fleet.slice(0, deps.validatorsMeasured));
  for (const reading of readings) {
    if (measured.has(reading.validator)) emitValidatorMetrics(metrics, reading);
  }
  metrics.flush();
  await freezeOnTwoSigners(deps, twoSigners, signal);
  await storeSummary(deps, { position, totals, readings }, signal);
  const messages = [
    report.error,
    formatSilentShards(peers),
    formatSurveySummary(results, fleetStatus),
    dutyHealth.message,
  ];
  return { validators: validators.length, sentence: messages.join('').slice(0, 2_000) };
};

export const handler = createHandler({ name: 'Survey', ...contract }, survey, {
  clock: make.clock,
  randomHex: make.randomHex,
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
  outbox: make.outbox,
  watchShards: make.watchShards,
  metrics: make.metrics,
});
