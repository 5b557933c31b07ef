import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { findShortage, readStackSize } from '../checks/check-watchers.ts';
import type { Context } from '../context.ts';
import type { Changes } from '../plan/changes.ts';
import { findStackWarning } from '../plan/monitored-changes.ts';

const maxConcurrentReads = 20;

/** With and without nodes, including what other files have stored. */
const readWatchedAfter = async (
  { records }: Context,
  { changes, kept, monitored }: Changes,
): Promise<MonitoredConfig[]> => {
  const enrolled = new Set(kept);
  const read = (id: ValidatorId): Promise<{ config: MonitoredConfig } | undefined> =>
    enrolled.has(id) ? records.readConfig(id) : records.monitored.read(id);
  const unlisted = monitored.flatMap(({ kind, validator }) => (kind === 'kept' ? [validator] : []));
  const others = await mapConcurrently([...kept, ...unlisted], maxConcurrentReads, (id) =>
    read(id).catch(logAndReturn(`Reading the configuration of ${id}`, undefined)),
  );
  return [...others, ...changes, ...monitored].flatMap((entry) => entry?.config ?? []);
};

const findSizeWarning = async (context: Context, changes: Changes): Promise<string | null> => {
  const configs = await readWatchedAfter(context, changes);
  // The default size is the smallest, so most fleets need no call to CloudFormation.
  if (!findShortage(configs, null)) return null;
  const shortage = findShortage(configs, await readStackSize(context));
  return shortage && `${shortage.sentence} Next: ${shortage.next}`;
};

/** Why the stack would not watch the whole fleet once a file is applied, or null. */
export const reviewStack = async (context: Context, changes: Changes): Promise<string | null> =>
  (await findStackWarning(context, changes.monitored)) ?? findSizeWarning(context, changes);
