import { countApprovals, type ApprovalPolicy, type DisplayRecord } from './approval.ts';
import type { Lease } from './lease.ts';

/**
 * One approval for a list of moves. Assess plans with these rules, and TakeTerm applies them again
 * to the stored list, the stored record and the stored configuration.
 */

export type BatchVerdict = { readonly ok: true } | { readonly ok: false; readonly reason: string };

const reject = (reason: string): BatchVerdict => ({ ok: false, reason });

/** A list of moves as the table holds it now. */
export interface StoredBatch {
  readonly batch: {
    readonly kind: 'drain' | 'return' | 'lost-machine';
    readonly requester: string;
    readonly expiresAtMs: number;
    readonly moves: readonly {
      readonly validator: string;
      readonly from: string;
      readonly to: string;
      readonly term: number;
      readonly config: string;
    }[];
    readonly policies: readonly ApprovalPolicy[];
  };
  /** Computed by the reader from the whole list. */
  readonly hash: string;
  readonly hasEnded: boolean;
  /** The request for the list's approval, if one was made. */
  readonly record: DisplayRecord | undefined;
}

export interface MoveToApprove {
  readonly validator: string;
  readonly kind: 'failover' | 'switchover';
  readonly cause: { readonly by: string };
  readonly term: number;
  readonly phase: Lease['phase'];
  readonly holder: string;
  readonly candidate: string;
  readonly config: string;
  readonly lower?: unknown;
  readonly resumes?: unknown;
  readonly fencesHolder?: unknown;
}

export const getMoveKind = ({ kind }: Pick<StoredBatch['batch'], 'kind'>): MoveToApprove['kind'] =>
  kind === 'lost-machine' ? 'failover' : 'switchover';

/**
 * Checks that the list is still in force and names exactly this move. TakeTerm's write ends the
 * listed term, so no move can be made twice.
 */
export const checkListed = (
  { batch, hasEnded }: StoredBatch,
  plan: MoveToApprove,
  nowMs: number,
): BatchVerdict => {
  if (hasEnded) return reject('the list has ended');
  if (nowMs >= batch.expiresAtMs) return reject('the list has expired');
  const move = batch.moves.find(({ validator }) => validator === plan.validator);
  if (!move) return reject(`the list does not name ${plan.validator}`);
  if (move.term !== plan.term) return reject(`the term is ${plan.term}, not ${move.term}`);
  if (move.from !== plan.holder) return reject(`the holder is ${plan.holder}, not ${move.from}`);
  if (move.to !== plan.candidate) return reject(`the target is ${plan.candidate}, not ${move.to}`);
  if (move.config !== plan.config) return reject('the configuration has changed');
  if (getMoveKind(batch) !== plan.kind) return reject(`the list holds no ${plan.kind}`);
  if (batch.requester !== plan.cause.by) return reject('the list has another requester');
  if (plan.phase === 'FENCING' || plan.phase === 'FENCED') return reject('another move has begun');
  if (plan.lower || plan.resumes || plan.fencesHolder) return reject('it is not a plain move');
  return { ok: true };
};

/**
 * Checks that exactly this list was approved, under each of its policies and under the validator's
 * own. A list whose moves all need no approval passes without a record.
 * @param options.policy from the validator's stored configuration, or null if this move needs no
 * approval by itself.
 */
export const checkBatchApproval = (
  { batch, hash, record }: StoredBatch,
  options: { readonly policy: ApprovalPolicy | null; readonly singleOperator?: boolean },
): BatchVerdict => {
  const policies = options.policy ? [options.policy, ...batch.policies] : batch.policies;
  if (policies.length === 0) return { ok: true };
  if (record?.purpose !== 'approval') return reject('the list has no approval');
  if (record.batch?.hash !== hash) return reject('the approval was not given to this list');
  if (record.state !== 'approved') return reject(`the list's approval is ${record.state}`);
  for (const policy of policies) {
    const count = countApprovals(record.decisions, policy, batch.requester, options.singleOperator);
    if (count < policy.quorum)
      return reject(`it has ${count} of ${policy.quorum} required approvals`);
  }
  return { ok: true };
};
