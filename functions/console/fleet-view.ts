import { fleetHeadline } from '../../core/view/fleet.ts';
import { buildMonitoredStatus, type MonitoredSnapshot } from '../../core/view/monitored-status.ts';
import type { ValidatorSnapshot } from '../../core/problems/snapshot.ts';
import { buildValidatorStatus } from '../../core/view/status.ts';
import type { FleetView } from '../../core/view/failover.ts';

export const buildFleetView = (
  snapshots: readonly ValidatorSnapshot[],
  options: Pick<FleetView, 'atMs' | 'watchAlive' | 'dryRun'> &
    Partial<Pick<FleetView, 'silentWatchers' | 'drains'>>,
  monitored: readonly MonitoredSnapshot[] = [],
): FleetView => {
  const rows = [
    ...snapshots.map((snapshot) => buildValidatorStatus(snapshot)),
    ...monitored.map((snapshot) => buildMonitoredStatus(snapshot, options.watchAlive)),
  ];
  const frozen = snapshots[0]?.frozen?.sentence ?? null;
  const headline = `${fleetHeadline(rows)}${frozen === null ? '' : ' All failovers are stopped.'}`;
  return { silentWatchers: [], drains: [], ...options, frozen, rows, headline };
};
