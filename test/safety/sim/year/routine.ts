import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { alertTest } from '../../../../cli/commands/alert-test/alert-test.ts';
import { apply } from '../../../../cli/operations/apply/apply.ts';
import { failover } from '../../../../cli/operations/move/failover.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { isRecovered } from '../checks/liveness.ts';
import { startCommand, startDrain, type Command } from '../machines/commands.ts';
import { jo } from '../operators.ts';
import { advance } from '../unattended.ts';
import type { Year, YearEvent } from './year.ts';

/** The planned work of a year, with the real commands. */

const maxCommandMinutes = 10;
const quickCommandMs = 5_000;

const requireSuccess = ({ ledger, world }: Year, hasSucceeded: boolean): void => {
  if (hasSucceeded || ledger.damages.size > 0) return;
  world.checker.violateLiveness('planned work failed, although nothing has decayed');
};

/** @returns whether it succeeded. */
const finish = async (year: Year, command: Command): Promise<boolean> => {
  await advance(year.world, quickCommandMs, () => command.isOver);
  await year.run(maxCommandMinutes, () => command.isOver);
  command.kill();
  requireSuccess(year, command.exitCode === 0);
  return command.exitCode === 0;
};

export const drainAndReboot: YearEvent = async (year) => {
  const { world } = year;
  await year.operator.repairAll();
  const machine = world.machine(world.lease().holder);
  year.log(`The operator drains ${machine.name}.`);
  const drain = startDrain(world, [machine.name]);
  year.count((await finish(year, drain)) ? 'drains' : 'drainsRefused');
  if (drain.isSafeToReboot) {
    machine.shutDown(() => machine.boot());
    await year.run(1);
  }
  await finish(year, startDrain(world, [machine.name], { undo: true }));
};

/** Applies another policy, restarts every guard as an upgrade does, and renews a term in place. */
export const changeFleet: YearEvent = async (year) => {
  const { world, folder } = year;
  await year.operator.repairAll();
  year.log('The operator changes the policy.');
  const validators = world.validators.map(({ config }) => ({
    ...config,
    policy: { ...config.policy, approvalMs: durationMs(config.policy.approvalMs + 1_000) },
  }));
  const file = join(folder, 'validators.yaml');
  writeFileSync(file, JSON.stringify({ version: 1, validators }));
  world.scheduler.fileUsers += 1;
  const isApplied = await finish(
    year,
    startCommand(world, 'baton apply', (context) => apply(context, file, { yes: true }), jo),
  );
  world.scheduler.fileUsers -= 1;
  year.count(isApplied ? 'changes' : 'changesRefused');
  if (!isApplied) return;
  for (const config of validators) world.validator(config.id).config = config;
  for (const node of world.nodes) node.stopGuard(node.program('systemd'), () => node.startGuard());
  await year.run(1);
  const { term } = world.lease();
  const options = {
    kind: 'switchover',
    inPlace: true,
    reason: 'New policy.',
    wait: false,
  } as const;
  startCommand(world, 'baton switchover --in-place', (context) =>
    failover(context, world.config.id, options),
  );
  const isRenewed = (): boolean => world.lease().term > term && isRecovered(world.inspect());
  await year.run(maxCommandMinutes, isRenewed);
  requireSuccess(year, isRenewed());
};

/** Stands for the weekly schedule. Nobody ever answers it. */
export const sendAlertTest: YearEvent = async (year) => {
  await finish(
    year,
    startCommand(year.world, 'baton alert-test', (context) => alertTest(context, {})),
  );
};
