import type { DisplayRecord } from '../../safety/approval.ts';
import { type Attempt, hashPlanBasis, watchPrincipal } from '../attempts.ts';
import type { Plan } from '../plan.ts';

/** A validator has at most one pending request for operators. */

/**
 * True if a new plan yields to the pending request of another running execution. Otherwise it
 * replaces that request, because the old plan can no longer be carried out or an operator has
 * requested a different move.
 */
export const yieldsToPending = (
  plan: Plan,
  pending: Pick<DisplayRecord, 'purpose' | 'state' | 'term' | 'requester' | 'batch'>,
  move: Attempt['move'],
): boolean => {
  if (pending.purpose === 'attestation') {
    return pending.state === 'pending' && (pending.term ?? 0) >= plan.term;
  }
  if (move?.basis !== hashPlanBasis(plan)) return false;
  // An operator's new term for the holder would not replace it.
  const keepsHolder =
    move.to === plan.holder && !move.lowersFloor && pending.requester !== watchPrincipal;
  if (plan.cause.kind !== 'operator') return !keepsHolder || plan.candidate === plan.holder;
  // No other request approves this plan's list of moves.
  if (plan.batch) return false;
  // Watch withdraws its request if the validator recovers, but a switchover is wanted even then.
  if (plan.kind === 'switchover' && pending.requester === watchPrincipal) return false;
  // The validator's own approvers can bring it back without those of the other listed validators.
  const needsOthers = pending.state === 'pending' && (pending.batch?.policies.length ?? 0) > 1;
  if (plan.kind === 'failover' && needsOthers) return false;
  return move.to === plan.candidate && move.lowersFloor === (plan.lower !== undefined);
};
