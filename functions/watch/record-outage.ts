import { getDutyNumbering } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { noteReports } from '../../core/guard/report-age.ts';
import type { Outage } from '../../core/watch/outage.ts';
import { noteRecoveries } from '../../core/watch/recovery.ts';
import { readReports } from '../queries/reports.ts';
import type { Deps } from '../middleware/deps.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';

/** An outage that a watcher tracks from round to round. */
export interface TrackedOutage {
  readonly record: Outage;
  /** What was last written to the table, or null before the first write. */
  readonly stored: {
    readonly state: Outage['state'];
    readonly atMs: number;
    readonly hasResumed: boolean;
  } | null;
}

/**
 * How often the record is rewritten while duties are missed. A halted or unobservable chain is
 * recorded once.
 */
const writeIntervalMs = 9_000;

/** Writes the outage if a write is due. A failed write is retried in the next round. */
export const recordOutage = async (
  deps: Pick<Deps, 'records' | 'clock'>,
  {
    config,
    vantage,
    record,
    stored,
    paused = false,
    isUnanswered = false,
  }: TrackedOutage & {
    readonly config: ValidatorConfig;
    readonly vantage: string;
    readonly paused?: boolean;
    /** The verdict then depends on the age of the holder's report. */
    readonly isUnanswered?: boolean;
  },
  signal: AbortSignal,
): Promise<TrackedOutage | null> => {
  const { state } = record;
  const atMs = deps.clock.epochMs();
  const isMissingDuties = state === 'failing' || state === 'suspect' || isUnanswered;
  // Conclude may measure the downtime before the verdict changes.
  const hasResumed = record.gap?.resume !== undefined;
  const isUnchanged = stored?.state === state && (!hasResumed || stored.hasResumed);
  if (isUnchanged && (!isMissingDuties || atMs - stored.atMs < writeIntervalMs)) {
    return { record, stored };
  }
  try {
    const nodes = config.nodes.map(({ id }) => id);
    const reports = await readReports(deps, config.id, nodes, signal).catch(
      logAndReturn(`Reading the reports of ${config.id}`, undefined),
    );
    const next = { ...record };
    if (reports) next.reports = noteReports(record.reports, reports, atMs);
    if (reports && getDutyNumbering(config).kind === 'eip3076') {
      next.recoveries = noteRecoveries(next, { reports, paused, nowMs: atMs });
    }
    await deps.records.journal.writeOutage(config.id, vantage, next, signal);
    return state === 'healthy' ? null : { record: next, stored: { state, atMs, hasResumed } };
  } catch (error) {
    logFailure(`Recording the outage of ${config.id}`, error);
    return { record, stored };
  }
};
