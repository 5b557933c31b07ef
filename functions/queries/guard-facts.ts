import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { FactsByNode } from '../../core/guard/facts.ts';
import type { Reports } from './reports.ts';
import type { Sources } from './sources.ts';

/** The facts of the guards that wrote these reports. No failover needs them, so it never fails. */
export const readGuardFacts = async (
  { records }: Pick<Sources, 'records'>,
  reports: Reports,
  signal: AbortSignal,
): Promise<FactsByNode> => {
  const entries = Object.values(reports)
    .filter((report) => report !== undefined)
    .map(async (report) => {
      const action = `Reading the facts of ${report.validator} on ${report.node}`;
      const facts = await records.readFacts(report, signal).catch(logAndReturn(action, null));
      return [report.node, facts] as const;
    });
  return Object.fromEntries(await Promise.all(entries));
};
