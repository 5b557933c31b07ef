import { BatonError } from '../../core/errors.ts';
import { fenceTotals, type FencesSeen } from '../../core/fleet/fence-test.ts';
import { daysSince, neverDays } from '../../core/fleet/survey.ts';
import type { Reading } from '../queries/reading.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Deps } from '../middleware/deps.ts';
import { mostAtOnce } from './survey-read.ts';

/**
 * A record that a hand has broken is of no test. When one gives no answer, there are no figures of
 * any: the alarm rings when they stay away. What is not enrolled has nothing to fence.
 */
export const measureFences = async (
  deps: Pick<Deps, 'fenceTests' | 'measure' | 'clock'>,
  readings: readonly Reading[],
  signal: AbortSignal,
): Promise<void> => {
  const enrolled = readings.flatMap(({ config, lease }) => (config && lease ? [config] : []));
  let unseen = false;
  const seen = await mapConcurrently(enrolled, mostAtOnce, async (config): Promise<FencesSeen> => {
    const record = await deps.fenceTests.read(config.id, signal).catch((error: unknown) => {
      unseen ||= !(error instanceof BatonError && error.code === 'LeaseInvalid');
      return undefined;
    });
    return { config, record };
  });
  if (unseen) return;
  const { failed, ageHours } = fenceTotals(seen, deps.clock.epochMs());
  deps.measure.add('FencesFailed', failed);
  deps.measure.add('FenceTestAgeHours', ageHours);
};

const hourMs = 3_600_000;
const mostHours = 9_999;

/**
 * How old the last acknowledged alert test is. An item that a hand has broken acknowledges nothing.
 */
export const alertTestOf = async (
  { alertTests, clock }: Pick<Deps, 'alertTests' | 'clock'>,
  signal: AbortSignal,
) => {
  const found = await alertTests.read(signal).catch((error: unknown) => {
    if (error instanceof BatonError && error.code === 'LeaseInvalid') return undefined;
    throw error;
  });
  const nowMs = clock.epochMs();
  const ageDays = found?.acknowledged
    ? Math.min(neverDays, daysSince(found.acknowledged.atMs, nowMs))
    : neverDays;
  const sinceMs = found?.unansweredSinceMs;
  return {
    ageDays,
    unansweredHours:
      sinceMs === undefined
        ? 0
        : Math.min(mostHours, Math.max(0, Math.floor((nowMs - sinceMs) / hourMs))),
  };
};
