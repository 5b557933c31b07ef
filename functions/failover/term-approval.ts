import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { hasOverride, type Plan } from '../../core/failover/plan.ts';
import {
  checkApproval,
  type ApprovalRecord,
  type DisplayRecord,
} from '../../core/safety/approval.ts';
import { findWayBack } from '../../core/safety/approved-term.ts';
import { checkBatchApproval } from '../../core/safety/batch-approval.ts';
import type { AttemptId, Term } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { isAlreadyApproved } from '../../core/safety/resumption.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Deps } from '../middleware/deps.ts';
import { refuseUnlisted, requireListed } from './batch-approval.ts';

/** TakeTerm's check that a plan is approved, from the stored records alone. */

/**
 * True if the plan finishes the move that the stored lease records, or gives the holder its key
 * back. Neither needs a second approval.
 * @throws BatonError StaleTerm if the lease has changed since Assess.
 */
export const finishesApprovedMove = (
  plan: Plan,
  lease: Lease | undefined,
  attempt: AttemptId,
): boolean => {
  if (!plan.resumes || !lease) return false;
  const isAsAssessed =
    lease.term === plan.term && lease.phase === plan.phase && lease.claim === plan.resumes.claim;
  if (!isAsAssessed && lease.attempt !== attempt) {
    throw new BatonError(
      'StaleTerm',
      `term ${plan.term} of ${plan.resumes.claim} is over: term ${lease.term} belongs to ${lease.claim}`,
      { fix: `baton status ${plan.validator}` },
    );
  }
  return isAlreadyApproved(lease, plan.candidate);
};

export const takesWayBack = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  { plan, lease }: { readonly plan: Plan; readonly lease: Lease | undefined },
  signal: AbortSignal,
): Promise<boolean> => {
  if (plan.undoes === undefined || lease?.term !== plan.term) return false;
  const approved = await records.readApprovedTerm(plan.validator, signal);
  const facts = { approved, lease, configHash: plan.config };
  return findWayBack(facts, plan, clock.epochMs()) === plan.candidate;
};

/** The request for a list of moves always shows their ways back. */
const coversWayBack = (plan: Plan, approval: ApprovalRecord | undefined): boolean =>
  plan.candidate !== plan.holder &&
  (approval?.wayBack === true || plan.wayBack === true || plan.batch !== undefined);

/** The holder is stopping meanwhile, and a missing record only costs another approval. */
const recordTimeoutMs = durationMs(1_500);

/** Call it only after `requireApproval`, and once the term is taken. */
export const recordApprovedTerm = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  {
    config,
    plan,
    term,
    approval,
  }: { config: ValidatorConfig; plan: Plan; term: Term; approval: ApprovalRecord | undefined },
  signal: AbortSignal,
): Promise<void> => {
  if (!plan.approval.required) return;
  const record = {
    term,
    claim: plan.execution,
    config: plan.config,
    wayBack: coversWayBack(plan, approval),
    probationMs: plan.kind === 'switchover' ? config.timing.verifyDeadlineMs : 0,
    fewVantages: hasOverride(plan, 'vantages'),
  };
  await records
    .writeApprovedTerm(config.id, record, AbortSignal.any([signal, clock.timeout(recordTimeoutMs)]))
    .catch(logAndReturn('Recording what the approval covers', undefined));
};

/**
 * Returns the record that approves the plan: its own, or that of its list of moves. Undefined if
 * none is needed.
 * @throws BatonError ApprovalInvalid.
 */
export const requireApproval = async (
  deps: Pick<Deps, 'records' | 'approvals' | 'clock' | 'settings' | 'singleOperator'>,
  move: {
    readonly config: ValidatorConfig;
    readonly plan: Plan;
    readonly planHash: string;
    readonly record: ApprovalRecord | undefined;
    readonly lease: Lease | undefined;
    readonly isApproved: boolean;
  },
  signal: AbortSignal,
): Promise<DisplayRecord | undefined> => {
  const { config, plan, planHash, record, lease, isApproved } = move;
  const { singleOperator } = deps;
  const policyAsks = deps.settings.approvalRequired || config.policy.mode !== 'auto';
  const isRequired =
    plan.approval.required || plan.overrides !== undefined || (policyAsks && !isApproved);
  // The write is conditional on the plan's term and phase, but not on its holder.
  const holder = lease?.term === plan.term ? lease.holder : plan.holder;
  const listed = await requireListed(deps, { ...plan, holder }, signal);
  // An earlier release's RequestApproval asks for the one move only, and that is all it approves.
  const wasAskedAlone = record !== undefined && record.batch === undefined;
  if (listed && !wasAskedAlone) {
    const stored = { ...listed, record: record ?? listed.record };
    const policy = isRequired ? config.policy : null;
    const verdict = checkBatchApproval(stored, { policy, singleOperator });
    if (!verdict.ok) throw refuseUnlisted(plan, verdict.reason);
    return stored.record;
  }
  if (!isRequired && !listed) return record;
  const verdict = checkApproval({ record, plan, planHash, singleOperator });
  if (!verdict.ok) {
    throw new BatonError('ApprovalInvalid', `the plan is not approved: ${verdict.reason}`, {
      fix: `baton failover ${plan.validator}`,
    });
  }
  return record;
};
