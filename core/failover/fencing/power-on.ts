import * as z from 'zod';
import type { ValidatorConfig } from '../../config/config.ts';
import { findNodePower, type PowerConfig } from '../../config/power.ts';
import { term, type NodeId } from '../../safety/ids.ts';
import { isEnded, type Lease } from '../../safety/lease.ts';
import type { NodeReport } from '../../safety/report.ts';
import type { Neighbour } from './neighbours.ts';
import type { SharedPower } from './shared-power.ts';

/**
 * When Baton powers a fenced machine on again (`policy.powerOn`). This does not undo a fence: a
 * machine loses its key with its power, and its guard reads the lease before it signs.
 */

/** Written when a power switch accepts the order to cut the power of a machine that was on. */
export const powerCut = z.object({
  term,
  atMs: z.number(),
  /** The guard process that had reported last. Another one shows that the machine has booted. */
  writer: z.string().optional(),
  /** How many orders to power it on have failed. */
  failures: z.number().int().min(0),
  /** When a switch last accepted the order to power it on. */
  startedMs: z.number().optional(),
  /** Set once Baton leaves the machine alone, so that it stays off if an operator stops it. */
  isClosed: z.boolean(),
  /** The fence command ran and failed, so no other validator may start the machine either. */
  hasStopFailed: z.boolean().optional(),
  /** Absent for a fence. `late-order`: it hit a holder that it was not meant for. */
  cause: z.enum(['test', 'late-order']).optional(),
});
export type PowerCut = z.infer<typeof powerCut>;

/**
 * Without the setting, Baton undoes only what no fence has intended. A webhook need not implement
 * `fence.on` then. An operator who starts a fence test asks for its power-on too.
 */
export const allowsPowerOn = (
  powerOn: boolean | undefined,
  cause: PowerCut['cause'],
  kind: PowerConfig['kind'],
): boolean => cause === 'test' || (powerOn ?? (cause === 'late-order' && kind !== 'webhook'));

export const allowsPowerOnAfterFence = (config: ValidatorConfig, node: NodeId): boolean => {
  const power = findNodePower(config, node);
  return power !== null && allowsPowerOn(config.policy.powerOn, undefined, power.kind);
};

/** With a pause that doubles from a minute, these take about two hours. */
export const maxPowerOnTries = 8;
const retryMs = 60_000;
/** A switch may show a machine as running for a while after it has accepted the cut. */
const stateLagMs = 300_000;
/** A release follows its proof within seconds. After this time, no standby could take the key. */
const releaseGraceMs = 30_000;
/** A failover that has not begun this long after the cut is better served by the machine's return. */
const neighbourGraceMs = 120_000;
/** How long a switch may take to show the effect of an order to power the machine on. */
const startMs = 30_000;

export interface PowerOnInput {
  readonly node: NodeId;
  readonly cut: PowerCut;
  readonly lease: Lease;
  readonly report: NodeReport | undefined;
  readonly neighbours: readonly Pick<Neighbour, 'node' | 'lease'>[];
  /** The neighbours that are down there, and whose failovers nothing has stopped. */
  readonly fencedNext: readonly string[];
  /** The latest order to the switch, if other validators share it. */
  readonly shared?: SharedPower | undefined;
  /** A guard on the machine has reported that it does not control all that its unit launches. */
  readonly hasUncontrolledSigner: boolean;
  /** The prepared validators that have their key there, and are not known to be down. */
  readonly signingElsewhere: readonly string[];
  /** The validators whose fence would get no proof from the machine's being off. */
  readonly cannotUseOff: readonly string[];
  /** The validator is paused, or the fleet is frozen. */
  readonly isSuspended: boolean;
  /** An operator has drained the machine, and may want it to stay off. */
  readonly isDrained?: boolean;
  readonly nowMs: number;
}

export type PowerOnDecision =
  { readonly action: 'start' } | { readonly action: 'wait' | 'close'; readonly reason: string };

const isBeingFenced = ({ node, lease }: Pick<Neighbour, 'node' | 'lease'>): boolean =>
  lease?.phase === 'FENCING' && lease.holder === node;

export const decidePowerOn = (input: PowerOnInput): PowerOnDecision => {
  const { node, cut, lease, report } = input;
  if (isEnded(lease)) return { action: 'close', reason: 'the lease has ended' };
  if (report !== undefined && report.writer !== cut.writer) {
    return { action: 'close', reason: 'it has been started since' };
  }
  const start = input.shared?.start;
  if (start?.isDone && start.validator !== lease.validator && start.atMs >= cut.atMs) {
    return { action: 'close', reason: `${start.validator} has started it` };
  }
  if (cut.startedMs !== undefined && input.nowMs - cut.startedMs < startMs) {
    return { action: 'wait', reason: 'the order to power it on has only just been sent' };
  }
  if (start && start.validator !== lease.validator && input.nowMs - start.atMs < startMs) {
    return { action: 'wait', reason: `${start.validator} is powering it on` };
  }
  // For example a container that starts at boot, with the keys that it has stored.
  if (input.hasUncontrolledSigner) {
    return {
      action: 'wait',
      reason: 'its validator could start without a guard (see baton doctor)',
    };
  }
  if (input.signingElsewhere.length > 0) {
    const names = input.signingElsewhere.join(', ');
    return {
      action: 'wait',
      reason: `${names} would start there with its own key, and may be signing on another machine`,
    };
  }
  if (input.isSuspended) return { action: 'wait', reason: 'failovers are paused or frozen' };
  if (input.isDrained === true && lease.holder !== node) {
    return { action: 'wait', reason: 'it is drained' };
  }
  if (cut.failures > 0 && input.nowMs < cut.atMs + retryMs * (2 ** cut.failures - 1)) {
    return { action: 'wait', reason: 'the last order to power it on failed' };
  }
  const canUseOff = (validator = ''): boolean => !input.cannotUseOff.includes(validator);
  const fenced = [{ node, lease }, ...input.neighbours].find(
    (user) => isBeingFenced(user) && canUseOff(user.lease?.validator),
  );
  if (fenced) {
    return { action: 'wait', reason: `the fence of ${fenced.lease?.validator} needs it to be off` };
  }
  const next = input.fencedNext.filter(canUseOff);
  if (next.length > 0 && input.nowMs - cut.atMs < neighbourGraceMs) {
    return { action: 'wait', reason: `the failover of ${next.join(', ')} is about to need it off` };
  }
  const isReleaseDue =
    lease.phase === 'FENCED' &&
    lease.holder === node &&
    input.nowMs - (lease.evidence?.atMs ?? cut.atMs) < releaseGraceMs;
  return isReleaseDue
    ? { action: 'wait', reason: 'the key has not moved yet' }
    : { action: 'start' };
};

/**
 * An accepted order is no success: EC2 stops an instance again if it cannot decrypt its volume.
 * Returns the same record if nothing has changed.
 */
export const onPowerOnResult = (
  cut: PowerCut,
  result: 'started' | 'starting' | 'running' | 'busy' | 'gone' | 'failed',
  nowMs: number,
): PowerCut => {
  const failures = cut.failures + 1;
  const failed = { ...cut, failures, isClosed: failures >= maxPowerOnTries };
  const wasStarted = cut.startedMs !== undefined;
  if (result === 'failed') return failed;
  if (result === 'started') return { ...(wasStarted ? failed : cut), startedMs: nowMs };
  if (result === 'busy' || result === 'starting') return cut;
  const mayStillStop = result === 'running' && !wasStarted && nowMs < cut.atMs + stateLagMs;
  return mayStillStop ? cut : { ...cut, isClosed: true };
};
