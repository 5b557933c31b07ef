import { parseAttestedNode } from '../compat/legacy-text.ts';
import {
  countApprovals,
  type Decision,
  type ApprovalRecord,
  getPrincipalName,
  isApprover,
  isSelfApproval,
  maxQuorum,
  maySelfApprove,
} from '../safety/approval.ts';
import { isWithdrawn, withdrawalReasons } from './decision.ts';
import { listMissingApprovals } from './missing.ts';
import { checkStatement } from './statement.ts';

/**
 * Counts approvers' decisions. TakeTerm and Fence check the stored record again, with core/safety/.
 */

export type DecideOutcome =
  | { readonly outcome: 'counted'; readonly record: ApprovalRecord }
  | {
      readonly outcome: 'refused';
      readonly code: 'ApprovalInvalid' | 'ApprovalExpired' | 'ApproverNotAllowed';
      readonly reason: string;
    };

type DecisionRefusal = Extract<DecideOutcome, { outcome: 'refused' }>;
const refuse = (code: DecisionRefusal['code'], reason: string): DecisionRefusal => ({
  outcome: 'refused',
  code,
  reason,
});

/**
 * True if this approval brings a list of moves closer to one of its quorums. So the requester may
 * approve where one policy allows it, and one operator may approve in two roles for two policies.
 */
const countsForBatch = (
  { batch, decisions, requester }: ApprovalRecord,
  decision: Decision,
  singleOperator: boolean,
): boolean =>
  batch?.policies.some(
    (policy) =>
      countApprovals([...decisions, decision], policy, requester, singleOperator) >
      countApprovals(decisions, policy, requester, singleOperator),
  ) ?? false;

/**
 * Returns why this operator's decision cannot count now, regardless of their statement, or null.
 */
export const findDecisionRefusal = (
  record: ApprovalRecord,
  decision: Omit<Decision, 'statement'>,
  singleOperator = false,
): DecisionRefusal | null => {
  if (record.state !== 'pending') {
    return refuse('ApprovalInvalid', `it is ${record.state} already`);
  }
  if (isWithdrawn(record)) return refuse('ApprovalExpired', withdrawalReasons[record.purpose]);
  if (decision.atMs >= record.expiresAtMs) {
    return refuse('ApprovalExpired', 'the time to answer has passed');
  }
  if (!isApprover(record.approvers, decision.by)) {
    return refuse('ApproverNotAllowed', `${decision.by} is not among the approvers`);
  }
  if (countsForBatch(record, decision, singleOperator)) return null;
  if (
    isSelfApproval(decision, record.requester) &&
    !maySelfApprove(singleOperator, record.quorum)
  ) {
    const why = singleOperator ? `, because policy.quorum is ${record.quorum}` : '';
    return refuse('ApproverNotAllowed', `the requester may not approve their own request${why}`);
  }
  if (record.decisions.some(({ by }) => getPrincipalName(by) === getPrincipalName(decision.by))) {
    return refuse('ApprovalInvalid', `${getPrincipalName(decision.by)} has answered already`);
  }
  return null;
};

/** Returns what is wrong with an attester's statement, or null. */
const checkAttestationStatement = (
  record: ApprovalRecord,
  { statement }: Decision,
): string | null => {
  if (statement === undefined) return 'an attestation needs a statement of what was done';
  return checkStatement(statement, parseAttestedNode(record));
};

/**
 * The number of approvals that the request takes. With several policies that depends on who
 * approves, so the record holds the lowest total that is still possible.
 */
const findQuorum = (record: ApprovalRecord, approvals: number, singleOperator: boolean): number => {
  if (!record.batch) return record.quorum;
  const missing = listMissingApprovals(record, record.batch.policies, singleOperator);
  return approvals + Math.max(0, ...missing.map(({ quorum }) => quorum));
};

/**
 * Adds one decision to the record. One denial denies the request. Approval takes `quorum` different
 * operators; the requester counts only where `maySelfApprove` allows it. To attest, each operator
 * must give a statement about the node; a denial needs none. The caller stores the result
 * with a write that is conditional on the record's version.
 */
export const countDecision = (
  record: ApprovalRecord,
  decision: Decision,
  singleOperator = false,
): DecideOutcome => {
  const refusal = findDecisionRefusal(record, decision, singleOperator);
  if (refusal) return refusal;
  const problem =
    record.purpose === 'attestation' && decision.answer === 'approve'
      ? checkAttestationStatement(record, decision)
      : null;
  if (problem !== null) return refuse('ApprovalInvalid', problem);
  const decisions = [...record.decisions, decision];
  const approvals = decisions.filter(({ answer }) => answer === 'approve').length;
  const quorum = findQuorum({ ...record, decisions }, approvals, singleOperator);
  const byQuorum = approvals >= quorum ? 'approved' : 'pending';
  const state = decision.answer === 'deny' ? 'denied' : byQuorum;
  return {
    outcome: 'counted',
    record: {
      ...record,
      decisions,
      state,
      quorum: Math.min(quorum, maxQuorum),
      version: record.version + 1,
    },
  };
};
