import * as z from 'zod';
import type { NodeReport } from '../safety/report.ts';
import { maxReportIntervalMs } from './pace.ts';

/**
 * Estimates a report's age. Reports carry no timestamp, because no node's clock is trusted. Watch
 * and Survey note when they first saw each report, and those notes bound its age. No proof depends
 * on this.
 */

export const reportNotes = z.object({
  /** When the reports were read. */
  atMs: z.number(),
  nodes: z.record(
    z.string(),
    z.object({
      sequence: z.number(),
      /** The first read that showed this report. */
      seenMs: z.number(),
      /** The last read that showed an earlier report. */
      afterMs: z.number().nullable(),
    }),
  ),
});
export type ReportNotes = z.infer<typeof reportNotes>;

export const noteReports = (
  before: ReportNotes | undefined,
  reports: Readonly<Record<string, NodeReport | undefined>>,
  atMs: number,
): ReportNotes => {
  const nodes: ReportNotes['nodes'] = {};
  for (const [node, report] of Object.entries(reports)) {
    if (!report) continue;
    const { sequence } = report;
    const known = before?.nodes[node];
    nodes[node] =
      known?.sequence === sequence
        ? known
        : { sequence, seenMs: atMs, afterMs: before?.atMs ?? null };
  }
  return { atMs, nodes };
};

export interface ReportAge {
  readonly minMs: number;
  /** Null if no note gives an upper bound. */
  readonly maxMs: number | null;
}

export const estimateReportAge = (
  report: NodeReport,
  notes: readonly ReportNotes[],
  nowMs: number,
): ReportAge => {
  let minMs = 0;
  let maxMs = Infinity;
  for (const { atMs, nodes } of notes) {
    const known = nodes[report.node];
    // The note may have been read after the report.
    if (known && known.sequence > report.sequence) continue;
    const isSame = known?.sequence === report.sequence;
    if (isSame) minMs = Math.max(minMs, nowMs - known.seenMs);
    const afterMs = isSame ? known.afterMs : atMs;
    if (afterMs !== null) maxMs = Math.min(maxMs, nowMs - afterMs);
  }
  return { minMs, maxMs: maxMs === Infinity ? null : Math.max(minMs, maxMs) };
};

/** A holder reports every five seconds. */
export const holderSilentMs = 15_000;
const standbySilentMs = maxReportIntervalMs + 5_000;
/** Two and a half survey intervals. */
const recentMs = 150_000;

/** `unknown` means that the report has not been polled recently enough. */
export const getGuardLiveness = (
  { minMs, maxMs }: ReportAge,
  holds: boolean,
): 'alive' | 'silent' | 'unknown' => {
  if (minMs > (holds ? holderSilentMs : standbySilentMs)) return 'silent';
  return maxMs !== null && maxMs <= recentMs ? 'alive' : 'unknown';
};
