import { hasNodes, type MonitoredConfig } from '../../core/config/config.ts';
import {
  isUnanswered,
  noReports,
  isAbsent,
  type GuardReports,
  type VantageView,
} from '../../core/watch/cross-check.ts';
import { isSameReport } from '../../core/watch/holder-health.ts';
import { isSilentHolder } from '../../core/watch/outage.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { Deps } from '../middleware/deps.ts';
import { readReports } from '../queries/reports.ts';

/** Reads what the vantages' views are cross-checked with. */
export const readGuardReports = async (
  { records, lease: leases, clock }: Pick<Deps, 'clock'> & Partial<Pick<Deps, 'records' | 'lease'>>,
  config: MonitoredConfig,
  views: readonly VantageView[],
  signal: AbortSignal,
): Promise<GuardReports> => {
  if (!hasNodes(config) || !records || !leases) return noReports;
  const { id, nodes, custody } = config;
  const [lease, reports, outage, silence] = await Promise.all([
    custody === 'release' ? leases.read(id, signal) : undefined,
    readReports(
      { records },
      id,
      nodes.map((node) => node.id),
      signal,
    ),
    isUnanswered(views) ? records.journal.readOutage(id, homeVantage, signal) : undefined,
    isAbsent(views) ? records.journal.readSilence(id, homeVantage, signal) : undefined,
  ]);
  const all = Object.values(reports).filter((report) => report !== undefined);
  const holder = lease && reports[lease.holder];
  return {
    holder,
    standbys: all.filter(({ node }) => node !== lease?.holder),
    isHolderSilent:
      isSilentHolder(outage, holder, clock.epochMs()) || isSameReport(silence, holder),
  };
};
