import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getPowerSwitch } from '../../adapters/power/select.ts';
import { getPowerConfig } from '../../core/config/power.ts';
import { findNodeSite } from '../../core/config/site.ts';
import { trackHeartbeat } from '../../core/failover/fence-progress.ts';
import {
  checkCutApproval,
  getNeighbourState,
  memberSilenceMs,
} from '../../core/failover/neighbours.ts';
import { decidePowerCut } from '../../core/failover/power-cut.ts';
import { provePoweredOff } from '../../core/safety/power-proof.ts';
import type { Proof } from '../../core/safety/proofs.ts';
import { readNeighbours } from '../queries/neighbours.ts';
import { noProof, type CutObstacle, type ProofSearch } from './proof-search.ts';
import { readSignsOfLife } from './signs-of-life.ts';

/** Seeks the evidence `powered-off`, once nothing gentler is likely and no neighbour pays for it. */

/**
 * Neighbours on a lost machine turn out to have stopped within this time, so approvers are not
 * asked sooner unless one is seen to be alive.
 */
const neighbourGraceMs = memberSilenceMs + 2_000;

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

/** Returns why other validators on the machine prevent the cut, or null if none does. */
const checkNeighbours = async (search: ProofSearch): Promise<Refusal | null> => {
  const { deps, config, lease, planHash, pass, waitedMs, signal } = search;
  const active = (await readNeighbours(deps, config, lease.holder, signal)).flatMap((neighbour) => {
    const heartbeat = neighbour.report && trackHeartbeat(pass.progress, neighbour.report, waitedMs);
    const state = getNeighbourState(neighbour, heartbeat, waitedMs);
    return state === 'stopped' ? [] : [{ id: neighbour.config.id, state }];
  });
  if (active.length === 0 || (await isTerminated(search))) return null;
  const neighbours = [...new Set(active.map(({ id }) => id))];
  const approval = checkCutApproval(await deps.approvals.findOpen(config.id, signal), {
    lease,
    planHash,
    neighbours,
    nowMs: deps.clock.epochMs(),
  });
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
    const decision = decidePowerCut(await readSignsOfLife(search));
    if (decision.action === 'wait') return { reason: decision.reason };
    if (decision.action === 'spare') {
      return { reason: decision.reason, obstacle: { kind: 'holder-signs' } };
    }
  }
  return checkNeighbours(search);
};

/** Lets Rejoin power the machine on again. Without the record it stays off, which is safe. */
const recordCut = ({ deps, lease, report, pass, signal }: ProofSearch): Promise<void> => {
  const cut = {
    term: lease.term,
    atMs: deps.clock.epochMs(),
    writer: report?.writer,
    failures: 0,
    isClosed: pass.progress.hasStopFailed === true,
  };
  return deps.records.machines
    .writeCut(lease.validator, lease.holder, cut, signal)
    .catch(logAndReturn('Recording the power cut', undefined));
};

export const seekPowerOff = async (search: ProofSearch): Promise<Proof> => {
  const { deps, config, lease, report, pass, signal } = search;
  const node = config.nodes.find(({ id }) => id === lease.holder);
  const power = node && getPowerConfig(node);
  if (!power) return noProof('its power cannot be switched');
  const request = { validator: lease.validator, node: lease.holder, term: lease.term, power };
  const powerSwitch = getPowerSwitch(deps, power, findNodeSite(config, lease.holder));
  if (!pass.ordered) {
    const refusal = await checkCut(search);
    pass.obstacle = refusal?.obstacle;
    if (refusal) return noProof(refusal.reason);
    // Another proof may have arrived during the checks.
    signal.throwIfAborted();
    pass.ordered = await powerSwitch.off(request, signal);
    if (pass.ordered) pass.progress.cutMs ??= search.waitedMs;
    if (pass.ordered && config.policy.powerOn && (await powerSwitch.wasOn(request, signal))) {
      await recordCut(search);
    }
  }
  const { ordered } = pass;
  const powerState = await powerSwitch.state(request, signal);
  pass.stopping =
    powerState.kind === 'ec2' &&
    [powerState.instance.state, powerState.stopResponse].includes('stopping');
  return provePoweredOff(lease, {
    request,
    ordered,
    reading: powerState,
    report,
    atMs: deps.clock.epochMs(),
  });
};
