import { parseDistressCode, hasDistressTrait } from '../compat/legacy-text.ts';
import { getEndReason } from '../failover/attempts.ts';
import { endWithPeriod, formatDuration } from '../format.ts';
import { getRestartCommand, getUnmaskCommand } from '../guard/installed-facts.ts';
import { getTakeoverWait } from '../guard/takeover-wait.ts';
import { endClaim } from '../safety/lease.ts';
import { hasGivenUp, type NodeReport } from '../safety/report.ts';
import { isMidMove } from '../safety/resumption.ts';
import { checkCouldMove } from './could-move.ts';
import type { DisplayHealth } from './health.ts';
import type { Advice } from './kinds.ts';
import type { NodeView } from './nodes.ts';
import { getOutlook } from './outlook.ts';
import type { ValidatorSnapshot } from './snapshot.ts';

/**
 * A lockout is a state in which Baton itself keeps a validator from signing. Unlike a stopped client
 * or a reboot, it outlasts the operator's maintenance, so no pause silences it.
 */

interface Obstacle {
  readonly text: string;
  /** Set if a new term would not help. */
  readonly command?: string | undefined;
  /** The way out if no new term is possible. */
  readonly lastResort?: Advice | undefined;
}

interface Condition {
  readonly health: DisplayHealth;
  readonly nodes: readonly NodeView[];
}

/** Distress without a known code counts too, if it keeps the gate of a synced node closed. */
const isRefusing = (report: NodeReport): boolean =>
  hasDistressTrait(report, 'refusing') ||
  (report.synced && !report.signing && !hasDistressTrait(report, 'restarting'));

export const restoredTableAdvice = {
  text: 'No key is released until an operator adopts the restored table.',
  command: 'baton adopt-table validators.yaml',
} as const;

export const afterResume = ({ validator, pause }: ValidatorSnapshot, command: string): string =>
  pause ? `baton resume ${validator} && ${command}` : command;

const findRefusal = (snapshot: ValidatorSnapshot, { name, current }: NodeView): Obstacle | null => {
  if (!current?.distress || !isRefusing(current)) return null;
  const { validator, lease } = snapshot;
  const text = `The guard of ${name} does not let it sign: ${endWithPeriod(current.distress)}`;
  const refusal = { text } as const;
  const code = parseDistressCode(current);
  if (code === 'FloorHolds' && lease) {
    return { ...refusal, command: afterResume(snapshot, `baton lower-floor ${validator}`) };
  }
  if (code === 'TableReplaced' && !lease) {
    return { ...refusal, command: `baton gate add ${validator} ${name}` };
  }
  // Every other node would meet the same key.
  if (code === 'KeyInvalid' || code === 'SetKeysNeeded') {
    return { ...refusal, command: `baton doctor ${validator}` };
  }
  // A restart cannot replace the new term that this refusal usually needs.
  if (code === 'GuardRefused' && lease) return refusal;
  const command = getRestartCommand(validator);
  return { ...refusal, lastResort: { text: `Remove that cause. Then, on ${name}:`, command } };
};

export const findUnproven = (
  { validator, reports }: ValidatorSnapshot,
  { id, name, guard }: NodeView,
): Obstacle | null => {
  const report = reports[id];
  // If the previous guard still reports, the one that waits is on a copy of the machine.
  if (guard !== 'silent' || getTakeoverWait(report)?.remainingMs !== null) return null;
  const obstacle = {
    text: `The guard of ${name} has restarted and stays closed, because it cannot rule out a running copy of the machine (NodeUnproven).`,
  } as const;
  if (report?.writer === undefined) return obstacle;
  const lastResort = {
    text: `Start the machine if it is down. Check in the provider's console that no copy of ${name} runs: if one does, two nodes will sign. Only then, on ${name}:`,
    command: `echo ${report.writer} | sudo tee /var/lib/baton/${validator}/ended && ${getRestartCommand(validator)}`,
  };
  return { ...obstacle, lastResort };
};

/** The words before a restart of a silent guard that has restarted already. Null for any other. */
export const describeTakeoverWait = (
  { reports }: ValidatorSnapshot,
  { id, name }: NodeView,
): string | null => {
  const waitMs = getTakeoverWait(reports[id])?.remainingMs;
  if (!waitMs) return null;
  return `The guard of ${name} has restarted, and waits ${formatDuration(waitMs)} more for the previous one. Another restart begins that wait again. Start the machine if it is down. Otherwise, only if the guard stays silent, on ${name}:`;
};

