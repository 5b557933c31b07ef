import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { getActivePause } from '../../core/failover/pause.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { MonitoredSnapshot } from '../../core/view/monitored-status.ts';
import { readDutyHealth, tryRead, type ReadErrors } from './reading.ts';
import type { Sources } from './sources.ts';

/** Reads the validators without nodes. */

/** @param fleet the validators with nodes. One of them may still be listed from before it had any. */
export const listMonitored = async (
  { records }: Pick<Sources, 'records'>,
  fleet: readonly ValidatorId[],
  signal?: AbortSignal,
): Promise<ValidatorId[]> => {
  const withNodes = new Set(fleet);
  return (await records.monitored.list(signal)).filter((id) => !withNodes.has(id));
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
      appliedMs: stored?.atMs ?? 0,
      pause: getActivePause(pause, atMs),
      dutyHealth,
      atMs,
      readErrors,
    };
  });
