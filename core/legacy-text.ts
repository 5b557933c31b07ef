import { formatDistress, unitDead, type DistressCode } from './guard/distress.ts';
import type { NodeReport } from './safety/report.ts';

/**
 * The only module that recovers data from Baton's own messages. It reads what earlier releases
 * stored as text alone, and the items that cannot gain a field while those releases are supported.
 */

type Report = Pick<NodeReport, 'distress'> | undefined;

/** The code of a `Code: message` text, or null. */
const parseCode = (text: string): string | null => /^(\w+):/.exec(text)?.[1] ?? null;

export const reportsDistress = (report: Report, code: DistressCode): boolean =>
  parseCode(report?.distress ?? '') === code;

export const reportsUnitDead = (report: Report): boolean =>
  report?.distress === formatDistress(unitDead);
