import type { ExcludedNodes } from '../../core/drain/record.ts';
import { BatonError } from '../../core/errors.ts';
import { fenceTotals, type FenceState } from '../../core/fleet/fence-test.ts';
import { daysSince, getEnrolledMs, neverDays } from '../../core/fleet/survey.ts';
import type { ShardTotals } from '../../core/fleet/survey-shards.ts';
import type { Reading } from '../queries/reading.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { Deps } from '../middleware/deps.ts';
import { validatorsPerBatch } from './survey-read.ts';

const hourMs = 3_600_000;
const maxHours = 9_999;

/**
 * A malformed record counts as no test. If any record cannot be read, the tests count as overdue,
 * so that the alarm fires if that lasts. Validators that are not enrolled have nothing to fence,
 * and neither has a drained machine that holds no key.
 */
export const readFenceTotals = async (
  deps: Pick<Deps, 'fenceTests' | 'clock'>,
  {
    readings,
    excluded,
  }: { readonly readings: readonly Reading[]; readonly excluded: ExcludedNodes },
  signal: AbortSignal,
): Promise<ShardTotals> => {
  const enrolled = readings.flatMap(({ config, lease }) =>
    config && lease ? [{ config, holder: lease.holder, enrolledMs: getEnrolledMs(lease) }] : [],
  );
  let readFailed = false;
  const records = await mapConcurrently(
    enrolled,
    validatorsPerBatch,
    async ({ config, holder, enrolledMs }): Promise<FenceState> => {
      const record = await deps.fenceTests.read(config.id, signal).catch((error: unknown) => {
        readFailed ||= !(error instanceof BatonError && error.code === 'LeaseInvalid');
        return undefined;
      });
      const nodes = config.nodes.filter(({ id }) => id === holder || !excluded[id]);
      return { config: { ...config, nodes }, record, enrolledMs };
    },
  );
  if (readFailed) return { FenceTestAgeHours: maxHours };
  const { failed, ageHours } = fenceTotals(records, deps.clock.epochMs());
  return { FencesFailed: failed, FenceTestAgeHours: ageHours };
};

/**
 * The age of the last acknowledged alert test or, if there is none, of the stack. A malformed item
 * counts as never acknowledged.
 */
export const readAlertTestAge = async (
  { alertTests, tableCheck, clock }: Pick<Deps, 'alertTests' | 'tableCheck' | 'clock'>,
  signal: AbortSignal,
) => {
  const record = await alertTests.read(signal).catch((error: unknown) => {
    if (error instanceof BatonError && error.code === 'LeaseInvalid') return undefined;
    throw error;
  });
  const testedMs = record?.acknowledged?.atMs ?? (await tableCheck.identity(signal))?.createdMs;
  const nowMs = clock.epochMs();
  const ageDays =
    testedMs === undefined ? neverDays : Math.min(neverDays, daysSince(testedMs, nowMs));
  const sinceMs = record?.unansweredSinceMs;
  return {
    ageDays,
    unansweredHours:
      sinceMs === undefined
        ? 0
        : Math.min(maxHours, Math.max(0, Math.floor((nowMs - sinceMs) / hourMs))),
  };
};
