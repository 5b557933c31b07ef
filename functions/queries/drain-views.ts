import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getDrainProgress } from '../../core/drain/progress.ts';
import { listRunningDrains } from '../../core/drain/record.ts';
import { buildDrainViews, toMachineFacts, type DrainView } from '../../core/view/drains.ts';
import type { MonitoredSnapshot } from '../../core/view/monitored-status.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import { readDrainFacts, type DrainSources } from './drain.ts';
import type { FleetFacts } from './snapshot.ts';

/**
 * Null if the drained machines could not be read. Never rejects.
 * @param fleet every validator, because any of them may depend on a drained machine.
 */
export const readDrainViews = async (
  sources: DrainSources,
  fleet: FleetFacts & {
    readonly all: readonly ValidatorSnapshot[];
    readonly monitored: readonly MonitoredSnapshot[];
  },
  signal: AbortSignal,
): Promise<DrainView[] | null> => {
  const { drainRecord: record, all, monitored, table } = fleet;
  if (record === null) return null;
  if (record.drains.length === 0) return [];
  const running = await Promise.all(
    listRunningDrains(record).map((drain) =>
      readDrainFacts(sources, { record, drain }, signal).then(
        getDrainProgress,
        logAndReturn(`Reading the progress of ${drain.id}`, undefined),
      ),
    ),
  );
  return buildDrainViews({
    record,
    running: running.filter((progress) => progress !== undefined),
    facts: toMachineFacts(all, monitored, table),
    nowMs: sources.clock.epochMs(),
  });
};
