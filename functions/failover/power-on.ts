import { logFailure } from '../../adapters/os/failure-log.ts';
import { getPowerSwitch } from '../../adapters/power/select.ts';
import { isStopObstacle } from '../../core/compat/legacy-text.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { findNodePower, isProviderPower } from '../../core/config/power.ts';
import { findNodeSite } from '../../core/config/site.ts';
import { BatonError } from '../../core/errors.ts';
import {
  maySignTwiceAtBoot,
  toCutGuard,
  type Neighbour,
} from '../../core/failover/fencing/neighbours.ts';
import { getActivePause } from '../../core/failover/limits/pause.ts';
import {
  allowsPowerOn,
  decidePowerOn,
  onPowerOnResult,
  type PowerCut,
} from '../../core/failover/fencing/power-on.ts';
import { onPoweredOff, type PowerOrder } from '../../core/failover/fencing/power-order.ts';
import { listCutGuards } from '../../core/failover/fencing/server-record.ts';
import {
  getSwitchKey,
  isFenceExpected,
  type SharedPower,
} from '../../core/failover/fencing/shared-power.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import { acceptsEvidence } from '../../core/safety/proofs.ts';
import { coversGuard } from '../../core/safety/provider-proof.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import { endWithPeriod } from '../../core/format.ts';
import type { Deps } from '../middleware/deps.ts';
import { readFreeze } from '../queries/breaker.ts';
import { readNeighbours } from '../queries/neighbours.ts';
import { readExcludedFor } from '../queries/placement.ts';
import { createAnnouncer, updateOrders } from './record-order.ts';

export type PowerOnDeps = 'clock' | 'randomHex' | 'records' | 'lease' | 'power' | 'remotePower';

const outcomes = {
  started: 'Baton has ordered its power on, and it rejoins once it works',
  starting: 'it is starting, and rejoins once it works',
  busy: 'it is still stopping, and Baton powers it on after that',
  gone: 'its instance is terminated',
  running: null,
} as const;

/** A controller's or webhook's "off" that has proved nothing in a whole new fence never will. */
const fenceRetryMs = 120_000;

const stayedOff = 'it stayed off after the order to power it on, so Baton has sent another';
const volumeKeyHint =
  "If a volume is encrypted, its key's policy must let the Rejoin role create grants";

/** True if the neighbour's fence command failed there, and its guard has not returned since. */
const hasFailedStop = async (
  { records }: Pick<Deps, 'records'>,
  { config, node, report }: Neighbour,
  signal: AbortSignal,
): Promise<boolean> => {
  const cut = await records.machines.readCut(config.id, node, signal);
  return cut?.hasStopFailed === true && cut.writer === report?.writer;
};

/** A neighbour that is paused, or whose failover was refused or denied, needs the machine back. */
const isFencedNext = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  neighbour: Neighbour,
  signal: AbortSignal,
): Promise<boolean> => {
  const { config } = neighbour;
  if (!isFenceExpected(neighbour)) return false;
  const [pause, [latest], outage] = await Promise.all([
    records.readPause(config.id, signal),
    records.journal.readAttempts(config.id, signal),
    records.journal.readOutage(config.id, homeVantage, signal),
  ]);
  const hasEnded = (latest?.end?.atMs ?? -Infinity) >= (outage?.beganMs ?? Infinity);
  return !hasEnded && getActivePause(pause, clock.epochMs()) === undefined;
};

/** Whether this validator's fence can get its proof from the machine's being off. */
const canUseOff = async (
  { records, clock }: Pick<Deps, 'records' | 'clock'>,
  user: Omit<Neighbour, 'verdict'>,
  cut: PowerCut,
  signal: AbortSignal,
): Promise<boolean> => {
  const { policy, timing } = user.config;
  const power = findNodePower(user.config, user.node);
  if (!power || !acceptsEvidence(policy, 'powered-off')) return false;
  if (power.kind === 'ec2') return true;
  if (!isProviderPower(power)) {
    return clock.epochMs() < cut.atMs + timing.fenceDeadlineMs + fenceRetryMs;
  }
  const [isConfirmed, record] = await Promise.all([
    records.servers.isConfirmed(user.node, power, signal),
    records.servers.read(power, signal),
  ]);
  return isConfirmed && coversGuard(listCutGuards(record), toCutGuard(user));
};

/**
 * Powers the node on if Baton switched it off, the policy allows that, and no fence needs it off.
 * @returns why the node cannot rejoin yet, or null if Baton has nothing to do about its power.
 */
