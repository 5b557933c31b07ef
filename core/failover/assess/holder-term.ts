import { getTakeoverWait } from '../../guard/takeover-wait.ts';
import type { NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import { acceptsEvidence } from '../../safety/proofs.ts';
import { allowsPowerOnAfterFence } from '../fencing/power-on.ts';
import { getLossProof } from '../readiness/machine-loss.ts';
import type { AssessInput } from './assess-input.ts';

/** Two reasons to give the holder a new term, although its guard has not relinquished this one. */

/** Whether Baton can fence the node without its guard, and start it again afterwards. */
const canFenceAndRestart = (input: AssessInput, node: NodeId): boolean => {
  const { config } = input;
  if (acceptsEvidence(config.policy, 'stopped')) return true;
  return allowsPowerOnAfterFence(config, node) && getLossProof(input, node) === 'powered-off';
};

/**
 * The holder's machine is back, but its new guard cannot prove that the previous one has ended. It
 * stays closed until the lease has a proof against its node.
 */
export const needsOwnFence = (input: AssessInput, lease: Lease): boolean =>
  getTakeoverWait(input.reports[lease.holder])?.remainingMs === null &&
  lease.phase !== 'FENCED' &&
  input.frozen === null &&
  canFenceAndRestart(input, lease.holder);

/** `--in-place` requests one. So does any move of a single node that is changing to policy `hold`. */
export const isTermRequested = (
  { config, reports, request }: AssessInput,
  lease: Lease,
): boolean => {
  if (request.cause.kind !== 'operator') return false;
  if (request.inPlace) return request.to === lease.holder;
  return (
    config.nodes.length === 1 &&
    config.policy.onControlPlaneLoss === 'hold' &&
    reports[lease.holder]?.armed === true
  );
};
