import { isByWatch } from '../failover/attempts.ts';
import { isNodeReady, listCurrentAttempts, type RetryFacts } from '../failover/retry.ts';
import type { ExecutionName } from '../safety/ids.ts';
import { acceptsEvidence, proveRelinquished } from '../safety/proofs.ts';
import { isMidMove } from '../safety/resumption.ts';
import type { ExecutionFacts } from './executions.ts';
import type { VerdictState } from '../watch/verdict.ts';

/** Finds the requests that operators no longer need to answer. */

/** Withdraws the execution's request, if it has one open. */
export interface WithdrawAction {
  readonly kind: 'withdraw';
  readonly execution: ExecutionName;
  readonly purpose: 'approval' | 'attestation';
}

export interface Withdrawal {
  readonly reason: 'Recovered' | 'HolderRelinquished' | 'NodeReturned';
  readonly message: string;
  readonly actions: readonly WithdrawAction[];
}

type WithdrawalFacts = Omit<RetryFacts, 'outage'> &
  ExecutionFacts & { readonly verdict: VerdictState };

const needsNoAttestation = ({ config, lease, reports, nowMs }: WithdrawalFacts): boolean =>
  acceptsEvidence(config.policy, 'attested') &&
  acceptsEvidence(config.policy, 'relinquished') &&
  proveRelinquished(lease, reports[lease.holder], { atMs: nowMs }).outcome === 'proof';

/**
 * An interrupted move needs approval only to go to a third node. Assess may not agree that another
 * is ready, so the request is withdrawn only once: approvers must get time to answer the next.
 */
const canFinishUnapproved = (facts: WithdrawalFacts): boolean =>
  [facts.lease.candidate, facts.lease.holder].some((node) => isNodeReady(facts, node)) &&
  !listCurrentAttempts({ ...facts, outage: null }).some(({ end }) => end?.name === 'Withdrawn');

/** @param running the executions that are working on the validator. */
export const decideWithdrawal = (
  facts: WithdrawalFacts,
  running: readonly ExecutionName[],
): Withdrawal | null => {
  const { lease, verdict, attempts, requested } = facts;
  if (running.includes(lease.claim) && needsNoAttestation(facts)) {
    return {
      reason: 'HolderRelinquished',
      message: `The holder has given up term ${lease.term}, so no attestation is needed.`,
      actions: [{ kind: 'withdraw', execution: lease.claim, purpose: 'attestation' }],
    };
  }
  const actions = running
    .filter((name) => {
      const attempt = attempts.find(({ execution }) => execution === name);
      return attempt
        ? isByWatch(attempt) && attempt.move?.answerByMs !== undefined
        : name === requested && !isMidMove(lease);
    })
    .map((execution): WithdrawAction => ({ kind: 'withdraw', execution, purpose: 'approval' }));
  if (actions.length === 0) return null;
  if (!isMidMove(lease)) {
    const message = 'The validator signs again, so no approval is needed.';
    return verdict === 'healthy' ? { reason: 'Recovered', message, actions } : null;
  }
  const message = `The holder or the candidate of term ${lease.term} is ready, so no approval is needed.`;
  return !running.includes(lease.claim) && canFinishUnapproved(facts)
    ? { reason: 'NodeReturned', message, actions }
    : null;
};
