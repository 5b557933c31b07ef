import * as z from 'zod';
import { evidenceKinds } from './evidence.ts';
import { batchId, executionName, nodeId, term, validatorId } from './ids.ts';
import { toOneLine } from './text.ts';

/**
 * One approver's decision. `by` comes from the request's signature (an ARN, or an approver's Slack
 * entry), never from what the caller claims.
 */
export const decision = z.strictObject({
  by: z.string().min(1).max(2_048),
  answer: z.enum(['approve', 'deny']),
  /** For an attestation: the operator's own description of what they did. */
  statement: z.string().overwrite(toOneLine).min(1).max(1_000).optional(),
  /** Wall clock, for display. */
  atMs: z.number().int().min(0),
});
export type Decision = z.infer<typeof decision>;

export const maxQuorum = 10;

/** Who must approve the moves of one validator. */
export const approvalPolicy = z.strictObject({
  approvers: z.array(z.string()).max(50),
  quorum: z.number().int().min(1).max(maxQuorum),
});
export type ApprovalPolicy = z.infer<typeof approvalPolicy>;

/** Names exactly one list of moves. */
export const batchRef = z.strictObject({ id: batchId, hash: z.string().length(64) });

/** Keeps a record far below the size limit of an item. */
export const maxBatchPolicies = 25;

/**
 * A request for operators to approve a plan, or to attest that a node cannot sign. The task token
 * never leaves this record and is never logged.
 */
export const approvalRecord = z.strictObject({
  id: z.string().regex(/^[a-f0-9]{32}$/),
  purpose: z.enum(['approval', 'attestation']),
  validator: validatorId,
  execution: executionName,
  planHash: z.string().length(64),
  /** For an attestation, or the approval of a power cut: the fenced term and its node. */
  term: term.optional(),
  node: nodeId.optional(),
  requester: z.string().min(1).max(2_048),
  ...approvalPolicy.shape,
  state: z.enum(['pending', 'approved', 'denied', 'expired']),
  decisions: z.array(decision).max(50),
  /** On the same clock as `expiresAtMs`. Absent in records that older versions wrote. */
  createdAtMs: z.number().int().min(0).optional(),
  expiresAtMs: z.number().int().min(0),
  sentence: z.string().overwrite(toOneLine).max(2_000),
  token: z.string().min(1).max(2_048),
  version: z.number().int().min(1),
  /** The kinds of evidence that the plan accepts, for the Slack message. */
  accepts: z.array(z.enum(evidenceKinds)).optional(),
  /** The other validators that a power cut may stop. `sentence` names them to the approvers. */
  neighbours: z.array(validatorId).optional(),
  /** Set if `sentence` includes the return to the holder, in case the candidate fails. */
  wayBack: z.literal(true).optional(),
  /** For each validator whose keys may change: the id of the sealed key that `sentence` describes. */
  shownKeys: z.record(z.string(), z.string()).optional(),
  /** The id of the request for which an answer to this one counts. Its decisions are copied here. */
  joins: z.string().length(32).optional(),
  /**
   * Set if approvers are asked for a whole list of moves. Every one of `policies` must then be met,
   * and `approvers` and `quorum` only summarize them.
   */
  batch: batchRef
    .extend({
      moves: z.number().int().min(1),
      policies: z.array(approvalPolicy).min(1).max(maxBatchPolicies),
    })
    .optional(),
});
export type ApprovalRecord = z.infer<typeof approvalRecord>;

/** The token of a request that no task waits for, because Fence polls the record. */
export const noToken = 'none';

/** The record without its task token. Messages may be built only from this. */
export const displayRecord = approvalRecord.omit({
  token: true,
  neighbours: true,
  wayBack: true,
  shownKeys: true,
  joins: true,
});
export type DisplayRecord = z.infer<typeof displayRecord>;

/** The fields that operators see when they list pending requests. */
export const waitingRecord = displayRecord.omit({ accepts: true, batch: true });
export type WaitingRecord = z.infer<typeof waitingRecord>;

/**
 * The session or user name in an ARN, without the role, so that one operator with two roles counts
 * once. This assumes that operators cannot choose their own session names (IAM Identity Center, or
 * a trust policy on sts:RoleSessionName).
 */
