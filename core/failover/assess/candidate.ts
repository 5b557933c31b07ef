import { hashWithoutKeys } from '../../config/key-fields.ts';
import { nodeName } from '../../config/config.ts';
import { explainPendingOrder } from '../fencing/power-order.ts';
import { missesLapse } from '../readiness/lapse-outlook.ts';
import { getLossProof } from '../readiness/machine-loss.ts';
import { findObservedFault } from '../readiness/observations.ts';
import { findReleaseObstacle } from '../readiness/own-key.ts';
import { findWayBack } from '../../safety/approved-term.ts';
import { hasGivenUp } from '../../safety/report.ts';
import type { NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import { isAlreadyApproved, isMidMove } from '../../safety/resumption.ts';
import { formatDuty } from '../../safety/watermark.ts';
import type { AssessInput } from './assess-input.ts';
import { isTermRequested, needsOwnFence } from './holder-term.ts';
import { findRestriction, isInterrupted } from './interrupted.ts';
import {
  adviseFailBack,
  planLowering,
  type FailBackAdvice,
  type LoweredWatermark,
} from '../lower-floor.ts';
import { compareNodes } from '../placement/placement.ts';
import {
  askInstead,
  truncateField,
  toResult,
  refuse,
  type PreconditionResult,
  type Refusal,
} from './check-result.ts';
import { getReadiness, type MoveKind } from '../readiness/standby.ts';

/** Who signs in the next term: the best standby, or the holder with a lower starting watermark. */

export interface Choice {
  readonly results: readonly PreconditionResult[];
  /** The node that would take over, or null if none can. */
  readonly candidate: NodeId | null;
  /** Set if the starting watermark is lowered instead of moving the key. */
  readonly lower?: LoweredWatermark;
}

const noCandidate = (name: string, seen: string, required: string, refusal: Refusal): Choice => ({
  results: [toResult(name, seen, required, refusal)],
  candidate: null,
});

/** ReleaseKey would refuse too, but only after a fence has stopped the one signer. */
export const findOwnKeyRefusal = (
  { config, reports }: Pick<AssessInput, 'config' | 'reports'>,
  lease: Lease,
): Refusal | null => {
  const obstacle = findReleaseObstacle({ config, lease, reports: Object.values(reports) });
  return (
    obstacle && refuse('NoCandidate', `No key is released: ${obstacle.message}.`, obstacle.fix)
  );
};

const checkOwnKeys = (input: AssessInput, lease: Lease): Choice | null => {
  const refusal = findOwnKeyRefusal(input, lease);
  return refusal && noCandidate('candidate', 'a node has its own key', 'a hand-over', refusal);
};

export const isWayBack = (input: AssessInput, lease: Lease, node: NodeId | null): boolean =>
  node ===
  findWayBack(
    { ...input, lease, settingsHash: hashWithoutKeys(input.config) },
    input.request,
    input.nowMs,
  );

/**
 * Best first. A node that needs no further approval comes before the others. Placement orders the
 * nodes within a tier.
 */
const tiers = [
  'approved-candidate',
  'approved-holder',
  'approved-draining',
  'standby',
  'holder',
  'draining',
  'failed',
] as const;

const getTier = (input: AssessInput, lease: Lease, node: NodeId): (typeof tiers)[number] => {
  const isApproved = isAlreadyApproved(lease, node) || isWayBack(input, lease, node);
  if (node === lease.holder) return isApproved ? 'approved-holder' : 'holder';
  const isDraining = input.drains?.[node] !== undefined;
  if (isApproved) return isDraining ? 'approved-draining' : 'approved-candidate';
  if (node === input.request.onward?.first) return 'failed';
  return isDraining ? 'draining' : 'standby';
};

const compareCandidates = (
  input: AssessInput,
  lease: Lease,
): ((a: NodeId, b: NodeId) => number) => {
  const { config, reports, request } = input;
  const failedFirst = request.kind === 'failover' ? request.onward?.first : undefined;
  const leaving = failedFirst === undefined ? [lease.holder] : [lease.holder, failedFirst];
  const compare = compareNodes(config, { leaving, reports });
  const rank = (node: NodeId): number => tiers.indexOf(getTier(input, lease, node));
  const isFaulty = (node: NodeId): number => Number(findObservedFault(input, node) !== null);
  const facts = { ...input, lease };
  // The holder of a planned move is presumed to respond, and its last check makes sure.
  const passedOver = config.nodes
    .map(({ id }) => id)
    .filter((node) => request.kind === 'failover' && missesLapse(facts, node));
  const byLapse = (a: NodeId, b: NodeId): number =>
    Number(passedOver.includes(a)) - Number(passedOver.includes(b));
  // Without a power switch, a move that lacks the lapse cannot finish by itself.
  const needsLapse = getLossProof(facts, lease.holder) === 'lapsed';
  return (a, b) =>
    (needsLapse ? byLapse(a, b) : 0) ||
    isFaulty(a) - isFaulty(b) ||
    rank(a) - rank(b) ||
    byLapse(a, b) ||
    compare(a, b);
};

const getMoveKind = ({ request, verdict }: AssessInput, lease: Lease): MoveKind => {
  const isPlanned = request.kind === 'switchover';
  const isOnward = request.onward !== undefined;
  // An operator may also request a failover of a validator that signs.
  const isDown = isOnward || isMidMove(lease) || (!isPlanned && verdict !== 'healthy');
  return {
    isDown,
    isPlanned,
    heedsFaults: !isDown,
    comparesBuilds: !isOnward && !(isPlanned && request.cause.kind === 'operator'),
    mayRenewHolder: true,
  };
};

const chooseAvailable = (input: AssessInput, lease: Lease): Choice => {
  const { config, request } = input;
  const { to, onward } = request;
  const statusCommand = `baton status ${config.id}`;
  const ownKey = checkOwnKeys(input, lease);
  if (ownKey) return ownKey;
  // A holder that has relinquished this term can sign again only in a new one. That gives the key
  // to no other node.
  // While the fleet is frozen, the purpose of a failover is to fence the holder.
  const mayGoBack = isInterrupted(input, lease) && input.frozen === null;
  const isHolderUnproven = needsOwnFence(input, lease);
  const holderNeedsNewTerm =
    mayGoBack ||
    isHolderUnproven ||
    isTermRequested(input, lease) ||
    hasGivenUp(input.reports[lease.holder], lease);
  if (to === lease.holder && !holderNeedsNewTerm) {
    return noCandidate(
      'candidate',
      to,
      'not the holder',
      refuse('CandidateIsHolder', `${nodeName(config, to)} is already the holder.`, statusCommand),
    );
  }
  if (request.inPlace && to !== lease.holder && !onward) {
    const refusal = refuse('NoCandidate', 'The key has moved since the request.', statusCommand);
    return noCandidate('candidate', String(to), 'the holder', refusal);
  }
  const standbyIds = config.nodes.map(({ id }) => id).filter((id) => id !== lease.holder);
  const isHolderEligible = holderNeedsNewTerm && (input.frozen === null || standbyIds.length === 0);
  const eligible = isHolderEligible ? [...standbyIds, lease.holder] : standbyIds;
  const untried = eligible.filter((id) => !onward?.tried.includes(id));
  if (onward && untried.length === 0) {
    return noCandidate(
      'candidate',
      'all were tried',
      'one that was not tried',
      refuse('NoCandidate', 'Baton has already tried every node.', statusCommand),
    );
  }
  const considered =
    to === undefined ? untried : config.nodes.map(({ id }) => id).filter((id) => id === to);
  if (considered.length === 0 && to !== undefined) {
    return noCandidate(
      'candidate',
      to,
      'a node of the validator',
      refuse('NoCandidate', `${to} is not a node of ${config.id}.`, statusCommand),
    );
  }
  if (considered.length === 0) {
    const refusal = refuse(
      'NoCandidate',
      `${config.id} has no standby.`,
      'Add a node to validators.yaml and apply it.',
    );
    return noCandidate('candidate', 'no standby', 'a standby', refusal);
  }
  const move = getMoveKind(input, lease);
  const standbys = considered.map((node) => ({ node, ...getReadiness(input, node, move) }));
  const restriction = findRestriction(input, lease);
  const allowed = standbys.filter(({ node }) => restriction?.allows(node) ?? true);
  const compare = compareCandidates(input, lease);
  const [ready] = allowed
    .filter(({ reason }) => reason === null)
    .sort((a, b) => compare(a.node, b.node));
  // The last resort is a holder whose guard runs. Its daemon may not start without the key.
  const isGuardRunning =
    isHolderUnproven ||
    (mayGoBack &&
      input.reports[lease.holder] !== undefined &&
      !input.silent.includes(lease.holder));
  const isLastResort =
    isGuardRunning && explainPendingOrder(input.pendingOrders, lease.holder) === null;
  const best = ready ?? allowed.find(({ node }) => isLastResort && node === lease.holder);
  const reasons = standbys
    .map(({ node, reason }) => `${nodeName(config, node)}: ${reason}`)
    .join('; ');
  const notReadyMessage =
    to === undefined
      ? `No standby is ready: ${reasons}.`
      : `${nodeName(config, to)} is not ready: ${standbys.map(({ reason }) => reason).join()}.`;
  const standbyResults = standbys.flatMap(({ node, preconditions }) =>
    preconditions.map(({ gate, seen, required, why }): PreconditionResult => {
      const verdict = why === null ? 'open' : 'closed';
      return {
        precondition: { gate, node, seen: truncateField(seen), required, verdict },
        refusal: null,
      };
    }),
  );
  const next = standbys.find(({ unavailable }) => unavailable)?.unavailable?.next ?? statusCommand;
  const refusal = restriction?.refusal ?? refuse('CandidateNotReady', notReadyMessage, next);
  const chosen = toResult(
    'candidate',
    best?.node ?? 'none is ready',
    'one that is ready',
    best ? null : refusal,
  );
  return { results: [...standbyResults, chosen], candidate: best?.node ?? null };
};

/**
 * Somebody may be about to reboot a drained machine, so only approvers can offer it. An operator who
 * requests the failover can undo the drain instead.
 */
const chooseDrained = (input: AssessInput, lease: Lease, refusal: Refusal): Choice | null => {
  const { config, request } = input;
  if (request.cause.kind === 'operator' && !request.onward) return null;
  if (config.policy.approvers.length === 0 || !getMoveKind(input, lease).isDown) return null;
  const { results, candidate } = chooseAvailable({ ...input, drains: {} }, lease);
  if (candidate === null) return null;
  const message = `The machine of ${nodeName(config, candidate)} is drained. Make sure that its maintenance is over.`;
  const drained = toResult('drain', 'its machine is drained', 'not drained', refusal);
  return {
    results: [...results, askInstead(config, drained, { kind: 'drain', message })],
    candidate,
  };
};

/**
 * Chooses the node that takes over, and lists the preconditions of every node that was considered.
 */
export const chooseCandidate = (input: AssessInput, lease: Lease): Choice => {
  const choice = chooseAvailable(input, lease);
  const refusal = choice.results.at(-1)?.refusal;
  return (refusal && chooseDrained(input, lease, refusal)) ?? choice;
};

/**
 * Lets the holder continue with a lower starting watermark. Only an operator may request this, and
 * only if that watermark is what keeps the holder from signing.
 */
export const checkLowering = (input: AssessInput, lease: Lease): Choice => {
  const { config, awaited = null, head, waitsFor = null, request } = input;
  const statusCommand = `baton status ${config.id}`;
  const required = 'below the duty that the chain waits for';
  const loweringInput = {
    lease,
    awaited,
    head,
    reports: input.reports,
    earlierVotes: input.earlierVotes,
  };
  const lowering = planLowering(loweringInput);
  const refuseLowering = (reason: string, advice: FailBackAdvice | null = null): Choice => {
    const message = `The starting watermark of ${config.id} stays: ${reason}.${advice ? ` ${advice.message}` : ''}`;
    return noCandidate(
      'floor',
      reason,
      required,
      refuse('FloorStays', message, advice?.command ?? statusCommand),
    );
  };
  if (request.cause.kind !== 'operator') return refuseLowering('only an operator may request this');
  const ownKey = checkOwnKeys(input, lease);
  if (ownKey) return ownKey;
  const order = explainPendingOrder(input.pendingOrders, lease.holder);
  if (order !== null) return refuseLowering(order);
  // The previous holder's last vote is known only after a release.
  if (lease.phase !== 'HELD' && lease.phase !== 'RELEASED') {
    return refuseLowering(`term ${lease.term} is ${lease.phase}; fail over first`);
  }
  if (waitsFor !== 'validator' && waitsFor !== 'network') {
    return refuseLowering('the vantages do not show a halted chain that waits for this validator');
  }
  if ('why' in lowering) return refuseLowering(lowering.why, adviseFailBack(config, loweringInput));
  return {
    results: [toResult('floor', formatDuty(lowering.lower.from), required, null)],
    candidate: lease.holder,
    lower: lowering.lower,
  };
};
