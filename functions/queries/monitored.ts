import { toPreparedConfig } from '../../adapters/aws/stores/monitored-records.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { mapAll, mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { getActivePause } from '../../core/failover/limits/pause.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { MonitoredSnapshot } from '../../core/view/monitored-status.ts';
import { readDutyHealth, tryRead, type ReadErrors } from './reading.ts';
import type { Sources } from './sources.ts';

/** Reads the validators that are not enrolled. */

const maxConcurrentReads = 20;

/** @param fleet the enrolled validators. One of them may still be listed from before its enrolment. */
export const listMonitored = async (
  { records }: Pick<Sources, 'records'>,
  fleet: readonly ValidatorId[],
  signal?: AbortSignal,
): Promise<ValidatorId[]> => {
  const withNodes = new Set(fleet);
  return (await records.monitored.list(signal)).filter((id) => !withNodes.has(id));
};

/** The configurations of the validators that have nodes but are not enrolled. */
export const listPrepared = async (
  deps: Pick<Sources, 'records'>,
  fleet: readonly ValidatorId[],
  signal?: AbortSignal,
): Promise<ValidatorConfig[]> => {
  const configs = await mapAll(await listMonitored(deps, fleet, signal), maxConcurrentReads, (id) =>
    deps.records.monitored.readPrepared(id, signal).catch((error: unknown) => {
      // One malformed item must not hide the others.
      if (!(error instanceof BatonError) || error.code !== 'LeaseInvalid') throw error;
      logFailure(`Reading the configuration of ${id}`, error);
      return undefined;
    }),
  );
  return configs.filter((config) => config !== undefined);
};

/** The enrolled validators, then the prepared ones. */
export const listWithNodes = async (
  deps: Pick<Sources, 'records'>,
  signal?: AbortSignal,
): Promise<ValidatorId[]> => {
  const fleet = await deps.records.readFleet(signal);
  return [...fleet, ...(await listPrepared(deps, fleet, signal)).map(({ id }) => id)];
};

/** Never rejects: a failed read is recorded in its snapshot. */
export const readMonitoredSnapshots = (
  { records, clock }: Pick<Sources, 'records' | 'clock'>,
  options: { readonly validators: readonly ValidatorId[]; readonly concurrency: number },
  signal: AbortSignal,
): Promise<MonitoredSnapshot[]> =>
  mapConcurrently(options.validators, options.concurrency, async (validator) => {
    const readErrors: ReadErrors = { malformed: null, unreachable: false };
    const [stored, pause, dutyHealth] = await Promise.all([
      tryRead(readErrors, records.monitored.read(validator, signal)),
      tryRead(readErrors, records.readPause(validator, signal)),
      tryRead(readErrors, readDutyHealth({ records }, validator, signal)),
    ]);
    if (!stored && !readErrors.unreachable) readErrors.malformed ??= 'it has no configuration';
    const atMs = clock.epochMs();
    return {
      validator,
      config: stored?.config,
      prepared: toPreparedConfig(stored),
      appliedMs: stored?.atMs ?? 0,
      pause: getActivePause(pause, atMs),
      dutyHealth,
      atMs,
      readErrors,
    };
  });
