import { getDownKind } from '../compat/down-kind.ts';
import { hasDistressTrait } from '../compat/legacy-text.ts';
import type { Member } from '../guard/member.ts';
import { estimateReportAge, getGuardLiveness } from '../guard/report-age.ts';
import { reportsFailedTerm } from './new-holder.ts';
import type { Term } from '../safety/ids.ts';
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
  HandOver: `The validator is getting ready for its first signature, and has up to ${maxHandOverMs / 60_000} minutes from the enrolment.`,
  PlannedRestart: 'Its client is in a planned restart, which starts no failover unless it fails.',
};

/** A signature at such a height belongs to this term. */
export const isAboveWatermark = (
  height: number,
  { watermark }: Lease,
  duty: DutyNumbering,
): boolean => height > (watermark ? getLastCoveredHeight(watermark, duty) : 0);

const isGettingReady = (report: NodeReport, lease: Pick<Lease, 'term'>): boolean =>
  !reportsFailedTerm(report, lease, { startsWithTerm: true }) &&
  (hasDistressTrait(report, 'loading') || !(report.signing && report.synced));

type HandOverFacts = Pick<ExcuseFacts, 'outage' | 'signatureMs' | 'nowMs'>;
type Excuse = Pick<Outage, 'excuse' | 'readyingMs'>;

const isSinceEnrolment = ({ outage, nowMs }: HandOverFacts, enrolledMs: number): boolean =>
  (outage?.beganMs ?? nowMs) - enrolledMs < firstProbesMs && nowMs - enrolledMs < maxHandOverMs;

const mayRecover = (report: NodeReport): boolean => [null, 'other'].includes(getDownKind(report));

/** @param isReadying false for a node that is ready, or has a fault that may pass. */
const excuseHandOver = (
  { outage, signatureMs, nowMs }: HandOverFacts,
  isReadying: boolean,
): Excuse => {
  // Either may predate Watch's first verdict.
  const readyingMs = isReadying ? nowMs : (outage?.readyingMs ?? outage?.beganMs ?? nowMs);
  return nowMs - readyingMs >= signatureMs ? {} : { excuse: 'HandOver', readyingMs };
};

/** @returns the fields of the outage for this round. */
export const findExcuse = (facts: ExcuseFacts): Excuse => {
  const { outage, lease, holder, nowMs } = facts;
  if (lease.phase !== 'HELD' || !holder || isSilentHolder(outage, holder, nowMs)) return {};
  if (hasDistressTrait(holder, 'planned')) return { excuse: 'PlannedRestart' };
  const isFirstTerm = lease.term === 1 && !facts.hasSigned;
  if (!isFirstTerm || !isSinceEnrolment(facts, lease.evidence?.atMs ?? -Infinity)) return {};
  if (!mayRecover(holder)) return {};
  return excuseHandOver(facts, isGettingReady(holder, lease) || facts.isBelowWatermark);
};

export interface MemberFacts {
  readonly member: Member;
  readonly report: NodeReport | undefined;
}

/** An active-active validator's hand-over ends with the first signature of its first members. */
export const findMembersExcuse = (
  facts: HandOverFacts,
  members: readonly MemberFacts[],
): Excuse => {
  const { outage, nowMs } = facts;
  if (members.length === 0 || members.some(({ member }) => member.version > 1)) return {};
  if (!isSinceEnrolment(facts, Math.min(...members.map(({ member }) => member.atMs)))) return {};
  const notes = outage?.reports ? [outage.reports] : [];
  const working = members
    .flatMap(({ report }) => report ?? [])
    .filter(
      (report) => getGuardLiveness(estimateReportAge(report, notes, nowMs), false) !== 'silent',
    )
    .filter((report) => mayRecover(report) && !hasDistressTrait(report, 'refusing'));
  if (working.length === 0) return {};
  // A member's report has no term.
  const isReadying = working.every((report) =>
    isGettingReady(report, { term: report.floor as Term }),
  );
  return excuseHandOver(facts, isReadying);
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
