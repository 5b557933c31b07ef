import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getPowerSwitch } from '../../adapters/power/select.ts';
import { nodeName } from '../../core/config/config.ts';
import {
  describeUnconfirmed,
  findNodePower,
  isProviderPower,
  type ProviderPower,
} from '../../core/config/power.ts';
import { findNodeSite } from '../../core/config/site.ts';
import { trackHeartbeat } from '../../core/failover/fencing/fence-progress.ts';
import { namesAll } from '../../core/failover/fencing/incident.ts';
import {
  checkCutApproval,
  getNeighbourState,
  memberSilenceMs,
  toCutGuard,
} from '../../core/failover/fencing/neighbours.ts';
import { decidePowerCut } from '../../core/failover/fencing/power-cut.ts';
import { orderTimesMs } from '../../core/failover/fencing/power-order.ts';
import {
  maxOrderAgeMs,
  needsAnotherOrder,
  showsStopping,
  type SharedPower,
} from '../../core/failover/fencing/shared-power.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import {
  findOrderedTerm,
  provePoweredOff,
  type PowerReading,
} from '../../core/safety/power-proof.ts';
import type { Proof } from '../../core/safety/proofs.ts';
import { findLostMachine, readMachineRequest } from '../queries/incident.ts';
import { readNeighbours } from '../queries/neighbours.ts';
import { announceCut, explainArrival } from './announce-cut.ts';
import { awaitReboot } from './await-reboot.ts';
import { noProof, type CutObstacle, type ProofSearch } from './proof-search.ts';
import { recordCut } from './record-cut.ts';
import { readServerProof } from './server-proof.ts';
import { readSharedPower, sendSharedOrder, type SwitchTarget } from './share-order.ts';
import { readSignsOfLife } from './signs-of-life.ts';

/** Seeks the evidence `powered-off`, once nothing gentler is likely and no neighbour pays for it. */

/**
 * Neighbours on a lost machine turn out to have stopped within this time, so approvers are not
 * asked sooner unless one is seen to be alive.
 */
const neighbourGraceMs = memberSilenceMs + 2_000;

/** Controllers and the services behind webhooks limit their requests. */
const remoteReadMs = 1_000;

/** Assumed, because Hetzner does not say how old the state is that it shows. */
const panelLagMs = 15_000;

/** Why the power stays on for now. */
interface Refusal {
  readonly reason: string;
  readonly obstacle?: CutObstacle;
}

/** Nothing signs on a terminated instance, and that state cannot be stale. Read once in a pass. */
const isTerminated = async ({
  deps,
  config,
  lease,
  pass,
  signal,
}: ProofSearch): Promise<boolean> => {
  const { holder } = lease;
  if (!config.nodes.some(({ id, power }) => id === holder && power === true)) return false;
  pass.instanceState ??= await deps.power.state(holder, signal, findNodeSite(config, holder));
  return pass.instanceState === 'terminated';
};

const cutApprovalByState = {
  approved: 'approved',
  pending: 'pending',
  denied: 'refused',
  over: 'missing',
} as const;

/** What the one request of a lost machine means for a cut. One that is open is read once in a pass. */
const checkMachineApproval = async (
  { deps, config, lease, pass, signal }: ProofSearch,
  neighbours: readonly ValidatorId[],
): Promise<ReturnType<typeof checkCutApproval>> => {
  let request = pass.machineRequest;
  if (!request) {
    const incident = await findLostMachine(deps, config, lease.holder, signal);
    const read = (id: string): Promise<ApprovalRecord | undefined> =>
      deps.approvals.read(id, signal);
    request = incident && (await readMachineRequest(deps, { incident, read }, signal));
    if (request?.state !== 'approved') pass.machineRequest = request;
  }
  return request && namesAll(request.record, neighbours)
    ? cutApprovalByState[request.state]
    : 'missing';
};