/** @param reason why no other node can take over. */
export const adviseStartingGuard = (
  snapshot: ValidatorSnapshot,
  node: NodeView,
  reason?: string,
): Advice => {
  const why = reason === undefined ? '' : ` ${endWithPeriod(reason)}`;
  const text =
    describeTakeoverWait(snapshot, node) ??
    `The guard of ${node.name} is silent, and no other node can take over.${why} Start the machine if it is down. A fence may have masked the guard. On ${node.name}:`;
  return { text, command: getUnmaskCommand(snapshot.validator) };
};

const findObstacle = (snapshot: ValidatorSnapshot, nodes: readonly NodeView[]): Obstacle | null => {
  const { validator, config, lease, reports, readErrors } = snapshot;
  const holder = nodes.find((node) => node.holder);
  const unproven = holder && findUnproven(snapshot, holder);
  if (snapshot.restored) {
    // A guard must report in the restored table before its node can be fenced.
    return unproven ?? restoredTableAdvice;
  }
  if (config?.custody === 'gate') {
    return nodes.map((node) => findRefusal(snapshot, node)).find(Boolean) ?? null;
  }
  if (config && !lease && readErrors.malformed !== null) {
    if (nodes.some(({ current }) => current?.signing)) return null;
    const text = `No guard opens its gate without the lease: ${endWithPeriod(readErrors.malformed)}`;
    return { text, command: `baton doctor ${validator}` };
  }
  if (!lease || !holder || lease.claim === endClaim) return null;
  if (isMidMove(lease)) {
    const text = `${lease.claim} left term ${lease.term} in ${lease.phase}, which keeps every gate closed.`;
    if (unproven) return unproven;
    if (nodes.some(({ guard }) => guard !== 'silent')) return { text };
    // With no standby left, the move can end only on the holder.
    return { text, lastResort: adviseStartingGuard(snapshot, holder) };
  }
  if (hasGivenUp(reports[holder.id], lease)) {
    const text = `The guard of ${holder.name} has given up term ${lease.term}, and never signs in it again.`;
    if (holder.guard !== 'silent') return { text };
    return { text, lastResort: adviseStartingGuard(snapshot, holder) };
  }
  return unproven ?? findRefusal(snapshot, holder);
};

/** How to get a new term, judged as if the pause had ended. Null if Watch is about to start one. */
const adviseNewTerm = (
  snapshot: ValidatorSnapshot,
  condition: Condition,
  { lastResort }: Obstacle,
): Advice | null => {
  const { validator, lease, pause, frozen } = snapshot;
  if (frozen && lease) return { text: frozen.sentence, command: 'baton breaker' };
  // Only Assess checks which table each guard uses.
  const [last] = snapshot.attempts;
  if (lastResort && last && getEndReason(last) === 'TableReplaced') return lastResort;
  const resumed = { ...snapshot, pause: undefined };
  const { answer, reason, next } = checkCouldMove(resumed, condition.health, condition.nodes);
  if (answer === 'no') {
    const command = afterResume(snapshot, next ?? `baton doctor ${validator}`);
    return lastResort ?? { text: reason, command };
  }
  const outlook = getOutlook(resumed, condition);
  if (outlook?.isAutomatic !== true) {
    const command = afterResume(snapshot, `baton failover ${validator}`);
    const reason = outlook?.message ?? 'Baton starts none by itself.';
    return { text: `It needs a failover. ${reason}`, command };
  }
  const text = 'It needs a failover, which Baton starts when the pause ends.';
  return pause ? { text, command: `baton resume ${validator}` } : null;
};

/** Null if Watch is about to end it. */
export const findLockout = (snapshot: ValidatorSnapshot, condition: Condition): Advice | null => {
  const { health, nodes } = condition;
  if (health === 'healthy' || health === 'inactive') return null;
  if (snapshot.running.length > 0 || snapshot.readErrors.unreachable) return null;
  const obstacle = findObstacle(snapshot, nodes);
  if (!obstacle) return null;
  const { text, command } = obstacle;
  if (command !== undefined) return { text, command };
  const advice = adviseNewTerm(snapshot, condition, obstacle);
  return advice && { text: `${text} ${advice.text}`, command: advice.command };
};
