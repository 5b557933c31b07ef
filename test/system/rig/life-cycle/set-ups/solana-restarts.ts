import assert from 'node:assert/strict';
import { measureEvent } from '../../agave/votes.ts';
import { eventually } from '../eventually.ts';
import type { Machine } from '../machine.ts';
import type { ObservedStep, OwnStep } from '../set-up.ts';
import { findOther } from '../twin.ts';

/** On a main network agave needs many minutes to start, so no step may start it without need. */

const guardUnit = 'baton-guard@sol-1.service';

/** By their roles when the step begins. */
const maxStarts: Partial<Record<ObservedStep['name'], [holder: number, standby: number]>> = {
  'hand over': [1, 1],
  'switch over': [0, 0],
  'switch back': [0, 0],
  'restart the guard': [0, 0],
  'kill the guard': [0, 0],
  'stop and start the guard': [0, 0],
  reboot: [1, 0],
  'crash once': [1, 0],
  'lose power': [0, 0],
  // SSM may still deliver the fence command once the machine is back. Rejoin then starts it again.
  return: [0, 2],
};

const killGuard = async (holder: Machine): Promise<void> => {
  const readPid = (): Promise<string> => holder.must(`systemctl show -P MainPID ${guardUnit}`);
  const killed = await readPid();
  await holder.type(`kill -9 ${killed}`);
  await eventually(async () => {
    assert.notEqual(await readPid(), killed);
    await holder.must(`systemctl is-active ${guardUnit}`);
  });
};

const stopAndStartGuard = async (holder: Machine, identity: string): Promise<void> => {
  const request = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'getIdentity' });
  const isStaked = async (): Promise<boolean> =>
    (await holder.must(`curl -sSf --json '${request}' 127.0.0.1:8899`)).includes(identity);
  await holder.type(`systemctl stop ${guardUnit}`);
  assert(!(await isStaked()), 'the client keeps the staked identity without its guard');
  await holder.type(`systemctl start ${guardUnit}`);
  await eventually(async () => assert(await isStaked(), 'the staked identity is not back'));
};

const toStep = (name: OwnStep['name'], event: (holder: Machine) => Promise<unknown>): OwnStep => ({
  name,
  make: ({ holder, whilePaused }) => whilePaused(() => event(holder)),
});

export const listRestarts = (identity: string): OwnStep[] => [
  toStep('restart the guard', (holder) => holder.type(`systemctl restart ${guardUnit}`)),
  toStep('kill the guard', killGuard),
  toStep('stop and start the guard', (holder) => stopAndStartGuard(holder, identity)),
  toStep('reboot', (holder) => holder.reboot()),
];

/** The slots that a step has cost are only logged. */
export const observeStarts = async (
  { name, holder, machines, take }: ObservedStep,
  log: (text: string) => void,
): Promise<string[]> => {
  const cost = await measureEvent(machines, take);
  log(`COST ${name}: ${JSON.stringify(cost)}`);
  assert.equal(cost.conflicts, 0, 'a vote is out of order');
  return [holder, findOther(holder, machines)].flatMap((machine, role) => {
    const starts = cost.starts[machine.name] ?? NaN;
    const isAllowed = starts <= (maxStarts[name]?.[role] ?? Infinity);
    return isAllowed ? [] : [`the client of ${machine.name} has started ${starts} times`];
  });
};
