import { adoptTable } from '../../../../cli/commands/adopt-table/adopt-table.ts';
import { exportState } from '../../../../cli/commands/export-state/export-state.ts';
import { failover } from '../../../../cli/operations/move/failover.ts';
import { retire } from '../../../../cli/commands/retire/retire.ts';
import { undo } from '../../../../cli/commands/undo/undo.ts';
import { isEnded } from '../../../../core/safety/lease.ts';
import { secondCustodian, writeNewFile } from './commands.ts';
import type { Excursion } from './excursion.ts';
import { firstKey } from './keys.ts';
import { drawOutages } from './outages.ts';
import { formatEntry } from './validators.ts';

/**
 * The steps of an excursion, which are drawn at random. This operator does one thing at a time, and
 * trusts a command that succeeds. The only mistakes are those that Baton promises to catch:
 * overlooking a key that a guard reports, or a signer that the chain shows.
 */

interface Step {
  readonly name: string;
  readonly weight: number;
  readonly isReasonable: (excursion: Excursion) => boolean;
  readonly take: (excursion: Excursion) => unknown;
}

const stepsPerRun = 16;
/** How much less likely a step is each time that it has been taken. */
const repeatFactor = 0.3;
const maxReturnTries = 8;
const retryMs = 5_000;
/** In a restored table, a guard first waits out the report of its predecessor. */
const guardTakeoverMs = 40_000;
const yes = { yes: true };

const typeRetire = (excursion: Excursion, stop: boolean): Promise<boolean> =>
  excursion.type(stop ? 'retire --stop' : 'retire', {
    run: (context) => retire(context, excursion.config.id, { ...yes, stop }),
  });

const typeAttest = (excursion: Excursion): Promise<boolean> => {
  const options = { ...yes, stop: true, attest: 'The provider has terminated its instance.' };
  return excursion.type('retire --stop --attest', {
    by: secondCustodian,
    run: (context) => retire(context, excursion.config.id, options),
  });
};

const typeExportState = async (excursion: Excursion): Promise<void> => {
  const { lease, config, shared } = excursion;
  const isAccepted = await excursion.type('export-state', {
    run: async (context) => {
      const result = await exportState(context, config.id, { format: 'cometbft' });
      excursion.exported = { term: lease.term, state: result.json.watermark };
      return result;
    },
  });
  if (isAccepted && !(excursion.isRetired && isEnded(excursion.lease))) {
    shared.checker.violate('a sign state was exported while a node could still sign');
  }
};

const typeUndo = (excursion: Excursion): Promise<boolean> =>
  excursion.type('undo', { run: (context) => undo(context, excursion.config.id, yes) });

const typeAdoptTable = (excursion: Excursion): Promise<boolean> => {
  const { target, config } = excursion;
  const entry = {
    ...target,
    stack: target.stack.name,
    key: firstKey,
    holder: config.holder.endsWith('amber') ? 'amber' : 'birch',
    maxPerDay: config.policy.maxPerDay,
  } as const;
  const validators = [formatEntry(entry, target.policy)];
  const file = writeNewFile(target, JSON.stringify({ version: 1, validators }));
  return excursion.type('adopt-table', { run: (context) => adoptTable(context, file, yes) });
};

const typeFailover = async (excursion: Excursion): Promise<void> => {
  const options = { kind: 'failover', reason: 'Back to Baton.', wait: false } as const;
  await excursion.type('failover', {
    run: (context) => failover(context, excursion.config.id, options),
  });
  await excursion.waitUntil(() => excursion.isAtRest);
};

const restartGuards = ({ nodes, operator }: Excursion): Promise<void> => {
  for (const node of nodes) node.killGuard();
  return operator.sleep(guardTakeoverMs);
};

const awaitsProof = ({ isRetired, lease }: Excursion): boolean =>
  isRetired && lease.phase === 'FENCING';

const hasAllNodes = ({ nodes }: Excursion): boolean => nodes.every(({ destroyed }) => !destroyed);

/** The lease has ended, or nothing moves it and the operator has stopped the holder's validator. */
const mayInstallKey = (excursion: Excursion): boolean => {
  const { keyMachine, isAtRest, isRetired, lease, holder, exportedState } = excursion;
  if (keyMachine || !isAtRest) return false;
  return isEnded(lease) ? exportedState !== null : isRetired && holder.nodeDisabled;
};

/** Baton cannot know of a key file on an outside machine that does not sign. */
const hasHiddenKey = (excursion: Excursion): boolean =>
  excursion.keyMachine === excursion.outside && !excursion.signsSteadily(excursion.outside);

