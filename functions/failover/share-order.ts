import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { PowerSwitch } from '../../adapters/power/switch.ts';
import type { PowerConfig } from '../../core/config/power.ts';
import {
  findReasonToWait,
  getSwitchKey,
  isBooting,
  isOverdue,
  listOrderedTerms,
  type SharedPower,
} from '../../core/failover/fencing/shared-power.ts';
import type { PowerRequest } from '../../core/safety/power-proof.ts';
import { acceptsEvidence } from '../../core/safety/proofs.ts';
import { announceCut } from './announce-cut.ts';
import type { ProofSearch } from './proof-search.ts';

/**
 * Sends one power-off order for all validators that are being fenced on a machine. If the table
 * fails, each sends its own.
 */

export interface SwitchTarget {
  readonly powerSwitch: PowerSwitch;
  readonly request: PowerRequest<PowerConfig>;
}

export const readSharedPower = (
  { deps, signal }: ProofSearch,
  { request }: SwitchTarget,
): Promise<SharedPower | undefined> =>
  deps.records.machines
    .readSharedPower(getSwitchKey(request.node, request.power), signal)
    .catch(logAndReturn("Reading the machine's last power order", undefined));

/** A machine that boots can give a gentler proof, within half of the fence's deadline. */
const waitsForBoot = (
  { deps, config: { policy, timing }, waitedMs }: ProofSearch,
  stored: SharedPower | undefined,
): boolean =>
  isBooting(stored, deps.clock.epochMs()) &&
  waitedMs < timing.fenceDeadlineMs / 2 &&
  (acceptsEvidence(policy, 'relinquished') || acceptsEvidence(policy, 'stopped'));

/**
 * The caller must have checked that the power may be cut.
 * @returns why no order was sent, or null if the switch has accepted one.
 */
export const sendSharedOrder = async (
  search: ProofSearch,
  { powerSwitch, request }: SwitchTarget,
  stored: SharedPower | undefined,
): Promise<string | null> => {
  const { deps, lease, plan, pass, waitedMs, signal } = search;
  if (waitsForBoot(search, stored)) return 'Baton has just powered it on, and waits for its guard';
  const neighbours = pass.neighbours ?? [];
  const dueForMs = waitedMs - (pass.progress.dueMs ??= waitedMs);
  const reason = findReasonToWait({
    stored,
    execution: lease.claim,
    neighbours,
    isApproved: plan?.approval.required === true || plan?.batch !== undefined,
    dueForMs,
    nowMs: deps.clock.epochMs(),
  });
  if (reason !== null) return reason;

  const write = (record: SharedPower): Promise<boolean | null> =>
    deps.records.machines
      .writeSharedPower(getSwitchKey(request.node, request.power), record, signal)
      .catch(logAndReturn("Recording the machine's power order", null));
  const claim = {
    version: (stored?.version ?? 0) + 1,
    sender: lease.claim,
    atMs: deps.clock.epochMs(),
    isAccepted: false,
    terms: stored?.terms ?? [],
  };
  const isClaimed = await write(claim);
  if (isClaimed === false && !isOverdue(dueForMs)) return 'another validator sends the order';
  signal.throwIfAborted();
  let { terms } = claim;
  const onOrder = (wasOn: boolean): void => {
    const fenced = [{ node: lease.holder, lease }, ...neighbours];
    terms = listOrderedTerms(claim.terms, { neighbours: fenced, wasOn });
  };
  const isAccepted = await powerSwitch.off(request, signal, onOrder, announceCut(search, request));
  if (!isAccepted) return 'the switch has not accepted the order';
  if (isClaimed) await write({ ...claim, version: claim.version + 1, isAccepted, terms });
  return null;
};
