import type { EvidenceKind } from './evidence.ts';
import type { NodeId } from './ids.ts';
import { endClaim, type Lease } from './lease.ts';
import { acceptsEvidence } from './proofs.ts';
import type { NodeReport } from './report.ts';
import { computeNextTerm, type ReportWithTable } from './table-identity.ts';
import { maxWatermark, type Watermark } from './watermark.ts';

/**
 * What an execution may inherit from one that ended in the middle of a move. Assess plans with
 * these rules, and TakeTerm applies them again to the stored lease.
 */

/** A failover has taken the term, and has not released the key yet. */
export const isMidMove = ({ phase, claim }: Lease): boolean =>
  (phase === 'FENCING' || phase === 'FENCED') && claim !== endClaim;

/**
 * True if giving the key to this node needs no further approval. Only TakeTerm makes a node the
 * candidate, after it has checked the approval. Returning the key to the holder moves nothing.
 */
export const isAlreadyApproved = (lease: Lease, node: NodeId): boolean =>
  isMidMove(lease) && (node === lease.candidate || node === lease.holder);

/**
 * True if the term has an accepted proof, which a new term would discard. Without one, a new term
 * costs nothing and gets its own fence commands.
 *
 * A lease from a backup may show a term that has since been released or replaced. So no node may
 * have held this term, or seen a later one.
 */
export const mayKeepTerm = (
  lease: Lease,
  policy: { readonly evidence: readonly EvidenceKind[] },
  reports: readonly (ReportWithTable | undefined)[],
): boolean => {
  const hasRelinquished = reports.some(
    (report) => report?.node === lease.holder && report.relinquished?.term === lease.term,
  );
  const kind = lease.evidence?.kind ?? (hasRelinquished ? 'relinquished' : null);
  return (
    isMidMove(lease) &&
    // Stryker disable next-line ConditionalExpression: equivalent because no policy accepts null as evidence
    kind !== null &&
    acceptsEvidence(policy, kind) &&
    computeNextTerm(lease, reports) === lease.term + 1 &&
    reports.every((report) => (report?.armedTerm ?? 0) < lease.term)
  );
};

/**
 * A starting watermark for the holder itself that needs no view of the chain: the last duty that it
 * reported when it gave up the key. No other node has had the key since, so the holder goes on from
 * its own record, as it does after a restart. A guard that has lost its record reports no duty.
 */
export const findOwnWatermark = (
  lease: Lease,
  report: NodeReport | undefined,
): Watermark | null => {
  const relinquished = report?.node === lease.holder ? report.relinquished : undefined;
  if (!relinquished?.watermark || relinquished.term <= lease.releasedTerm) return null;
  const before = lease.watermark ?? relinquished.watermark;
  return before.kind === relinquished.watermark.kind
    ? maxWatermark(before, relinquished.watermark)
    : null;
};
