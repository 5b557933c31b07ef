import { fleetHeadline } from '../../core/view/fleet.ts';
import type { ValidatorSnapshot } from '../../core/view/snapshot.ts';
import { statusOf } from '../../core/view/status.ts';
import type { FleetView } from '../../core/view/failover.ts';

export const fleetView = (
  seen: readonly ValidatorSnapshot[],
  of: Pick<FleetView, 'atMs' | 'watchAlive' | 'dryRun'> &
    Partial<Pick<FleetView, 'silentWatchers'>>,
): FleetView => {
  const rows = seen.map(statusOf);
  const frozen = seen[0]?.frozen?.sentence ?? null;
  const headline = `${fleetHeadline(rows)}${frozen === null ? '' : ' All failovers are stopped.'}`;
  return { silentWatchers: [], ...of, frozen, rows, headline };
};
