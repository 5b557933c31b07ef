import * as z from 'zod';
import { executionName, term, type NodeId } from './ids.ts';
import type { Lease } from './lease.ts';

/** Names sealed keys, so that they can be found after they have left the vault. */
const keyRef = z.object({
  /** The hash of each box. */
  boxes: z.array(z.string()),
  /** For a set of keys, which may span boxes. */
  publicKeys: z.array(z.string()).optional(),
});
export type KeyRef = z.infer<typeof keyRef>;

/**
 * Which keys a move gives, and what its approval covers beyond that move. TakeTerm records it after
 * it has checked the approval and taken the term. It replaces only a further approval, never a term
 * or a proof.
 */
export const approvedTerm = z.object({
  term,
  claim: executionName,
  /** The hash of the configuration that was approved. */
  config: z.string(),
  /** The same without its keys, whose change must not block the move. Absent before 0.7.0. */
  settings: z.string().optional(),
  /** Null if the holder's keys are not known, which leaves the vault's. Absent before 0.7.0. */
  keys: keyRef.nullable().optional(),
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
  readonly settingsHash?: string;
}

const getCurrent = (facts: TermFacts): ApprovedTerm | undefined => {
  const { approved, lease, configHash, settingsHash } = facts;
  if (approved?.term !== lease.term || approved.claim !== lease.claim) return undefined;
  const isSame = approved.settings !== undefined && approved.settings === settingsHash;
  return isSame || approved.config === configHash ? approved : undefined;
};

/**
 * The keys that were approved since the last release. An execution that finishes an interrupted
 * move inherits them, with or without a new term.
 * @returns null for the vault's keys, and undefined if nothing is known to be approved.
 */
export const findApprovedKeys = ({
  approved,
  lease,
  configHash,
}: TermFacts): KeyRef | null | undefined => {
  if (!approved || approved.term <= lease.releasedTerm) return undefined;
  if (approved.keys !== undefined) return approved.keys;
  return approved.config === configHash ? null : undefined;
};

/** Whether the stored keys, and nothing else, have changed since an unreleased move was approved. */
export const hasPendingKeys = ({ approved, lease, configHash, settingsHash }: TermFacts): boolean =>
  approved?.settings !== undefined &&
  approved.term > lease.releasedTerm &&
  approved.settings === settingsHash &&
  approved.config !== configHash;

export const mayUseFewVantages = (facts: TermFacts): boolean =>
  getCurrent(facts)?.fewVantages === true;

/**
 * The node to which this failover may return the key without an approval of its own. The return is
 * not approved itself, so it covers no way back, and the key cannot go back and forth.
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