export const getPrincipalName = (arn: string): string => arn.slice(arn.lastIndexOf('/') + 1);

/**
 * Whether the requester's own approval or attestation counts. `singleOperator` must come from the
 * stack's parameter, never from a request, a plan or a record. A quorum above one asks for several
 * operators, so there the requester never counts.
 */
export const maySelfApprove = (singleOperator: boolean | undefined, quorum: number): boolean =>
  singleOperator === true && quorum === 1;

/** True for an approval or attestation by the operator who made the request. */
export const isSelfApproval = (
  { by, answer }: { readonly by: string; readonly answer: string },
  requester: string,
): boolean => answer === 'approve' && getPrincipalName(by) === getPrincipalName(requester);

/**
 * A session's ARN omits the path of its role. That is unambiguous, because role names are unique
 * within an account.
 */
const stripRolePath = (approver: string): string => approver.replace(/(^|:)role\/.*\//, '$1role/');

const listApproverAliases = (arn: string): readonly string[] => {
  const session = /^arn:([\w-]+):sts::(\d{12}):assumed-role\/([\w+=,.@-]+)\/([\w+=,.@-]+)$/.exec(
    arn,
  );
  if (session) {
    const [, partition, account, role, name] = session;
    return [
      arn,
      `role/${role}`,
      `arn:${partition}:iam::${account}:role/${role}`,
      `arn:aws:iam::${account}:role/${role}`,
      `${role}/${name}`,
      // IAM Identity Center generates a new suffix whenever it recreates the role.
      `role/${role}`.replace(/role\/AWSReservedSSO_(.+)_[0-9a-f]{16}$/, 'permission-set/$1'),
    ];
  }
  const iamIdentity = /^arn:[\w-]+:iam::\d{12}:((?:user|role)\/[\w+=,.@/-]+)$/.exec(arn);
  return iamIdentity?.[1] === undefined ? [arn] : [arn, iamIdentity[1]];
};

/**
 * True when `arn` is one of the approvers: by full ARN, `role/Name`, `user/Name`,
 * `permission-set/Name` or `Role/session`.
 */
export const isApprover = (approvers: readonly string[], arn: string): boolean =>
  listApproverAliases(arn).some((name) =>
    approvers.some((approver) => approver === name || stripRolePath(approver) === name),
  );

/** The number of different operators whose approval counts towards this policy's quorum. */
export const countApprovals = (
  decisions: readonly Decision[],
  policy: { readonly quorum: number; readonly approvers: readonly string[] },
  requester: string,
  singleOperator: boolean | undefined,
): number => {
  const requesterCounts = maySelfApprove(singleOperator, policy.quorum);
  const names = decisions
    .filter(
      ({ answer, by }) =>
        answer === 'approve' &&
        (requesterCounts || getPrincipalName(by) !== getPrincipalName(requester)) &&
        isApprover(policy.approvers, by),
    )
    .map(({ by }) => getPrincipalName(by));
  return new Set(names).size;
};

/**
 * Checks that the record approves exactly this plan. TakeTerm calls this on the stored record,
 * because it does not trust the output of an earlier task.
 */
export const checkApproval = (options: {
  record: ApprovalRecord | undefined;
  planHash: string;
  singleOperator?: boolean;
  plan: {
    readonly validator: string;
    readonly execution: string;
    readonly cause: { readonly by: string };
    readonly approval: { readonly quorum: number; readonly approvers: readonly string[] };
  };
}): { ok: true } | { ok: false; reason: string } => {
  const { record, plan, planHash } = options;
  const reject = (reason: string): { ok: false; reason: string } => ({ ok: false, reason });
  if (!record) return reject('there is no such approval');
  if (record.purpose !== 'approval') return reject(`the record is an ${record.purpose}`);
  if (record.state !== 'approved') return reject(`it is ${record.state}`);
  if (record.planHash !== planHash) return reject('it was given to another plan');
  if (record.validator !== plan.validator || record.execution !== plan.execution) {
    return reject('it was given to another execution');
  }
  const { approval, cause } = plan;
  const count = countApprovals(record.decisions, approval, cause.by, options.singleOperator);
  if (count < approval.quorum)
    return reject(`it has ${count} of ${approval.quorum} required approvals`);
  return { ok: true };
};
