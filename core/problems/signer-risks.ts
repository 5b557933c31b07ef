import type { Remedy } from '../advice.ts';
import { hasDistressTrait, reportsDistress } from '../compat/legacy-text.ts';
import type { ValidatorConfig } from '../config/config.ts';
import { getUndoCommand } from '../drain/record.ts';
import {
  describeActiveStandby,
  reportsActiveKeys,
  rotateKeys,
  seemsToHaveKeys,
} from '../failover/readiness/distinct-keys.ts';
import { formatHandOver } from '../failover/readiness/own-key.ts';
import { endWithPeriod } from '../format.ts';
import { getLogCommand } from '../guard/installed-facts.ts';
import { isMidMove } from '../safety/resumption.ts';
import type { Evaluation } from './evaluation.ts';
import type { NodeView } from './nodes.ts';
import type { Finding } from './problem.ts';
import type { ValidatorSnapshot } from './snapshot.ts';

/**
 * The nodes that can sign outside Baton's control. Maintenance is when that happens, so a drain, a
 * quarantine or a move excuses none. A node's last report counts however old it is, because a client
 * can sign while its guard is down.
 */

type Snapshot = ValidatorSnapshot & { readonly config: ValidatorConfig };

/** The signing standby stays needed until the holder has active keys again. */
const adviseNewKeys = (standby: string, { name, current }: NodeView, goal: string): Remedy => {
  const repair = reportsDistress(current ?? undefined, 'KeysPending')
    ? `Wait until the session keys of ${name} take over.`
    : `To let the ${goal} finish, give ${name} new session keys: ${rotateKeys}.`;
  return { action: `Do not stop ${standby}. ${repair}`, command: null };
};

/** With distinct keys the holder should have the active keys, and so should the target of a move. */
const checkActiveKeys = (
  { config, lease, reports, running }: Snapshot,
  { nodes }: Evaluation,
  { id, name, holder: isHolder, drain }: NodeView,
): Finding | null => {
  const report = reports[id];
  const holderNode = nodes.find((node) => node.holder);
  const holder = holderNode?.current ?? undefined;
  const found = describeActiveStandby(config, { name, report }, holder);
  if (!lease || isHolder || !found) return null;
  // Baton moves nothing to a drained machine.
  const undo = drain === null ? '' : `${getUndoCommand([{ name }])} && `;
  const advice = { ...found, command: found.command && `${undo}${found.command}` };
  const isSigning = reportsDistress(report, 'KeysActive');
  if (isSigning && seemsToHaveKeys(holder)) return { code: 'TwoSignersRisk', ...advice };
  if (isMidMove(lease) && (isSigning || lease.candidate === id)) return null;
  if (!isSigning) return { code: 'TwoSignersRisk', ...advice };
  const finding = { code: 'StandbySigning', ...advice } as const;
  if (holderNode && lease.phase === 'RELEASED' && running.length > 0) {
    const outlook = `A move is waiting for ${holderNode.name} to sign, and Baton refuses any other until it has ended.`;
    return { ...finding, outlook, ...adviseNewKeys(name, holderNode, 'move') };
  }
  const canReplace = drain !== null && holderNode?.drain === null && holder?.synced === true;
  return canReplace ? { ...finding, ...adviseNewKeys(name, holderNode, 'drain') } : finding;
};

const checkOwnKey = (
  { validator, config, lease, readErrors }: Snapshot,
  { name, holder }: NodeView,
): Finding | null => {
  // Before its first lease, a validator rightly signs with its own key.
  if (!lease && config.custody !== 'gate' && readErrors.malformed === null) return null;
  const repair = `Correct whatever put it there. Then repeat the hand-over, which restarts the validator. On ${name}:`;
  const risk = { code: 'TwoSignersRisk', command: formatHandOver(validator, undefined) } as const;
  if (holder) {
    const happened = `The holder ${name} has its own key again, so no failover is possible.`;
    return { ...risk, happened, action: repair };
  }
  if (!lease) {
    const happened = `${name} has its own key again, so it can sign beside the other nodes.`;
    return { ...risk, happened, action: repair };
  }
  return {
    ...risk,
    happened: `The standby ${name} has its own key, so it can sign beside the holder, and no failover is possible.`,
    action: `If it is gone, run baton node remove ${name} --validator ${validator} --gone. Otherwise take the key from it, on ${name}:`,
  };
};

const checkNode = (snapshot: Snapshot, evaluation: Evaluation, node: NodeView): Finding | null => {
  const report = snapshot.reports[node.id];
  if (!report?.distress || !hasDistressTrait(report, 'risksTwoSigners')) return null;
  if (reportsActiveKeys(report)) return checkActiveKeys(snapshot, evaluation, node);
  if (reportsDistress(report, 'OwnKey')) return checkOwnKey(snapshot, node);
  return {
    code: 'TwoSignersRisk',
    happened: `Two nodes could sign, because the guard of ${node.name} reports: ${endWithPeriod(report.distress)}`,
    action: `Do not start or restart any node until you know the cause. Read the guard's log now, on ${node.name}:`,
    command: getLogCommand(snapshot.validator),
  };
};

export const listSignerRisks = (snapshot: ValidatorSnapshot, evaluation: Evaluation): Finding[] => {
  const { config } = snapshot;
  return evaluation.nodes.flatMap((node) => {
    const finding = config && checkNode({ ...snapshot, config }, evaluation, node);
    return finding ? [{ ...finding, node: node.name }] : [];
  });
};
