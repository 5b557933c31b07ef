import type { ValidatorConfig } from '../../core/config/config.ts';
import { noteReports } from '../../core/guard/report-age.ts';
import type { Outage } from '../../core/watch/outage.ts';
import { readReports } from '../queries/reports.ts';
import type { Deps } from '../middleware/deps.ts';

/** An outage as a watcher carries it from round to round. */
export interface NotedOutage {
  readonly record: Outage;
  /** What the table holds of it; null before the first write. */
  readonly stored: { readonly state: Outage['state']; readonly atMs: number } | null;
}

/** While duties are missed. A chain that is halted or out of sight is noted once. */
const everyMs = 9_000;

/** Stores it when that is due. A failed write is tried again in the next round. */
export const noteOutage = async (
  deps: Pick<Deps, 'records' | 'clock'>,
  {
    config,
    vantage,
    record,
    stored,
  }: NotedOutage & { readonly config: ValidatorConfig; readonly vantage: string },
  signal: AbortSignal,
): Promise<NotedOutage | null> => {
  const { state } = record;
  const atMs = deps.clock.epochMs();
  const misses = state === 'failing' || state === 'suspect';
  if (stored?.state === state && (!misses || atMs - stored.atMs < everyMs)) {
    return { record, stored };
  }
  try {
    const nodes = config.nodes.map(({ id }) => id);
    const reports = await readReports(deps, config.id, nodes, signal).catch(() => undefined);
    const next = reports
      ? { ...record, reports: noteReports(record.reports, reports, atMs) }
      : record;
    await deps.records.journal.writeOutage(config.id, vantage, next, signal);
    return state === 'healthy' ? null : { record: next, stored: { state, atMs } };
  } catch {
    return { record, stored };
  }
};
