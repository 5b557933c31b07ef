import type { ExcludedNodes } from '../../core/drain/record.ts';
import { findDueDrills, type DrillSubject, type DrillStart } from '../../core/fleet/drills-due.ts';
import { type EpochMs, durationMs } from '../../core/safety/time.ts';
import { readFreeze } from '../queries/breaker.ts';
import { readValidator, type Reading } from '../queries/reading.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { drill as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { createHandler, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import {
  evaluateReading,
  pollGuards,
  maxConcurrentValidators,
  type SurveyDeps,
} from '../survey/survey-read.ts';

/**
 * How many candidate drills to try. A candidate is skipped if its execution name was used before.
 */
const maxCandidates = 20;
/** Time reserved after the last poll for starting a drill. */
const spareMs = durationMs(10_000);

const toDrillInput = (reading: Reading, nowMs: EpochMs, drains: ExcludedNodes): DrillSubject[] => {
  const { config, lease, verdict, history } = reading;
  const assessment = evaluateReading(reading, nowMs, drains);
  return config && lease && assessment
    ? [{ config, lease, verdict, judgement: assessment, history }]
    : [];
};

const startDrill = (
  { workflow }: Pick<Deps, 'workflow'>,
  planned: DrillStart,
  signal: AbortSignal,
): Promise<boolean> => {
  const { validator, to, reason } = planned;
  const input = {
    validator,
    kind: 'switchover',
    ...(to === undefined ? {} : { to }),
    cause: { kind: 'drill', by: 'schedule', reason },
  };
  return workflow.start({ name: planned.execution, input }, signal);
};

/**
 * Starts at most one drill, and only if nothing else is running, awaiting approval or in need of
 * attention. A drill goes through Assess, approval and fencing like any other plan.
 */
export const drill: Task<typeof contract, SurveyDeps> = async (_, deps, signal, remainingMs) => {
  const { clock, records, workflow } = deps;
  const frozen = await readFreeze(deps, signal);
  if (frozen) return { execution: null, sentence: frozen.sentence };
  const fleet = await records.readFleet(signal);
  const readings = await mapConcurrently(fleet, maxConcurrentValidators, (validator) =>
    readValidator(deps, { validator, vantage: 'home' }, signal),
  );
  if (!readings.some(({ config }) => config?.policy.drill)) {
    return { execution: null, sentence: 'No validator has scheduled drills.' };
  }
  await pollGuards(deps, { readings, remainingMs, spareMs }, signal);
  const drains = await records.drains.readExcluded(signal);
  const nowMs = clock.epochMs();
  const observed = readings.flatMap((reading) => toDrillInput(reading, nowMs, drains));
  const unobserved = fleet.filter(
    (validator) => !observed.some(({ config }) => config.id === validator),
  );
  // Listed last, to include executions that started while the guards were being polled.
  const running = (await workflow.list({ running: true }, signal)).map(({ name }) => name);
  const { starts, sentence } = findDueDrills({
    seen: observed,
    unseen: unobserved,
    running,
    drains,
    nowMs,
  });
  for (const planned of starts.slice(0, maxCandidates)) {
    if (await startDrill(deps, planned, signal)) {
      return {
        execution: planned.execution,
        sentence: `Started ${planned.execution}. ${planned.reason}`,
      };
    }
  }
  return {
    execution: null,
    sentence: starts.length === 0 ? sentence : `${sentence} Each was already tried in this window.`,
  };
};

export const handler = createHandler({ name: 'Drill', ...contract }, drill, {
  clock: make.clock,
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  workflow: make.workflow,
  metrics: make.metrics,
});
