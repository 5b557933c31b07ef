import { reportsDistress } from '../../core/compat/legacy-text.ts';
import type { NodeConfig, ValidatorConfig } from '../../core/config/config.ts';
import { hasDistinctKeys } from '../../core/failover/readiness/distinct-keys.ts';
import type { NodeId, Term } from '../../core/safety/ids.ts';
import { readReports } from './reports.ts';
import type { ReleaseSources } from './sources.ts';

/**
 * With distinct keys the stash may have chosen a standby, and the signatures are then its own. Only a
 * report since `term` began counts, because a lost standby's last one stays in the table.
 */
export const findSigningStandby = async (
  sources: Pick<ReleaseSources, 'records'>,
  config: ValidatorConfig,
  { holder, term }: { readonly holder: NodeId | undefined; readonly term: Term },
  signal: AbortSignal,
): Promise<NodeConfig | undefined> => {
  if (!hasDistinctKeys(config)) return undefined;
  const standbys = config.nodes.filter(({ id }) => id !== holder);
  const ids = standbys.map(({ id }) => id);
  const reports = await readReports(sources, config.id, ids, signal);
  return standbys.find(({ id }) => {
    const report = reports[id];
    return report !== undefined && report.floor >= term && reportsDistress(report, 'KeysActive');
  });
};
