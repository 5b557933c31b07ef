import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ReportSnapshot } from '../../core/fleet/survey.ts';
import { hasCompanions } from '../../core/guard/settings-digest.ts';
import type { CompanionSnapshot } from '../../core/guard/companions.ts';
import type { Sources } from './sources.ts';

/**
 * Reads only the nodes whose current guard has companions: another node's item would be left over
 * from an earlier configuration. For display and alerts, so it never fails.
 */
export const readCompanions = async (
  { records }: Pick<Sources, 'records'>,
  reports: ReportSnapshot,
  signal: AbortSignal,
): Promise<CompanionSnapshot> => {
  const entries = Object.values(reports)
    .filter((report) => report !== undefined)
    .filter(({ build }) => hasCompanions(build))
    .map(async ({ validator, node }) => {
      const states = await records
        .readCompanions(validator, node, signal)
        .catch(logAndReturn(`Reading the companion services of ${validator} on ${node}`, null));
      return [node, states ?? null] as const;
    });
  return Object.fromEntries(await Promise.all(entries));
};
