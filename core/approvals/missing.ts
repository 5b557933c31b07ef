import { countApprovals, type ApprovalPolicy, type Decision } from '../safety/approval.ts';

/** The validators of one list of moves may have different approvers and quorums. */

/** The policies that are not met yet, each with the number of approvals that it still needs. */
export const listMissingApprovals = (
  record: { readonly decisions: readonly Decision[]; readonly requester: string },
  policies: readonly ApprovalPolicy[],
  singleOperator: boolean,
): ApprovalPolicy[] =>
  policies
    .map((policy) => ({
      approvers: policy.approvers,
      quorum:
        policy.quorum - countApprovals(record.decisions, policy, record.requester, singleOperator),
    }))
    .filter(({ quorum }) => quorum > 0);

export const describePolicies = (policies: readonly ApprovalPolicy[]): string =>
  policies.map(({ quorum, approvers }) => `${quorum} of ${approvers.join(', ')}`).join('; and ');

/** For display. The requester's approval is in the record only if the stack let it count. */
export const describeMissingApprovals = (
  record: Parameters<typeof listMissingApprovals>[0],
  policies: readonly ApprovalPolicy[],
): string => `Still needed: ${describePolicies(listMissingApprovals(record, policies, true))}.`;
