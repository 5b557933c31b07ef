import { isListOver } from '../drain-requests.ts';
import { homeVantage } from '../../../../core/watch/shard.ts';
import type { FleetNode } from '../fleet.ts';
import { injectHostFault } from '../faults/host-faults.ts';
import { startDrain, startReturn } from './commands.ts';
import { lateOrderScenarios } from './late-orders.ts';
import type { MachineScenario, Stage } from './stage.ts';

/** What happens to machines that hold several validators. Each scenario ends with all signing. */

const amber = { name: 'amber', priority: 10 };
const on = (...nodes: readonly FleetNode[]): MachineScenario['fleet'] => ({ nodes: () => nodes });

/** Runs a drain of amber with a disturbance, and checks that it needs one approval. */
const drainDespite = async (stage: Stage, disturb: () => Promise<void>): Promise<void> => {
  const command = startDrain(stage.world, ['amber']);
  await disturb();
  await stage.finish(command);
  stage.expectIfCalm('safe to reboot', command.isSafeToReboot, true);
  stage.expectIfCalm('requests for approval', stage.countRequests(), 1);
  stage.expectIfCalm('pages', stage.countPages(), 0);
  await stage.recover();
  await stage.drainAgain('amber');
};

const drainUndisturbed = (stage: Stage): Promise<void> => drainDespite(stage, async () => {});

const killCommand = async (stage: Stage): Promise<void> => {
  const { world, random } = stage;
  const command = startDrain(world, ['amber']);
  // Sometimes while it plans or sends its request.
  if (random.chance(0.3) && !stage.isCalm) await stage.wait(random.between(0, 1_000));
  else await stage.waitForMiddle();
  command.kill();
  await stage.wait(90_000, () => world.published.some(isListOver));
  stage.expectIfCalm('validators left on amber', stage.countHeldBy('amber'), 0);
  await stage.recover();
  await stage.drainAgain('amber');
  stage.expectIfCalm('requests for approval', stage.countRequests(), 1);
};

const killCommandAndTarget = async (stage: Stage): Promise<void> => {
  const command = startDrain(stage.world, ['amber']);
  await stage.waitForMiddle();
  command.kill();
  stage.expectIfCalm('requests for approval', stage.countRequests(), 1);
  stage.kill('birch');
  await stage.wait(stage.random.between(10_000, 40_000));
  await stage.recover();
  await stage.drainAgain('amber');
};

/** Each new watcher takes over from the running one, and some die soon after. */
const disturbWatch = async (stage: Stage): Promise<void> => {
  const { world, random } = stage;
  if (random.chance(0.5)) world.startWatch('away', 0);
  for (let restart = 0; restart < 5; restart += 1) {
    await stage.wait(random.between(500, 7_000));
    const fault = random.pick(['slow', 'twice', 'crash', 'zombie']);
    world.log(`Watch is started again (${fault}).`);
    void world.lambda.invoke('Watch', { vantage: homeVantage }, fault);
  }
};

const rebootSource = async (stage: Stage): Promise<void> => {
  const { world } = stage;
  await drainUndisturbed(stage);
  await stage.wait(10_000);
  const source = stage.machine('amber');
  const fromMs = world.scheduler.nowMs;
  const executions = world.states.executions.size;
  source.shutDown(() => undefined);
  for (let minute = 0; minute < 3; minute += 1) {
    void world.lambda.invoke('Survey', {}, undefined);
    await stage.wait(minute < 2 ? 60_000 : 20_000);
    if (minute === 1) source.boot();
  }
  stage.expectIfCalm('pages during the reboot', stage.countPages(fromMs), 0);
  stage.expectIfCalm('executions during the reboot', world.states.executions.size, executions);
  // Even a validator that is down moves there only with an approval that names the drain.
  const node = world.validators[0].machines.get(world.lease().holder);
  if (node) injectHostFault(node, 'killNode', 40_000);
  await stage.wait(45_000);
  await stage.recover();
};

const undoAndReturn = async (stage: Stage): Promise<void> => {
  const { world, random } = stage;
  const command = startDrain(world, ['amber']);
  if (random.chance(0.5)) await stage.waitForMiddle();
  else await stage.finish(command);
  await stage.finish(startDrain(world, ['amber'], { undo: true }));
  await stage.finish(command);
  await stage.wait(15_000);
  const away = stage.countHeldBy('birch');
  await stage.wait(15_000);
  stage.expectIfCalm('validators on birch after the undo', stage.countHeldBy('birch'), away);
  await stage.finish(startReturn(world));
  stage.expectIfCalm('validators on birch after the return', stage.countHeldBy('birch'), 0);
  stage.expectIfCalm('requests for approval', stage.countRequests(), 2);
  await stage.recover();
};

const loseMachine = async (stage: Stage): Promise<void> => {
  injectHostFault(stage.machine('amber'), 'crash', 0);
  await stage.wait(90_000, () => stage.world.states.executions.size > 0);
  await stage.wait(60_000, () => !stage.world.states.running);
  await stage.recover();
  stage.expectIfCalm('validators left on amber', stage.countHeldBy('amber'), 0);
  stage.expectIfCalm('pages', stage.countPages(), 1);
  stage.expectIfCalm('requests for approval', stage.countRequests(), 1);
  stage.expectIfCalm('power orders', stage.powerOrders, 1);
};

/** Every holder fails at the same instant, and all prefer the spare that has room for two. */
const competeForSpare = async (stage: Stage): Promise<void> => {
  for (const entry of stage.world.validators) {
    const holder = entry.machines.get(entry.lease().holder);
    if (holder) injectHostFault(holder, 'killNode', 1e9);
  }
  await stage.wait(40_000);
  await stage.recover();
  stage.expectIfCalm('validators on birch', stage.countHeldBy('birch'), 2);
  stage.expectIfCalm('validators on cedar', stage.countHeldBy('cedar'), 3);
};

export const machineScenarios: readonly MachineScenario[] = [
  { name: 'drain', fleet: on(amber, 'birch'), run: drainUndisturbed },
  { name: 'command-killed', fleet: on(amber, 'birch'), run: killCommand },
  { name: 'target-killed', fleet: on(amber, 'birch'), run: killCommandAndTarget },
  {
    name: 'target-killed-with-spare',
    fleet: on(amber, { name: 'birch', priority: 5 }, 'cedar'),
    run: killCommandAndTarget,
  },
  {
    name: 'watch-restarted',
    fleet: on(amber, 'birch'),
    run: (stage) => drainDespite(stage, () => disturbWatch(stage)),
  },
  { name: 'reboot', fleet: on(amber, 'birch'), run: rebootSource },
  { name: 'return', fleet: on(amber, 'birch'), run: undoAndReturn },
  { name: 'lost-machine', fleet: on(amber, 'birch'), run: loseMachine },
  {
    name: 'capacity',
    validators: 5,
    fleet: {
      mode: 'auto',
      nodes: (index) => [
        `own-${index + 1}`,
        { name: 'birch', priority: 5, capacity: 2 },
        { name: 'cedar', capacity: 3 },
      ],
    },
    run: competeForSpare,
  },
  ...lateOrderScenarios,
];
