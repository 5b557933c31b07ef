import * as z from 'zod';
import { executionName, term, type NodeId } from './ids.ts';
import type { Lease } from './lease.ts';

/**
 * What the approval of a move covers beyond that move. TakeTerm records it after it has checked the
 * approval and taken the term. It replaces only a further approval, never a term or a proof.
 */
export const approvedTerm = z.object({
  term,
  claim: executionName,
  /** The hash of the configuration that was approved. */
  config: z.string(),
  /** The key may return to the previous holder if the new one fails. */
  wayBack: z.boolean(),
  /** The previous holder was healthy, so the way back stays open this long after its fence. */
  probationMs: z.number(),
  /** The last duty may be estimated without a majority of the vantages. */
  fewVantages: z.boolean(),
});
export type ApprovedTerm = z.infer<typeof approvedTerm>;

interface TermFacts {
  readonly approved?: ApprovedTerm | undefined;
  readonly lease: Lease;
  readonly configHash: string;
}

const getCurrent = ({ approved, lease, configHash }: TermFacts): ApprovedTerm | undefined =>
  approved?.term === lease.term && approved.claim === lease.claim && approved.config === configHash
    ? approved
    : undefined;

export const mayUseFewVantages = (facts: TermFacts): boolean =>
  getCurrent(facts)?.fewVantages === true;

/**
 * The node to which this failover may return the key without an approval of its own. The return is
 * not approved itself, so it gets no record, and the key cannot go back and forth.
 */
export const findWayBack = (
  facts: TermFacts,
  request: {
    readonly kind: string;
    readonly execution: string;
    readonly cause: { readonly kind: string };
  },
  nowMs: number,
): NodeId | undefined => {
  const approved = getCurrent(facts);
  const { evidence, holder, claim } = facts.lease;
  if (!approved?.wayBack || !evidence || evidence.node === holder) return undefined;
  // Only Baton's own verdict shows that the new holder has failed.
  const isInProbation =
    request.cause.kind === 'verdict' && Math.abs(nowMs - evidence.atMs) < approved.probationMs;
  const isCovered = request.kind === 'failover' && (request.execution === claim || isInProbation);
  return isCovered ? evidence.node : undefined;
};