const leavingSteps: readonly Step[] = [
  {
    name: 'retire',
    weight: 5,
    isReasonable: ({ isInService, keyMachine }) => isInService && !keyMachine,
    take: (excursion) => typeRetire(excursion, false),
  },
  {
    name: 'end the lease',
    weight: 2.5,
    isReasonable: ({ needsAdoption, lease, holder, keyMachine }) =>
      !needsAdoption && !keyMachine && !isEnded(lease) && holder.reachable,
    take: (excursion) => typeRetire(excursion, true),
  },
  {
    name: 'end the lease of a holder that is cut off from AWS',
    weight: 5,
    isReasonable: (excursion) =>
      excursion.config.policy.onControlPlaneLoss === 'hold' &&
      excursion.isInService &&
      excursion.lease.phase === 'HELD' &&
      !excursion.keyMachine,
    take: (excursion) => {
      excursion.holder.host.line = { out: false, back: false };
      return typeRetire(excursion, true);
    },
  },
  {
    name: 'mistake the holder for lost',
    weight: 16,
    isReasonable: (excursion) =>
      awaitsProof(excursion) && excursion.signsSteadily(excursion.holder),
    take: async (excursion) => {
      const { holder, shared } = excursion;
      await typeAttest(excursion);
      if (isEnded(excursion.lease) && holder.canSign()) {
        shared.checker.violate(`the lease has ended while ${holder.name} signs`);
      }
    },
  },
  {
    name: 'repair the holder',
    weight: 1,
    isReasonable: ({ holder }) => !holder.reachable && !holder.destroyed,
    take: ({ holder }) => holder.heal(),
  },
  {
    name: 'terminate the holder',
    weight: 2,
    isReasonable: (excursion) =>
      awaitsProof(excursion) &&
      !excursion.standby.destroyed &&
      // There would be no return: the manual has such a validator renamed.
      !excursion.reportsOwnKey(excursion.holder) &&
      // The failover after the return needs a proof of its own.
      excursion.config.policy.evidence.includes('attested'),
    take: (excursion) => {
      excursion.holder.destroyed = true;
      excursion.holder.pullPlug();
      return typeAttest(excursion);
    },
  },
  {
    name: "stop the holder's validator, but not its guard",
    weight: 12,
    isReasonable: ({ isRetired, lease, holder }) =>
      isRetired && lease.phase === 'HELD' && holder.reachable && !holder.nodeDisabled,
    take: ({ holder }) => holder.disableNode(),
  },
  {
    name: 'export the sign state',
    weight: 8,
    isReasonable: ({ isRetired, lease, keyMachine, exportedState }) =>
      (isRetired || isEnded(lease)) && !keyMachine && exportedState === null,
    take: typeExportState,
  },
  {
    name: 'hand back',
    weight: 8,
    isReasonable: (excursion) =>
      mayInstallKey(excursion) && isEnded(excursion.lease) && excursion.holder.reachable,
    take: (excursion) => excursion.installKey(excursion.holder),
  },
  {
    name: 'install the key on the standby',
    weight: 12,
    isReasonable: (excursion) => mayInstallKey(excursion) && excursion.standby.reachable,
    take: (excursion) => excursion.installKey(excursion.standby),
  },
  {
    name: 'leave again before the failover, on the standby',
    weight: 20,
    isReasonable: (excursion) =>
      excursion.isInService && mayInstallKey(excursion) && excursion.standby.reachable,
    take: (excursion) => excursion.installKey(excursion.standby),
  },
  {
    name: 'install the key outside',
    weight: 12,
    isReasonable: (excursion) => mayInstallKey(excursion) && excursion.isRetired,
    take: (excursion) => excursion.installKey(excursion.outside),
  },
];

const clientSteps: readonly Step[] = [
  {
    name: 'stop the client',
    weight: 2.5,
    isReasonable: ({ keyMachine }) => keyMachine?.nodeDisabled === false,
    take: ({ keyMachine }) => keyMachine?.disableNode(),
  },
  {
    name: 'start the client',
    weight: 2,
    isReasonable: ({ keyMachine }) => keyMachine?.nodeDisabled === true,
    take: (excursion) => excursion.keyMachine && excursion.startClient(excursion.keyMachine),
  },
];

