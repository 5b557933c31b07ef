import { BatonError } from '../../core/errors.ts';
import type { BatchState } from '../../core/failover/assess/assess-listed.ts';
import { isLead, listApprovers, type Batch } from '../../core/failover/requests/batch.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { checkListed } from '../../core/safety/batch-approval.ts';
import type { Deps } from '../middleware/deps.ts';
import { readBatchState } from '../queries/batch.ts';

/** What RequestApproval and TakeTerm need for a plan that is one move of a list. */

type BatchDeps = Pick<Deps, 'records' | 'approvals' | 'clock'>;

export const refuseUnlisted = ({ validator }: Plan, reason: string): BatonError =>
  new BatonError('ApprovalInvalid', `the list of moves does not cover this plan: ${reason}`, {
    fix: `baton status ${validator}`,
  });

/**
 * Reads the list that the plan names, or returns undefined if it names none.
 * @throws BatonError ApprovalInvalid unless that list is in force and holds exactly this move.
 */
export const requireListed = async (
  deps: BatchDeps,
  plan: Plan,
  signal: AbortSignal,
): Promise<BatchState | undefined> => {
  if (!plan.batch) return undefined;
  const state = await readBatchState(deps, plan.batch.id, signal);
  if (state?.hash !== plan.batch.hash) throw refuseUnlisted(plan, 'there is no such list');
  const verdict = checkListed(state, plan, deps.clock.epochMs());
  if (!verdict.ok) throw refuseUnlisted(plan, verdict.reason);
  return state;
};

export interface BatchRequest {
  readonly batch: Batch;
  /** The fields in which the request differs from that for a single move. */
  readonly fields: Required<Pick<ApprovalRecord, 'batch' | 'approvers' | 'quorum'>>;
}

/**
 * The request for the whole list, or undefined if the plan names none.
 * @throws BatonError ApprovalInvalid.
 */
export const prepareBatchRequest = async (
  deps: BatchDeps,
  plan: Plan,
  signal: AbortSignal,
): Promise<BatchRequest | undefined> => {
  const state = await requireListed(deps, plan, signal);
  if (!state) return undefined;
  const { batch, hash } = state;
  if (plan.kind === 'switchover' && !isLead(batch, plan.execution)) {
    throw refuseUnlisted(plan, 'only its first move may request the approval');
  }
  const { id, policies, moves } = batch;
  return {
    batch,
    fields: {
      batch: { id, hash, moves: moves.length, policies },
      approvers: listApprovers(policies),
      quorum: Math.max(...policies.map(({ quorum }) => quorum)),
    },
  };
};
