import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { estimateReportAge } from '../../core/guard/report-age.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * How often the sweep repeats a rejoin command. SSM bills each one to a node outside EC2. They never
 * end, because a node that returns with masked units has no guard that could announce it.
 */

const resendMs = 180_000;
/** A node that has been silent for this long is lost, and gets one command in each such period. */
const lostMs = 3_600_000;

type ResendDeps = Pick<Deps, 'records' | 'clock'>;

export interface Resend {
  /** The sweeps of one period share their commands. */
  readonly period: number;
  readonly isLost: boolean;
}

const readSilenceMs = async (
  { records, clock }: ResendDeps,
  report: NodeReport | undefined,
  signal: AbortSignal,
): Promise<number> => {
  if (!report) return Infinity;
  const notes = await records.journal
    .readSurvey([report.validator], signal)
    .catch(logAndReturn(`Reading since when ${report.node} is silent`, undefined));
  const note = notes?.get(report.validator);
  return note ? estimateReportAge(report, [note.reports], clock.epochMs()).minMs : 0;
};

/** @param node `sinceMs` is when it was fenced or readmitted. */
export const planResend = async (
  deps: ResendDeps,
  node: { readonly report: NodeReport | undefined; readonly sinceMs: number },
  signal: AbortSignal,
): Promise<Resend> => {
  const nowMs = deps.clock.epochMs();
  const isLost =
    nowMs - node.sinceMs >= lostMs && (await readSilenceMs(deps, node.report, signal)) >= lostMs;
  return { period: Math.floor(nowMs / (isLost ? lostMs : resendMs)), isLost };
};
