import type { ValidatorConfig } from '../config/config.ts';
import { notReady } from '../failover/standby.ts';
import { ageOf, guardStateOf } from '../guard/report-age.ts';
import type { NodeId } from '../safety/ids.ts';
import type { NodeReport } from '../safety/report.ts';
import type { ValidatorSnapshot } from './snapshot.ts';
import { spanOf } from './words.ts';

/** What each guard says of its node, with the age of that report. */

export interface NodeView {
  readonly name: string;
  readonly id: NodeId;
  readonly holder: boolean;
  readonly quarantined: boolean;
  readonly guard: 'alive' | 'silent' | 'never reported' | 'unknown';
  /** Its report, only while that speaks for the present. */
  readonly current: NodeReport | null;
  /** The report and its age, in words. */
  readonly text: string;
  /** Why it could not take over, or null. */
  readonly notReady: string | null;
}

const reportText = (report: NodeReport): string =>
  [
    report.signing ? 'gate open' : 'gate closed',
    report.armed ? 'armed' : 'not armed',
    report.synced ? 'synced' : 'not synced',
    `height ${report.height ?? 'unknown'}`,
    `build ${report.build}`,
  ].join(', ') + (report.distress === null ? '' : `; distress: ${report.distress}`);

const judgeReport = (
  seen: ValidatorSnapshot,
  report: NodeReport | undefined,
): Pick<NodeView, 'guard' | 'current' | 'text'> => {
  if (!report) {
    return { guard: 'never reported', current: null, text: 'no report from its guard' };
  }
  const { lease } = seen;
  const age = ageOf(report, seen.notes, seen.atMs);
  const guard = guardStateOf(age, report.signing && lease !== undefined);
  const last = `(last: ${reportText(report)})`;
  if (guard === 'silent') {
    return { guard, current: null, text: `no report for ${spanOf(age.leastMs)} ${last}` };
  }
  const isFenced = lease && (lease.holder !== report.node || lease.phase === 'FENCED');
  if (isFenced && report.signing && report.floor < lease.term) {
    return {
      guard: 'unknown',
      current: null,
      text: `its report is from before its fence ${last}`,
    };
  }
  if (guard === 'unknown') {
    return { guard, current: null, text: `report of unknown age ${last}` };
  }
  return {
    guard,
    current: report,
    text: `${reportText(report)} (at most ${spanOf(age.mostMs ?? 0)} old)`,
  };
};

const nodeView = (
  seen: ValidatorSnapshot,
  config: ValidatorConfig,
  { id, name }: ValidatorConfig['nodes'][number],
): NodeView => {
  const { reports, lease, head } = seen;
  const report = reports[id];
  const judged = judgeReport(seen, report);
  const quarantined = seen.quarantined.includes(id);
  const build = lease && reports[lease.holder]?.build;
  const silent = judged.guard === 'silent';
  return {
    name,
    id,
    holder: id === lease?.holder,
    quarantined,
    ...judged,
    notReady: notReady({ config, node: id, report, head, build, silent, quarantined }),
  };
};

export const nodeViews = (seen: ValidatorSnapshot): NodeView[] => {
  const { config } = seen;
  return config?.nodes.map((node) => nodeView(seen, config, node)) ?? [];
};