/** Returns why other validators on the machine prevent the cut, or null if none does. */
const checkNeighbours = async (search: ProofSearch): Promise<Refusal | null> => {
  const { deps, config, lease, planHash, pass, waitedMs, signal } = search;
  pass.neighbours = await readNeighbours(deps, config, lease.holder, signal);
  const arrival = explainArrival(search, pass.neighbours);
  if (arrival !== null) return { reason: arrival };
  const active = pass.neighbours.flatMap((neighbour) => {
    const heartbeat = neighbour.report && trackHeartbeat(pass.progress, neighbour.report, waitedMs);
    const state = getNeighbourState(neighbour, heartbeat, waitedMs);
    return state === 'stopped' ? [] : [{ id: neighbour.config.id, state }];
  });
  if (active.length === 0 || (await isTerminated(search))) return null;
  const neighbours = [...new Set(active.map(({ id }) => id))];
  const own = checkCutApproval(await deps.approvals.findOpen(config.id, signal), {
    lease,
    planHash,
    neighbours,
    nowMs: deps.clock.epochMs(),
  });
  if (own === 'approved') return null;
  const shared = own === 'refused' ? own : await checkMachineApproval(search, neighbours);
  const approval = shared === 'missing' ? own : shared;
  if (approval === 'approved') return null;

  const blockedMs = (pass.progress.blockedMs ??= waitedMs);
  const sharing = `the cut would also stop ${neighbours.join(', ')}, which may still sign on this machine`;
  if (approval === 'refused') return { reason: `${sharing}, and it was not approved` };
  if (config.policy.approvers.length === 0) {
    return { reason: `${sharing}, and policy.approvers is empty` };
  }
  const reason = `${sharing}, so it needs an approval`;
  if (approval === 'pending') return { reason, obstacle: { kind: 'approval-pending' } };
  const isRequestDue =
    active.some(({ state }) => state === 'signing') ||
    waitedMs >= Math.min(blockedMs + neighbourGraceMs, config.timing.fenceDeadlineMs);
  return isRequestDue ? { reason, obstacle: { kind: 'approval-needed', neighbours } } : { reason };
};

/** Returns null if the power may be cut now. */
const checkCut = async (search: ProofSearch): Promise<Refusal | null> => {
  if (search.pass.progress.cutMs === undefined) {
    const life = await readSignsOfLife(search);
    const usual = decidePowerCut(life);
    const decision = usual.action === 'cut' ? await awaitReboot(search, life) : usual;
    if (decision.action === 'wait') return { reason: decision.reason };
    if (decision.action === 'spare') {
      return { reason: decision.reason, obstacle: { kind: 'holder-signs' } };
    }
  }
  if (search.pass.progress.isEnding) return { reason: 'the fence sends no further order' };
  return checkNeighbours(search);
};

/** Never rejects, because the proof matters more. */
const recordHolderCut = ({
  deps,
  config,
  lease,
  report,
  pass,
  signal,
}: ProofSearch): Promise<void> => {
  const { hasStopFailed } = pass.progress;
  const cut = { config, node: lease.holder, lease, report, hasStopFailed };
  return recordCut(deps, cut, signal).catch(logAndReturn('Recording the power cut', undefined));
};

const readProof = async (
  { deps, lease, report, pass, waitedMs, signal }: ProofSearch,
  { powerSwitch, request }: SwitchTarget,
  shared: SharedPower | undefined,
): Promise<{ proof: Proof; reading: PowerReading }> => {
  const { ordered } = pass;
  const reading = await powerSwitch.state(request, signal);
  pass.stopping = showsStopping(reading);
  const proof = provePoweredOff(lease, {
    request,
    ordered,
    orderedTerms: shared?.terms,
    reading,
    report,
    atMs: deps.clock.epochMs(),
  });
  if (request.power.kind !== 'ec2' && proof.outcome !== 'proof') {
    pass.lastPowerRead = { waitedMs, proof };
  }
  return { proof, reading };
};

/** Returns null if the machine has no recent order, or if this fence needs another. */
const followOrder = async (
  search: ProofSearch,
  target: SwitchTarget,
  shared: SharedPower | undefined,
): Promise<Proof | null> => {
  const { progress } = search.pass;
  if (!shared?.isAccepted || shared.start) return null;
  const orderAgeMs = Math.abs(search.deps.clock.epochMs() - shared.atMs);
  if (orderAgeMs >= maxOrderAgeMs) return null;
  const own = findOrderedTerm(shared.terms, target.request);
  if (own && progress.cutMs === undefined) {
    progress.cutMs = search.waitedMs;
    if (own.wasOn) await recordHolderCut(search);
  }
  const { proof, reading } = await readProof(search, target, shared);
  const hasOrder = own !== undefined;
  if (proof.outcome !== 'proof' && needsAnotherOrder({ reading, hasOrder, orderAgeMs }))
    return null;
  delete progress.dueMs;
  return proof;
};

/** The fence does not give up while its first order waits for its turn at a shared switch. */
const waitForTurn = ({ pass, waitedMs }: ProofSearch, result: Proof): Proof => {
  if (pass.progress.cutMs === undefined) {
    pass.obstacle = { kind: 'turn-pending' };
    pass.progress.blockedMs ??= waitedMs;
  }
  return result;
};