const returningSteps: readonly Step[] = [
  {
    name: 'hand over',
    weight: 1.5,
    isReasonable: ({ keyMachine }) => keyMachine?.reachable === true,
    take: (excursion) => excursion.keyMachine && excursion.removeKey(excursion.keyMachine),
  },
  {
    name: 'undo',
    weight: 2,
    isReasonable: ({ isRetired, keyMachine, lease }) =>
      isRetired && !keyMachine && lease.phase !== 'FENCING',
    take: typeUndo,
  },
  {
    name: 'undo, overlooking the key file',
    weight: 6,
    isReasonable: (excursion) =>
      excursion.isRetired && excursion.keyMachine !== undefined && !hasHiddenKey(excursion),
    take: typeUndo,
  },
  {
    name: 'stop the client on its node, and undo',
    weight: 12,
    isReasonable: ({ isRetired, nodes }) => isRetired && nodes.some(({ ownKey }) => ownKey),
    take: (excursion) => {
      excursion.keyMachine?.disableNode();
      return typeUndo(excursion);
    },
  },
  {
    name: 'undo, although the state is exported',
    weight: 20,
    isReasonable: (excursion) =>
      excursion.isRetired && isEnded(excursion.lease) && mayInstallKey(excursion),
    take: typeUndo,
  },
  {
    name: 'restore the table from before the retirement',
    weight: 0.7,
    isReasonable: (excursion) =>
      excursion.isRetired &&
      excursion.keyMachine !== undefined &&
      !hasHiddenKey(excursion) &&
      hasAllNodes(excursion) &&
      !excursion.target.stack.table.restored,
    take: ({ target, backup }) => target.stack.table.restore(backup.items, backup.atMs),
  },
  {
    name: 'restart the guards',
    weight: 3,
    isReasonable: ({ needsAdoption }) => needsAdoption,
    take: restartGuards,
  },
  {
    name: 'adopt the table',
    weight: 10,
    isReasonable: (excursion) => excursion.needsAdoption && !hasHiddenKey(excursion),
    take: async (excursion) => {
      if (await typeAdoptTable(excursion)) await excursion.operator.sleep(guardTakeoverMs);
    },
  },
  {
    name: "start the holder's validator",
    weight: 10,
    isReasonable: ({ isInService, holder }) => isInService && holder.nodeDisabled && !holder.ownKey,
    take: ({ holder }) => holder.enableNode(),
  },
  {
    name: 'fail over',
    weight: 4,
    isReasonable: ({ isInService, holder }) =>
      isInService && (holder.ownKey !== null || !holder.canSign()),
    take: typeFailover,
  },
];

export const steps: readonly Step[] = [...leavingSteps, ...clientSteps, ...returningSteps];

export const wander = async (excursion: Excursion): Promise<void> => {
  const { shared, operator, config } = excursion;
  const { random, log } = shared;
  await excursion.waitUntil(() => excursion.nodes.length === config.nodes.length);
  if (excursion.hasOutages) drawOutages({ ...shared, machines: excursion.nodes }, 40_000);
  const choices = steps.map((step) => ({ ...step }));
  for (let count = 0; count < stepsPerRun; count += 1) {
    await operator.sleep(random.between(500, 4_000));
    const reasonable = choices.filter(({ isReasonable }) => isReasonable(excursion));
    if (reasonable.length === 0) continue;
    const step = random.weighted(reasonable);
    step.weight *= repeatFactor;
    log(`Step: ${step.name}.`);
    await step.take(excursion);
  }
};

/** From wherever the steps have led, the operator repairs the machines and follows the manual. */
export const comeBack = async (excursion: Excursion): Promise<void> => {
  const { shared, operator, keyMachine, nodes } = excursion;
  const { stack } = excursion.target;
  shared.log('The operator comes back.');
  shared.faults.enabled = false;
  for (const node of nodes) node.heal();
  if (keyMachine) {
    if (excursion.isInService) await typeFailover(excursion);
    // A client that was only stopped would have started again some day.
    keyMachine.enableNode();
    await operator.sleep(1_000);
    await excursion.removeKey(keyMachine);
  }
  for (const node of nodes) node.enableNode();
  if (stack.table.restored) await restartGuards(excursion);
  const isBack = (): boolean =>
    excursion.isInService && excursion.lease.phase === 'HELD' && excursion.holder.canSign();
  stack.isRepairing = true;
  for (let tries = 0; tries < maxReturnTries && !isBack(); tries += 1) {
    // Most runs have no schedules, but a real stack's sweep ends the quarantine of a healthy node.
    if (tries > 0) void stack.lambda.invoke('Rejoin', { sweep: true }, undefined);
    await operator.sleep(tries * retryMs);
    for (const node of nodes) node.heal();
    if (awaitsProof(excursion) && excursion.holder.destroyed) await typeAttest(excursion);
    if (excursion.needsAdoption) await typeAdoptTable(excursion);
    if (excursion.isRetired) await typeUndo(excursion);
    if (excursion.isInService && !isBack()) await typeFailover(excursion);
  }
  stack.isRepairing = false;
};
