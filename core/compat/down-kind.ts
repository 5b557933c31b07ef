import { parseDownKind, reportsDistress } from './legacy-text.ts';
import type { DownKind, NodeReport } from '../safety/report.ts';

type Report = Pick<NodeReport, 'distress' | 'downKind'> | undefined;

/** Null for any distress but that of a client that is down. */
export const getDownKind = (report: Report): DownKind | null =>
  report?.distress && reportsDistress(report, 'ValidatorDown')
    ? (report.downKind ?? parseDownKind(report.distress))
    : null;

export const reportsUnitDead = (report: Report): boolean => getDownKind(report) === 'dead';

export const reportsCrashLoop = (report: Report): boolean =>
  reportsUnitDead(report) || getDownKind(report) === 'crash-loop';

/** The client is down for a reason that says nothing against it. */
export const reportsInterruption = (report: Report): boolean =>
  reportsDistress(report, 'Starting') || getDownKind(report) === 'interrupted';
