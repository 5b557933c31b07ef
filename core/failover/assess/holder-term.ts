import { getTakeoverWait } from '../../guard/takeover-wait.ts';
import type { Lease } from '../../safety/lease.ts';
import { acceptsEvidence } from '../../safety/proofs.ts';
import type { AssessInput } from './assess-input.ts';

/** Two reasons to give the holder a new term, although its guard has not relinquished this one. */

/**
 * The holder's machine is back, but its new guard cannot prove that the previous one has ended. It
 * stays closed until the lease has a proof against its node, which the fence command can give.
 */
export const needsOwnFence = ({ config, reports, frozen }: AssessInput, lease: Lease): boolean =>
  getTakeoverWait(reports[lease.holder])?.remainingMs === null &&
  lease.phase !== 'FENCED' &&
  frozen === null &&
  acceptsEvidence(config.policy, 'stopped');

/** A change to the policy `hold` needs a new term, and a single node has no other way to get one. */
export const needsTermToHold = ({ config, reports, request }: AssessInput, lease: Lease): boolean =>
  request.cause.kind === 'operator' &&
  config.nodes.length === 1 &&
  config.policy.onControlPlaneLoss === 'hold' &&
  reports[lease.holder]?.armed === true;
