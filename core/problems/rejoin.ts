import { reportsClientToStart } from '../compat/legacy-text.ts';
import { getNodeName } from '../config/node-names.ts';
import { isStandbySigning } from '../failover/readiness/distinct-keys.ts';
import { findAwaitedProof } from '../failover/readiness/observations.ts';
import { explainNotReady, moveKinds } from '../failover/readiness/standby.ts';
import { endWithPeriod } from '../format.ts';
import type { RejoinProgress } from '../failover/fencing/quarantine.ts';
import { getRestartCommand, getStartCommand } from '../guard/installed-facts.ts';
import { maySignOnPromises } from '../guard/peer-reliance.ts';
import { getTakeoverWait } from '../guard/takeover-wait.ts';
import type { NodeId, ValidatorId } from '../safety/ids.ts';
import { noRemedy, type Advice, type Remedy } from '../advice.ts';
import { toValidatorState } from './nodes.ts';
import { readmitAction, startClient, startMachine } from './repair-words.ts';
import type { ValidatorSnapshot } from './snapshot.ts';

/** Whether a fenced node becomes a standby again by itself, and what to do if it does not. */

interface RejoinOutlook extends Advice {
  /** It may become a standby without an operator. */
  readonly isExpected: boolean;
}

export interface AbsentNode extends RejoinOutlook {
  readonly validator: ValidatorId;
  readonly name: string;
}

/** Why the node is not ready, apart from its quarantine. */
const explainUnfit = (snapshot: ValidatorSnapshot, node: NodeId): string | null => {
  const { config, readErrors } = snapshot;
  if (!config || readErrors.unreachable) return 'its state could not be read';
  const state = { ...toValidatorState(snapshot, config), quarantined: [] };
  return explainNotReady(state, node, moveKinds.none);
};

/** Baton does not power a machine on. Until Rejoin has run, a fence may keep the guard masked. */
const adviseOnSilence = (
  snapshot: ValidatorSnapshot,
  node: NodeId,
  { isStarted }: RejoinProgress,
): Remedy | null => {
  const { config, validator, reports } = snapshot;
  const silent = config ? toValidatorState(snapshot, config).silent : [];
  if (!silent.includes(node)) return null;
  const name = getNodeName(snapshot, node);
  if (!isStarted) return { action: startMachine(name), command: null };
  const mustKeepRunning =
    Boolean(getTakeoverWait(reports[node])?.remainingMs) ||
    isStandbySigning(reports) ||
    maySignOnPromises({ ...snapshot, silent }, node);
  // A guard that a copy of its machine has displaced runs, and stays silent until it is restarted.
  return mustKeepRunning
    ? {
        action: `${startMachine(name)} If its guard has stopped, on ${name}:`,
        command: getStartCommand(validator),
      }
    : {
        action: `${startMachine(name)} Otherwise, on ${name}:`,
        command: getRestartCommand(validator),
      };
};

export const describeQuarantine = (snapshot: ValidatorSnapshot, node: NodeId): RejoinOutlook => {
  const { validator, pause, frozen } = snapshot;
  const name = getNodeName(snapshot, node);
  const progress = snapshot.rejoins?.[node];
  const obstacle = progress?.obstacle ?? 'it was fenced, and has not shown yet that it works';
  const happened = `${name} is in quarantine: ${endWithPeriod(obstacle)}`;
  const isExpected = progress?.needsOperator === false && !pause && !frozen;
  // A node that works, but on which the rejoin document cannot run, would stay there for good.
  const isStuck = progress?.isStarted === false && explainUnfit(snapshot, node) === null;
  if (isExpected && !isStuck) {
    const outlook = `Baton makes ${name} a standby again once it works.`;
    const remedy =
      progress.obstacle === undefined ? null : adviseOnSilence(snapshot, node, progress);
    // Its guard may have stopped it, as one that could sign with a key of its own.
    const action = reportsClientToStart(snapshot.reports[node]) ? startClient(name) : null;
    return { happened, outlook, ...(remedy ?? { action, command: null }), isExpected };
  }
  return {
    happened,
    outlook: `Baton does not fail over to ${name} until you readmit it.`,
    action: readmitAction(name),
    command: `baton readmit ${validator} ${name}`,
    isExpected,
  };
};

/** Those of these nodes that are neither the holder nor a working standby. */
export const listAbsentNodes = (
  snapshot: ValidatorSnapshot,
  nodes: readonly NodeId[],
): AbsentNode[] => {
  const { validator, lease, quarantined, pause } = snapshot;
  return nodes.flatMap((node): AbsentNode[] => {
    if (node === lease?.holder) return [];
    const name = getNodeName(snapshot, node);
    if (quarantined.includes(node)) {
      return [{ validator, name, ...describeQuarantine(snapshot, node) }];
    }
    const reason = explainUnfit(snapshot, node) ?? findAwaitedProof(snapshot, node);
    if (reason === null) return [];
    const happened = `${name} is not ready: ${endWithPeriod(reason)}`;
    return [{ validator, name, happened, ...noRemedy, isExpected: !pause }];
  });
};
