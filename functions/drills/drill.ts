import { drillsDue, type DrillSeen, type DrillStart } from '../../core/fleet/drills-due.ts';
import { type EpochMs, durationMs } from '../../core/safety/time.ts';
import { frozenNow } from '../queries/breaker.ts';
import { readOne, type Reading } from '../queries/reading.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { drill as contract } from '../contract.ts';
import type { Deps } from '../middleware/deps.ts';
import { handlerOf, type Task } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { judgementOf, lookOn, mostAtOnce, type SurveyNeeds } from '../watch/survey-read.ts';

/** Names that were used before are passed over, so many at most. */
const mostTries = 20;
/** Time kept free after the last look, to start one in. */
const spareMs = durationMs(10_000);

const seenOf = (one: Reading, nowMs: EpochMs): DrillSeen[] => {
  const { config, lease, verdict, history } = one;
  const judgement = judgementOf(one, nowMs);
  return config && lease && judgement ? [{ config, lease, verdict, judgement, history }] : [];
};

const start = (
  { workflow }: Pick<Deps, 'workflow'>,
  one: DrillStart,
  signal: AbortSignal,
): Promise<boolean> => {
  const { validator, to, reason } = one;
  const input = {
    validator,
    kind: 'switchover',
    ...(to === undefined ? {} : { to }),
    cause: { kind: 'drill', by: 'schedule', reason },
  };
  return workflow.start({ name: one.execution, input }, signal);
};

/**
 * Starts at most one drill, when nothing else runs, waits, or needs care. It goes through Assess,
 * approval and fencing like every other plan.
 */
export const drill: Task<typeof contract, SurveyNeeds> = async (_, deps, signal, remainingMs) => {
  const { clock, records, workflow } = deps;
  const frozen = await frozenNow(deps, signal);
  if (frozen) return { execution: null, sentence: frozen.sentence };
  const fleet = await records.readFleet(signal);
  const readings = await mapConcurrently(fleet, mostAtOnce, (validator) =>
    readOne(deps, { validator, vantage: 'home' }, signal),
  );
  if (!readings.some(({ config }) => config?.policy.drill)) {
    return { execution: null, sentence: 'No validator asks for drills.' };
  }
  await lookOn(deps, { readings, remainingMs, spareMs }, signal);
  const nowMs = clock.epochMs();
  const seen = readings.flatMap((one) => seenOf(one, nowMs));
  const unseen = fleet.filter((validator) => !seen.some(({ config }) => config.id === validator));
  // Asked last: what was started while the guards were watched is in it.
  const running = (await workflow.list({ running: true }, signal)).map(({ name }) => name);
  const { starts, sentence } = drillsDue({ seen, unseen, running, nowMs });
  for (const one of starts.slice(0, mostTries)) {
    if (await start(deps, one, signal)) {
      return { execution: one.execution, sentence: `Started ${one.execution}. ${one.reason}` };
    }
  }
  return {
    execution: null,
    sentence: starts.length === 0 ? sentence : `${sentence} Each was already tried in this window.`,
  };
};

export const handler = handlerOf({ name: 'Drill', ...contract }, drill, {
  clock: make.clock,
  records: make.records,
  lease: make.lease,
  approvals: make.approvals,
  workflow: make.workflow,
  measure: make.measure,
});
