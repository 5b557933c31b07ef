import {
  hasDistressTrait,
  parseDistressCode,
  reportsClientToStart,
  reportsDistress,
  reportsNodeFault,
} from '../compat/legacy-text.ts';
import type { ValidatorConfig } from '../config/config.ts';
import { getNodeName } from '../config/node-names.ts';
import { getReadiness, moveKinds } from '../failover/readiness/standby.ts';
import { endWithPeriod } from '../format.ts';
import type { NodeId } from '../safety/ids.ts';
import type { NodeReport } from '../safety/report.ts';
import { noRemedy, type Remedy } from '../advice.ts';
import { toValidatorState, type NodeView } from './nodes.ts';
import { describeQuarantine } from './rejoin.ts';
import { followReport, startClient, startMachine } from './repair-words.ts';
import type { ValidatorSnapshot } from './snapshot.ts';

/** How an operator repairs a node whose fault Baton knows. */

/** Null if its guard reports nothing. */
export const describeFault = ({ name, guard, current }: NodeView): string | null => {
  if (guard === 'silent') return `${name} does not respond.`;
  const distress = current?.distress;
  return distress ? `The guard of ${name} reports: ${endWithPeriod(distress)}` : null;
};

/** For the fault that its guard reports. Null if the node waits for an operator or its client. */
const adviseOnDistress = (name: string, report: NodeReport | undefined): string | null => {
  if (reportsClientToStart(report)) return startClient(name);
  if (reportsDistress(report, 'Starting')) {
    return `Wait for the client on ${name} to start, and repair it if it does not.`;
  }
  if (report?.distress && parseDistressCode(report) === null) {
    return `Wait for ${name}, which goes on by itself once that has passed.`;
  }
  return hasDistressTrait(report, 'waiting') ? null : followReport(name);
};

/** For the holder or a member. Null if its guard knows of no fault. */
export const adviseOnSigner = ({ name, guard, current }: NodeView): string | null => {
  if (guard === 'silent') return startMachine(name);
  return current && reportsNodeFault(current) ? adviseOnDistress(name, current) : null;
};

const catchUp = (name: string): string =>
  `Wait for the client on ${name} to catch up, and repair it if it does not.`;

/** By the precondition that the standby fails. */
const standbyRepairs: Readonly<
  Record<string, (name: string, report: NodeReport | undefined) => string | null>
> = {
  reported: (name) => `Install the guard on ${name}, and start it.`,
  distress: adviseOnDistress,
  synced: catchUp,
  height: catchUp,
  lag: catchUp,
  progress: (name) => `Give ${name} a client that can follow the chain past that height.`,
  disk: (name) => `Free some disk space on ${name}.`,
  build: () => 'Bring all guards to the same release.',
  observed: followReport,
  keys: (name, report) =>
    reportsDistress(report, 'KeysPending')
      ? `Wait until the session keys of ${name} take over.`
      : `To let ${name} take over, give it new session keys as described above.`,
};

export interface StandbyRemedy extends Remedy {
  /** Its guard is silent, and its machine is probably off. */
  readonly isSilent: boolean;
}

/** What makes this standby ready. No remedy if it is ready, or soon will be by itself. */
export const adviseOnStandby = (
  snapshot: ValidatorSnapshot,
  config: ValidatorConfig,
  node: NodeId,
): StandbyRemedy => {
  const name = getNodeName(snapshot, node);
  const state = toValidatorState(snapshot, config);
  const { preconditions, reason, unavailable } = getReadiness(state, node, moveKinds.manual);
  const gate = preconditions.find(({ why }) => why !== null && why === reason)?.gate ?? '';
  const isSilent = !unavailable && state.silent.includes(node);
  if (unavailable) {
    const { code, next } = unavailable;
    if (code !== 'Drained') return { action: next, command: null, isSilent };
    const action = `Once the work on the machine of ${name} is over, end its drain:`;
    return { action, command: next, isSilent };
  }
  if (gate === 'quarantine') {
    const { action, command } = describeQuarantine(snapshot, node);
    return { action, command, isSilent };
  }
  if (gate === 'alive') return { action: startMachine(name), command: null, isSilent };
  const repair = standbyRepairs[gate]?.(name, state.reports[node]);
  if (!repair) return { ...noRemedy, isSilent };
  return { action: repair, command: `baton doctor ${config.id}`, isSilent };
};
