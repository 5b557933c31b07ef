import type { Term } from './ids.ts';
import type { Lease, Sealed } from './lease.ts';
import type { NodeReport } from './report.ts';

/**
 * A term that returns to a node that may have signed on is a restart of that node. No watermark
 * covers a signer that has not stopped, so only the node can know where it must start.
 * See docs/contributing/design.md#a-term-that-returns.
 */

export interface Restart {
  /** No other signer has had the key since this term began. Null if that is unknown. */
  readonly since: Term | null;
}

type TermReport = Pick<NodeReport, 'armedTerm' | 'relinquished'>;

export interface ReinstatementFacts {
  /** Before the reinstatement. */
  readonly lease: Lease;
  /** The holder's. It must be read before the chain's head. */
  readonly report: TermReport;
  /** The last term in which Baton began to release the holder's key to another node, or 0. */
  readonly replacedTerm: number;
  /** This term has replaced that of an execution that was interrupted. */
  readonly isResumed: boolean;
  /** The term brings other keys. The holder's own record of such a key may be outdated. */
  readonly changesKeys: boolean;
}

/**
 * Reinstate's part of the rule. If the result names a term, the lease keeps its watermark, which
 * already covers every other signer.
 * @returns null if the holder has stopped, so that a new watermark can cover it too.
 */
export const decideRestart = (facts: ReinstatementFacts): Restart | null => {
  const { lease, report, replacedTerm, isResumed, changesKeys } = facts;
  const { releasedTerm } = lease;
  if (lease.evidence || (report.relinquished?.term ?? 0) >= releasedTerm) return null;
  // Any further term may hide a retirement, or a release in a table that has since been restored.
  const hasGap = lease.term !== releasedTerm + (isResumed ? 2 : 1);
  const mayHaveOtherSigner = hasGap || replacedTerm > releasedTerm || changesKeys;
  if (mayHaveOtherSigner || !lease.watermark) return { since: null };
  // A holder that is cut off may have missed earlier reinstatements too.
  const { armedTerm } = report;
  return { since: armedTerm !== undefined && armedTerm >= replacedTerm ? armedTerm : releasedTerm };
};

const markPattern = /^(\d+):/;

/**
 * States the restart before the data key, because the lease cannot gain a field. A guard that does
 * not know this rule can then not open the key. It would take a kept watermark for a new one.
 */
export const markRestart = (sealed: Sealed, { since }: Restart): Sealed => ({
  ...sealed,
  dataKey: `${since ?? 0}:${sealed.dataKey}`,
});

export const readRestartMark = (sealed: Sealed | undefined): Restart | null => {
  const since = markPattern.exec(sealed?.dataKey ?? '')?.[1];
  if (since === undefined) return null;
  return { since: since === '0' ? null : (Number(since) as Term) };
};

/** The lease with a key that can be opened. */
export const withoutRestartMark = (lease: Lease): Lease => {
  const { sealed } = lease;
  if (!sealed) return lease;
  return { ...lease, sealed: { ...sealed, dataKey: sealed.dataKey.replace(markPattern, '') } };
};

/**
 * The guard's part of the rule: whether its holder opens the lease's term as a restart of an earlier
 * one. Both facts are in the table, so a crash or a power cut changes nothing.
 * @param report the node's own. It declares each term there before its first signature.
 */
export const findRestart = (lease: Lease, report: TermReport | undefined): Restart | null => {
  const declared = report?.armedTerm;
  if (declared === undefined || declared === lease.term) return null;
  const marked = readRestartMark(lease.sealed);
  if (marked) return declared >= (marked.since ?? 0) ? marked : null;
  // Earlier releases mark nothing. Only a reinstatement leaves the lease without a proof.
  if (lease.evidence || (report?.relinquished?.term ?? 0) >= declared) return null;
  // TakeTerm and Reinstate each raise the term, so only a later term leaves room for another node.
  const firstReinstated = declared + 2;
  if (lease.term < firstReinstated) return null;
  return { since: lease.term === firstReinstated ? declared : null };
};