/** Returns the result of this poll, unless the switch has accepted an order of this validator. */
const orderPowerOff = async (
  search: ProofSearch,
  target: SwitchTarget,
  shared: SharedPower | undefined,
): Promise<Proof | null> => {
  const { pass, signal } = search;
  const { powerSwitch, request } = target;
  const hasOrder = findOrderedTerm(shared?.terms ?? [], request) !== undefined;
  if (hasOrder) pass.obstacle = undefined;
  const followed = hasOrder ? await followOrder(search, target, shared) : null;
  if (followed) return followed;
  const refusal = await checkCut(search);
  pass.obstacle = refusal?.obstacle;
  if (refusal) return noProof(refusal.reason);
  // Another proof may have arrived during the checks.
  signal.throwIfAborted();
  if (pass.neighbours?.length) {
    // Only after the checks, because reading the state of a stopped instance repeats the order.
    const awaited = hasOrder ? null : await followOrder(search, target, shared);
    if (awaited) return waitForTurn(search, awaited);
    const reason = await sendSharedOrder(search, target, shared);
    if (reason !== null) return waitForTurn(search, noProof(reason));
    pass.ordered = true;
  } else {
    pass.ordered = await powerSwitch.off(request, signal, undefined, announceCut(search, request));
  }
  if (pass.ordered) pass.progress.cutMs ??= search.waitedMs;
  if (pass.ordered && (await powerSwitch.wasOn(request, signal))) await recordHolderCut(search);
  return null;
};

/** An operator may have turned the server off just before this move. The button would start it. */
const mayMissPanel = ({ config, plan, waitedMs }: ProofSearch): boolean =>
  plan !== undefined &&
  (plan.approval.required || plan.batch !== undefined || plan.cause.kind === 'operator') &&
  waitedMs < Math.min(panelLagMs, config.timing.fenceDeadlineMs / 2);

/** The server's own record shares one order and its reads among all fences on the machine. */
const seekServerOff = async (search: ProofSearch, power: ProviderPower): Promise<Proof> => {
  const { deps, config, lease, report, pass, waitedMs, signal } = search;
  const { progress } = pass;
  const { validator, holder: node, term } = lease;
  const { provider } = deps.remotePower;
  const startedMs = deps.clock.monotonicMs();
  // Its order could stop another machine.
  if (!(await deps.records.servers.isConfirmed(node, power, signal))) {
    return noProof(describeUnconfirmed(validator, nodeName(config, node)));
  }
  const own = toCutGuard({ config, node, lease, report });
  const request = { validator, node, term, power, guards: [own] };
  if (!(await provider.wasOn(request, signal))) {
    if (progress.hasOrdered) {
      return noProof(
        'the server stayed on after the order, or showed life while it was shown as off',
      );
    }
    const refusal = await checkCut(search);
    pass.obstacle = refusal?.obstacle;
    if (refusal) return noProof(refusal.reason);
    if (power.kind === 'hetzner-robot' && mayMissPanel(search)) {
      return noProof('Hetzner may not show yet that an operator has turned it off');
    }
    const guards = [own, ...(pass.neighbours ?? []).map(toCutGuard)];
    const onOrder = (): void => {
      progress.hasOrdered = true;
    };
    const announce = announceCut(search, request);
    const isOrdered = await provider.off({ ...request, guards }, signal, onOrder, announce);
    if (!isOrdered) return noProof("it waits for its turn at the provider's API");
    progress.cutMs ??= waitedMs;
    delete progress.switchDueMs;
    delete progress.firstOff;
  }
  pass.obstacle = undefined;
  if (progress.switchDueMs === undefined) {
    progress.switchDueMs = waitedMs + orderTimesMs[power.kind];
    await recordHolderCut(search);
  }
  return readServerProof(search, request, startedMs);
};

export const seekPowerOff = async (search: ProofSearch): Promise<Proof> => {
  const { deps, config, lease, pass } = search;
  const power = findNodePower(config, lease.holder);
  if (!power) return noProof('its power cannot be switched');
  if (isProviderPower(power)) return seekServerOff(search, power);
  const last = pass.lastPowerRead;
  if (last && search.waitedMs - last.waitedMs < remoteReadMs) return last.proof;
  const target = {
    request: { validator: lease.validator, node: lease.holder, term: lease.term, power },
    powerSwitch: getPowerSwitch(deps, power, findNodeSite(config, lease.holder)),
  };
  const shared = pass.sharesMachines ? await readSharedPower(search, target) : undefined;
  // `cutMs` shows that an order of this term was accepted.
  if (pass.progress.isEnding && pass.progress.cutMs !== undefined) pass.ordered = true;
  const result = pass.ordered ? null : await orderPowerOff(search, target, shared);
  return result ?? (await readProof(search, target, shared)).proof;
};
