import type { VaultLabel } from '../../adapters/aws/stores/vault.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getChain } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { hashWithoutKeys } from '../../core/config/key-fields.ts';
import { BatonError } from '../../core/errors.ts';
import { hasOverride, type Plan } from '../../core/failover/plan.ts';
import {
  checkApproval,
  type ApprovalRecord,
  type DisplayRecord,
} from '../../core/safety/approval.ts';
import { findWayBack, type KeyRef } from '../../core/safety/approved-term.ts';
import { checkBatchApproval } from '../../core/safety/batch-approval.ts';
import type { AttemptId, Term } from '../../core/safety/ids.ts';
import { endClaim, type Lease } from '../../core/safety/lease.ts';
import { isAlreadyApproved } from '../../core/safety/resumption.ts';
import { keyFields } from '../../core/safety/term-keys.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Deps } from '../middleware/deps.ts';
import {
  getKeyId,
  hasSameKeys,
  matchesConfig,
  readApprovedKeys,
  readHolderKeys,
  toKeyRef,
} from '../queries/approved-keys.ts';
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
  { config, plan, lease }: { config: ValidatorConfig; plan: Plan; lease: Lease | undefined },
  signal: AbortSignal,
): Promise<boolean> => {
  if (plan.undoes === undefined || lease?.term !== plan.term) return false;
  const approved = await records.readApprovedTerm(plan.validator, signal);
  const facts = { approved, lease, configHash: plan.config, settingsHash: hashWithoutKeys(config) };
  return findWayBack(facts, plan, clock.epochMs()) === plan.candidate;
};

/** The request for a list of moves always shows their ways back. */
const coversWayBack = (plan: Plan, approval: ApprovalRecord | undefined): boolean =>
  plan.candidate !== plan.holder &&
  (approval?.wayBack === true || plan.wayBack === true || plan.batch !== undefined);

/** The holder is stopping meanwhile, and a missing record only costs another approval. */
const recordTimeoutMs = durationMs(1_500);

interface TakenTerm {
  readonly config: ValidatorConfig;
  readonly plan: Plan;
  /** As it was before the term was taken. */
  readonly lease: Lease;
  readonly term: Term;
  /** The execution's own request. */
  readonly record: ApprovalRecord | undefined;
  /** What `requireApproval` has returned. */
  readonly approval: DisplayRecord | undefined;
}

type RecordDeps = Pick<Deps, 'records' | 'approvals' | 'clock'>;

/** Whether the move may change the holder's keys for those in the vault. */
const coversVault = async (
  { approvals }: RecordDeps,
  { config, plan, record, approval }: TakenTerm,
  label: VaultLabel,
  signal: AbortSignal,
): Promise<boolean> => {
  if (plan.undoes !== undefined || !matchesConfig(config, label)) return false;
  if (!plan.approval.required) return true;
  const request = record ?? (approval && (await approvals.read(approval.id, signal)));
  // A request from before 0.7.0 has shown only the keys that the configuration names.
  if (!request?.shownKeys) return getChain(config).getPublicKey(config.chain) !== null;
  return request.shownKeys[config.id] === getKeyId(config, label);
};

/**
 * The vault is read after the term was taken. From then on no command gives a key away, so a key
 * that is in the vault now, or that the holder had, stays safe to release.
 */
const chooseKeys = async (
  deps: RecordDeps,
  taken: TakenTerm,
  signal: AbortSignal,
): Promise<KeyRef | null> => {
  const { config, plan, lease } = taken;
  const [label, held] = await Promise.all([
    deps.records.vaults.readLabel(config.id, signal),
    readHolderKeys(deps, lease, signal),
  ]);
  if (!label) return null;
  const boxes = { box: label.box, further: label.batches?.further ?? [] };
  if (held && hasSameKeys(config, held, label)) return toKeyRef({ ...boxes, keys: held.keys });
  const isCovered = held
    ? await coversVault(deps, taken, label, signal)
    : matchesConfig(config, label);
  if (isCovered) {
    return toKeyRef({ ...boxes, keys: keyFields.parse(config.chain) });
  }
  return readApprovedKeys(deps, { lease, configHash: plan.config }, signal);
};

/**
 * The keys of an ended lease's last holder may have been exported, so no release may fall back on
 * them. Call it before the term is taken.
 */
export const forgetEndedKeys = async (
  { records }: Pick<Deps, 'records'>,
  { validator, term, claim }: Lease,
  signal: AbortSignal,
): Promise<void> => {
  if (claim !== endClaim) return;
  const coversNothing = { config: '', wayBack: false, probationMs: 0, fewVantages: false };
  await records.writeApprovedTerm(validator, { ...coversNothing, term, claim, keys: null }, signal);
};

/** Call it only after `requireApproval`, and once the term is taken. */
export const recordApprovedTerm = async (
  deps: RecordDeps,
  taken: TakenTerm,
  signal: AbortSignal,
): Promise<void> => {
  const { config, plan, term } = taken;
  const { required } = plan.approval;
  // The record of the interrupted move still names the keys.
  if (plan.resumes && !required) return;
  const withTimeout = (): AbortSignal =>
    AbortSignal.any([signal, deps.clock.timeout(recordTimeoutMs)]);
  const record = {
    term,
    claim: plan.execution,
    config: plan.config,
    settings: hashWithoutKeys(config),
    wayBack: required && coversWayBack(plan, taken.record),
    probationMs: plan.kind === 'switchover' ? config.timing.verifyDeadlineMs : 0,
    fewVantages: required && hasOverride(plan, 'vantages'),
  };
  await chooseKeys(deps, taken, withTimeout())
    .then((keys) => deps.records.writeApprovedTerm(config.id, { ...record, keys }, withTimeout()))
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
