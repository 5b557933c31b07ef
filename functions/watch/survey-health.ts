import { computeDutyTotals, listSilent, type DutyTotals } from '../../core/view/duty-totals.ts';
import { formatList } from '../../core/format.ts';
import type { Deps } from '../middleware/deps.ts';
import { listMonitored, readMonitoredSnapshots } from '../queries/monitored.ts';
import type { Reading } from '../queries/reading.ts';
import { maxConcurrentValidators } from './survey-read.ts';

/**
 * Writes the metrics of duty health, for validators with and without nodes. Watch sends the alerts.
 * @returns a sentence for the survey's log, or an empty string.
 */
export const surveyDutyHealth = async (
  deps: Pick<Deps, 'records' | 'clock' | 'metrics'>,
  { readings, watchAlive }: { readings: readonly Reading[]; watchAlive: boolean | null },
  signal: AbortSignal,
): Promise<string> => {
  const fleet = readings.map(({ validator }) => validator);
  const monitored = await readMonitoredSnapshots(
    deps,
    { validators: await listMonitored(deps, fleet, signal), concurrency: maxConcurrentValidators },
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
  // Otherwise WatcherSilent pages.
  const silent = watchAlive
    ? [...listSilent(subjects, nowMs), ...malformed.map(({ validator }) => validator)]
    : [];
  for (const [name, value] of Object.entries(computeDutyTotals(subjects, { silent, nowMs }))) {
    deps.metrics.add(name as keyof DutyTotals, value as number);
  }
  return silent.length === 0 ? '' : ` Duty health is silent: ${formatList(silent)}.`;
};
