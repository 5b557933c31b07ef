import { hashOf } from '../../core/canonical.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import {
  loweringOf,
  type LoweredFloor,
  type LoweringOrder,
} from '../../core/failover/lower-floor.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { approves } from '../../core/safety/approval.ts';
import { nextTerm } from '../../core/safety/ids.ts';
import type { Lease, Sealed } from '../../core/safety/lease.ts';
import { readLoweringInput } from '../queries/recorded-votes.ts';
import type { Deps } from '../middleware/deps.ts';

export interface LoweringRequest {
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly plan: Plan | undefined;
  readonly approvalId: string | null | undefined;
}

/**
 * The floor that people have approved for the holder's new term. It counts for exactly this term,
 * floor and head: null when the plan lowers none, and when the chain has gone on since.
 * @throws BatonError ApprovalInvalid.
 */
export const approvedFloor = async (
  deps: Pick<Deps, 'approvals' | 'chains' | 'records'>,
  { config, lease, plan, approvalId }: LoweringRequest,
  signal: AbortSignal,
): Promise<LoweredFloor | null> => {
  if (!plan?.lower) return null;
  const record = approvalId ? await deps.approvals.read(approvalId, signal) : undefined;
  const verdict = approves({ record, plan, planHash: hashOf(plan) });
  const isOfTerm =
    plan.validator === lease.validator &&
    plan.execution === lease.claim &&
    plan.holder === lease.holder &&
    lease.term === plan.term + 1;
  if (!verdict.ok || !isOfTerm) {
    const why = verdict.ok ? 'it was approved for another term' : verdict.reason;
    throw new BatonError('ApprovalInvalid', `the floor of ${config.id} stays: ${why}`, {
      fix: `baton status ${config.id}`,
    });
  }
  const now = loweringOf(await readLoweringInput(deps, { config, lease }, signal));
  return 'lower' in now && hashOf(now.lower) === hashOf(plan.lower) ? now.lower : null;
};

/** The sealed key with the word to the holder's guard that its floor falls. */
export const withLowering = (sealed: Sealed, lease: Lease, { from, to }: LoweredFloor): Sealed => {
  const order: LoweringOrder = { lowerFloor: { term: nextTerm(lease.term), from, to } };
  return { ...sealed, handover: Buffer.from(JSON.stringify(order)).toString('base64') };
};