export const restorePower = async (
  deps: Pick<Deps, PowerOnDeps>,
  config: ValidatorConfig,
  node: NodeId,
  signal: AbortSignal,
): Promise<string | null> => {
  const { records, clock } = deps;
  const power = findNodePower(config, node);
  if (!power) return null;
  const cut = await records.machines.readCut(config.id, node, signal);
  if (cut === undefined || cut.isClosed) return null;
  if (!allowsPowerOn(config.policy.powerOn, cut.cause, power.kind)) return null;
  const [lease, report, neighbours, pause, frozen, excluded] = await Promise.all([
    deps.lease.read(config.id, signal),
    records.readReport(config.id, node, signal),
    readNeighbours(deps, config, node, signal),
    records.readPause(config.id, signal),
    readFreeze(deps, signal),
    readExcludedFor(deps, 'failover', signal),
  ]);
  if (!lease) return null;
  const guards = [{ config, node, lease, report }, ...neighbours];
  const clients = await Promise.all(
    guards.map((guard) => records.readClient(guard.config.id, guard.node, signal)),
  );
  const switchKey = getSwitchKey(node, power);
  const [shared, failedStops, areNext, areUsable] = await Promise.all([
    neighbours.length > 0 ? records.machines.readSharedPower(switchKey, signal) : undefined,
    Promise.all(neighbours.map((neighbour) => hasFailedStop(deps, neighbour, signal))),
    Promise.all(neighbours.map((neighbour) => isFencedNext(deps, neighbour, signal))),
    Promise.all(guards.map((guard) => canUseOff(deps, guard, cut, signal))),
  ]);
  const hasUncontrolledSigner =
    failedStops.includes(true) || clients.some((client) => isStopObstacle(client?.setting));
  const nowMs = clock.epochMs();
  const isSuspended = getActivePause(pause, nowMs) !== undefined || frozen !== null;
  const decision = decidePowerOn({
    node,
    cut,
    lease,
    report,
    neighbours,
    fencedNext: neighbours.filter((_, index) => areNext[index]).map((other) => other.config.id),
    shared,
    hasUncontrolledSigner,
    signingElsewhere: neighbours.filter(maySignTwiceAtBoot).map((other) => other.config.id),
    cannotUseOff: guards.filter((_, index) => !areUsable[index]).map((guard) => guard.config.id),
    isSuspended,
    isDrained: excluded[node] !== undefined,
    nowMs,
  });
  if (decision.action === 'wait') return `its power stays off for now, because ${decision.reason}`;
  if (decision.action === 'close') {
    await records.machines.writeCut(config.id, node, { ...cut, isClosed: true }, signal);
    return null;
  }
  const recordStart = (before: SharedPower, isDone: boolean): Promise<boolean> => {
    const start = { validator: config.id, atMs: nowMs, isDone };
    const version = before.version + (isDone ? 2 : 1);
    return records.machines.writeSharedPower(switchKey, { ...before, version, start }, signal);
  };
  const takesTurn = shared !== undefined && shared.start?.isDone !== true;
  if (takesTurn && !(await recordStart(shared, false))) {
    return 'another validator has just sent an order to its power switch';
  }
  const request = { validator: config.id, node, term: cut.term, power };
  const result = await getPowerSwitch(deps, power, findNodeSite(config, node))
    .on(
      request,
      signal,
      createAnnouncer(deps, { request, purpose: 'start', users: guards }, signal),
    )
    .catch((error: unknown) => {
      if (!(error instanceof BatonError)) throw error;
      logFailure(`Powering ${node} on`, error);
      return error;
    });
  if (takesTurn && result === 'started') await recordStart(shared, true);
  if (result === 'started') {
    // The validator that follows the order may not have seen the machine off.
    const change = (order: PowerOrder): PowerOrder =>
      isProviderPower(power)
        ? { ...order, status: 'done' }
        : onPoweredOff(order, power.kind, nowMs);
    await updateOrders(deps, { users: guards, observedMs: nowMs, change }, signal);
  }
  const next = onPowerOnResult(cut, result instanceof BatonError ? 'failed' : result, nowMs);
  if (next !== cut) await records.machines.writeCut(config.id, node, next, signal);
  if (result === 'started' && cut.startedMs !== undefined) {
    return power.kind === 'ec2' ? `${stayedOff}. ${volumeKeyHint}` : stayedOff;
  }
  return result instanceof BatonError
    ? `${endWithPeriod(result.message)} ${result.fix}`
    : outcomes[result];
};
