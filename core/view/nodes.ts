import type { ValidatorConfig } from '../config/config.ts';
import { hasSameHeartbeat } from '../failover/fence-progress.ts';
import { findUnavailability, type DrainState } from '../failover/placement.ts';
import { explainNotReady } from '../failover/standby.ts';
import { formatBuild } from '../guard/builds.ts';
import { estimateReportAge, getGuardLiveness } from '../guard/report-age.ts';
import type { NodeId } from '../safety/ids.ts';
import type { NodeReport } from '../safety/report.ts';
import type { ValidatorSnapshot } from './snapshot.ts';
import { formatDuration } from '../format.ts';

/** What each guard reports about its node, with the age of that report. */

export interface NodeView {
  readonly name: string;
  readonly id: NodeId;
  readonly holder: boolean;
  readonly quarantined: boolean;
  /** Set while its machine is excluded. */
  readonly drain: DrainState | null;
  readonly guard: 'alive' | 'silent' | 'never reported' | 'unknown';
  /** Its report, or null if that may be out of date. */
  readonly current: NodeReport | null;
  /** The report and its age, formatted. */
  readonly text: string;
  /** Why it could not take over, or null. */
  readonly notReady: string | null;
}

const formatReport = (report: NodeReport): string =>
  [
    report.signing ? 'gate open' : 'gate closed',
    report.armed ? 'armed' : 'not armed',
    report.synced ? 'synced' : 'not synced',
    `height ${report.height ?? 'unknown'}`,
    `build ${formatBuild(report.build)}`,
  ].join(', ') + (report.distress === null ? '' : `; distress: ${report.distress}`);

const evaluateReport = (
  snapshot: ValidatorSnapshot,
  report: NodeReport | undefined,
): Pick<NodeView, 'guard' | 'current' | 'text'> => {
  if (!report) {
    return { guard: 'never reported', current: null, text: 'no report from its guard' };
  }
  const { lease, silence } = snapshot;
  const age = estimateReportAge(report, snapshot.notes, snapshot.atMs);
  const guard = getGuardLiveness(age, report.signing && lease !== undefined);
  const last = `(last: ${formatReport(report)})`;
  if (guard === 'silent') {
    return { guard, current: null, text: `no report for ${formatDuration(age.minMs)} ${last}` };
  }
  const isFenced = lease && (lease.holder !== report.node || lease.phase === 'FENCED');
  if (isFenced && report.signing && report.floor < lease.term) {
    return {
      guard: 'unknown',
      current: null,
      text: `its report is from before its fence ${last}`,
    };
  }
  // Watch finds a holder's guard silent well before the age of its report shows it.
  if (report.node === lease?.holder && silence && hasSameHeartbeat(silence, report)) {
    return { guard: 'silent', current: null, text: `its guard does not respond ${last}` };
  }
  if (guard === 'unknown') {
    return { guard, current: null, text: `report of unknown age ${last}` };
  }
  return {
    guard,
    current: report,
    text: `${formatReport(report)} (at most ${formatDuration(age.maxMs ?? 0)} old)`,
  };
};

const buildNodeView = (
  snapshot: ValidatorSnapshot,
  config: ValidatorConfig,
  { id, name }: ValidatorConfig['nodes'][number],
): NodeView => {
  const { reports, lease, head } = snapshot;
  const report = reports[id];
  const evaluated = evaluateReport(snapshot, report);
  const quarantined = snapshot.quarantined.includes(id);
  const build = lease && reports[lease.holder]?.build;
  const silent = evaluated.guard === 'silent';
  const unavailable = findUnavailability(
    { ...snapshot, config },
    lease,
    id,
    // Stryker disable next-line ObjectLiteral: equivalent because an absent isDown counts as false
    { isDown: false },
  );
  const candidate = { config, node: id, report, head, build, silent, quarantined, unavailable };
  return {
    name,
    id,
    holder: id === lease?.holder,
    quarantined,
    drain: snapshot.drains?.[id] ?? null,
    ...evaluated,
    notReady: explainNotReady(candidate),
  };
};

export const buildNodeViews = (snapshot: ValidatorSnapshot): NodeView[] => {
  const { config } = snapshot;
  return config?.nodes.map((node) => buildNodeView(snapshot, config, node)) ?? [];
};
