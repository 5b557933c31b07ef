import type { Lease, LeaseWrite, WriteOutcome } from '../../../../core/safety/lease.ts';
import { getNodeName, type Scope } from './world.ts';

/**
 * The invariants of every write and its response. This is an independent oracle: it does not use
 * the functions under test.
 */

const checkRelease = (before: Lease, after: Lease, scope: Scope): string | null => {
  if (before.holder === after.holder) return null;
  const { evidence } = before;
  if (before.phase !== 'FENCED' || !evidence) return `A key was released from ${before.phase}.`;
  if (
    evidence.node !== before.holder ||
    evidence.term !== before.term ||
    !scope.accepts.includes(evidence.kind)
  ) {
    return `A key was released on evidence ${evidence.kind} about ${getNodeName(evidence.node)} in term ${evidence.term}.`;
  }
  return null;
};

export const checkWrite = (
  before: Lease,
  after: Lease,
  write: LeaseWrite,
  scope: Scope,
): string | null => {
  const termIncrease = after.term - before.term;
  const raisesTerm = write.transition === 'TakeTerm' || write.transition === 'Reinstate';
  if (termIncrease !== (raisesTerm ? 1 : 0)) {
    return `${write.transition} took the term from ${before.term} to ${after.term}.`;
  }
  // An execution's name contains the term and phase that it planned from, and that were approved.
  if (
    (write.transition === 'TakeTerm' || write.transition === 'TakeOver') &&
    !after.claim.endsWith(`.t${before.term}.${before.phase}`)
  ) {
    return `${after.claim} took term ${before.term}, ${before.phase}, which is not what it planned from.`;
  }
  if (after.version !== before.version + 1) {
    return `${write.transition} left the version at ${after.version}.`;
  }
  return checkRelease(before, after, scope);
};

/** A response must report the result of exactly this write. */
export const checkResponse = (
  stored: Lease,
  write: LeaseWrite,
  outcome: WriteOutcome,
): string | null => {
  const own = stored.attempt === write.attempt;
  if (outcome.outcome === 'refused' && own) {
    return `${write.transition} was refused, though it is what stands in the lease.`;
  }
  if (outcome.outcome === 'done' && outcome.earlier && !own) {
    return `${write.transition} was called done, though ${stored.attempt} stands in the lease.`;
  }
  return null;
};
