import { computeDutyTotals, listSilent, type DutyTotals } from '../../core/alerts/duty-totals.ts';
import { selectShard, type SurveyShard } from '../../core/fleet/survey-shards.ts';
import { formatList } from '../../core/format.ts';
import type { Deps } from '../middleware/deps.ts';
import { listMonitored, readMonitoredSnapshots } from '../queries/monitored.ts';
import type { Reading } from '../queries/reading.ts';
import type { FleetFacts } from '../queries/snapshot.ts';
import { validatorsPerBatch } from './survey-read.ts';

/**
 * Computes the metrics of duty health, for validators with and without nodes. Watch sends the alerts.
 * The message is for the survey's log, and may be empty.
 */
export const surveyDutyHealth = async (
  deps: Pick<Deps, 'records' | 'clock'>,
  {
    readings,
    position,
    facts,
  }: { readings: readonly Reading[]; position: SurveyShard; facts: FleetFacts },
  signal: AbortSignal,
): Promise<{ totals: DutyTotals; message: string }> => {
  const fleet = readings.map(({ validator }) => validator);
  const validators = selectShard(await listMonitored(deps, fleet, signal), position);
  const monitored = await readMonitoredSnapshots(
    deps,
    { validators, concurrency: validatorsPerBatch },
    signal,
  );
  const subjects = [
    ...readings,
    ...monitored.map((snapshot) => ({ ...snapshot, paused: snapshot.pause !== undefined })),
  ].flatMap(({ config, ...rest }) =>
    config && !rest.readErrors.unreachable ? [{ config, ...rest }] : [],
  );
  const nowMs = deps.clock.epochMs();
  const malformed = monitored.filter(({ config, readErrors }) => !config && readErrors.malformed);
  // Otherwise WatcherSilent pages, or Watch has already said that its alerts are late.
  const silent =
    facts.watchAlive && !facts.isOverloadPaged
      ? [...listSilent(subjects, nowMs), ...malformed.map(({ validator }) => validator)]
      : [];
  return {
    totals: computeDutyTotals(subjects, { silent, nowMs }),
    message: silent.length === 0 ? '' : ` Duty health is silent: ${formatList(silent)}.`,
  };
};
