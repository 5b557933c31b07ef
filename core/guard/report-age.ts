import * as z from 'zod';
import type { NodeReport } from '../safety/report.ts';
import { longestReportMs } from './pace.ts';

/**
 * How old a report is. It carries no time, because no node's clock is trusted. Watch and survey
 * note when they first saw each report, and those notes bound its age. No proof rests on this.
 */

export const reportNotes = z.object({
  /** When the reports were read. */
  atMs: z.number(),
  nodes: z.record(
    z.string(),
    z.object({
      sequence: z.number(),
      /** The first look that showed this report. */
      seenMs: z.number(),
      /** The last look that showed an earlier one. */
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
  readonly leastMs: number;
  /** Null when no note bounds it. */
  readonly mostMs: number | null;
}

export const ageOf = (
  report: NodeReport,
  notes: readonly ReportNotes[],
  nowMs: number,
): ReportAge => {
  let leastMs = 0;
  let mostMs = Infinity;
  for (const { atMs, nodes } of notes) {
    const known = nodes[report.node];
    // The note may have been read after the report.
    if (known && known.sequence > report.sequence) continue;
    const isSame = known?.sequence === report.sequence;
    if (isSame) leastMs = Math.max(leastMs, nowMs - known.seenMs);
    const afterMs = isSame ? known.afterMs : atMs;
    if (afterMs !== null) mostMs = Math.min(mostMs, nowMs - afterMs);
  }
  return { leastMs, mostMs: mostMs === Infinity ? null : Math.max(leastMs, mostMs) };
};

/** A holder reports every five seconds. */
const holderSilentMs = 15_000;
const standbySilentMs = longestReportMs + 5_000;
/** Two surveys and a half. */
const recentMs = 150_000;

/** `unknown`: nobody has looked recently enough to tell. */
export const guardStateOf = (
  { leastMs, mostMs }: ReportAge,
  holds: boolean,
): 'alive' | 'silent' | 'unknown' => {
  if (leastMs > (holds ? holderSilentMs : standbySilentMs)) return 'silent';
  return mostMs !== null && mostMs <= recentMs ? 'alive' : 'unknown';
};
