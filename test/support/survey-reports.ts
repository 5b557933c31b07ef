import type { ReportSnapshot } from '../../core/fleet/survey.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { amber, birch, makeReport } from './core.ts';

/** The reports that a survey reads. They are healthy unless overridden. */

/**
 * Reports at this sequence number in which amber signs and birch is ready. A null override omits
 * that node's report.
 */
export const makeReports = (
  sequence: number,
  options: { amber?: Partial<NodeReport> | null; birch?: Partial<NodeReport> | null } = {},
): ReportSnapshot => ({
  ...(options.amber === null ? {} : { [amber]: makeReport({ sequence, ...options.amber }) }),
  ...(options.birch === null
    ? {}
    : { [birch]: makeReport({ node: birch, sequence, signing: false, ...options.birch }) }),
});
export const makeBothSigning = (
  sequence: number,
  options: Parameters<typeof makeReports>[1] = {},
): ReportSnapshot =>
  makeReports(sequence, { ...options, birch: { signing: true, ...options.birch } });
