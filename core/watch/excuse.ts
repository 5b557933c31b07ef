import { getDownKind } from '../compat/down-kind.ts';
import { hasDistressTrait } from '../compat/legacy-text.ts';
import { reportsFailedTerm } from './new-holder.ts';
import type { Lease } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import { getLastCoveredHeight, type DutyNumbering } from '../safety/watermark.ts';
import { isSilentHolder, type Outage, getOngoingOutage } from './outage.ts';

/** Finds the outages that an operator has planned. While one goes as planned, it starts no failover. */

export interface ExcuseFacts {
  /** Undefined in its first round. */
  readonly outage: Outage | undefined;
  readonly lease: Lease;
  readonly holder: NodeReport | undefined;
  /** Watch has seen a signature of this term. */
  readonly hasSigned: boolean;
  readonly isBelowWatermark: boolean;
  /** How long a holder that is ready may need until the chain shows its signature. */
  readonly signatureMs: number;
  readonly nowMs: number;
}

/** The next watcher finds a new validator within a minute, and may need another to see its misses. */
const firstProbesMs = 150_000;
export const maxHandOverMs = 30 * 60_000;
const maxRecordAgeMs = 60_000;

export const excuseTexts: Readonly<Record<NonNullable<Outage['excuse']>, string>> = {
  HandOver: `The holder is getting ready for its first signature, and has up to ${maxHandOverMs / 60_000} minutes from the enrolment.`,
  PlannedRestart: 'Its client is in a planned restart, which starts no failover unless it fails.',
};

/** A signature at such a height belongs to this term. */
export const isAboveWatermark = (
  height: number,
  { watermark }: Lease,
  duty: DutyNumbering,
): boolean => height > (watermark ? getLastCoveredHeight(watermark, duty) : 0);

const isGettingReady = (report: NodeReport, lease: Lease): boolean =>
  !reportsFailedTerm(report, lease, { startsWithTerm: true }) &&
  (hasDistressTrait(report, 'loading') || !(report.signing && report.synced));

const isSinceEnrolment = ({ outage, lease, hasSigned, nowMs }: ExcuseFacts): boolean => {
  const enrolledMs = lease.evidence?.atMs ?? -Infinity;
  return (
    lease.term === 1 &&
    !hasSigned &&
    (outage?.beganMs ?? nowMs) - enrolledMs < firstProbesMs &&
    nowMs - enrolledMs < maxHandOverMs
  );
};

/** @returns the fields of the outage for this round. */
export const findExcuse = (facts: ExcuseFacts): Pick<Outage, 'excuse' | 'readyingMs'> => {
  const { outage, lease, holder, nowMs } = facts;
  if (lease.phase !== 'HELD' || !holder || isSilentHolder(outage, holder, nowMs)) return {};
  if (hasDistressTrait(holder, 'planned')) return { excuse: 'PlannedRestart' };
  if (!isSinceEnrolment(facts)) return {};
  const downKind = getDownKind(holder);
  if (downKind !== null && downKind !== 'other') return {};
  if (isGettingReady(holder, lease)) return { excuse: 'HandOver', readyingMs: nowMs };
  // The holder is ready, or has a fault that may pass. Either may predate Watch's first verdict.
  const readyingMs = facts.isBelowWatermark
    ? nowMs
    : (outage?.readyingMs ?? outage?.beganMs ?? nowMs);
  const isDue = nowMs - readyingMs >= facts.signatureMs;
  return isDue ? {} : { excuse: 'HandOver', readyingMs };
};

/** What Watch has recorded. It lapses if Watch stops, when alarms must take over. */
export const getRecordedExcuse = (
  recorded: Outage | undefined,
  nowMs: number,
): { readonly text: string; readonly untilMs: number } | null => {
  const { excuse, reports } = getOngoingOutage(recorded) ?? {};
  const untilMs = (reports?.atMs ?? -Infinity) + maxRecordAgeMs;
  return excuse && nowMs < untilMs ? { text: excuseTexts[excuse], untilMs } : null;
};
