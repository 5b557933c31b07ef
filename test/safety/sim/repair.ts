import { requireAdviceWorks } from './advice.ts';
import { clearBreaker } from './breaker.ts';
import { isRecovered } from './checks/liveness.ts';
import { jo, robin } from './operators.ts';
import { adoptRestored } from './restore.ts';
import type { SimValidator } from './node/validator.ts';
import type { World } from './world.ts';

/** The operator who repairs what Baton must not or cannot recover by itself. */

const maxRepairMs = 600_000;
const guardStartMs = 1_000;
const operatorPollMs = 4_000;
const patienceMs = 20_000;
const settleMs = 20_000;
const longSettleMs = 36_000;

const listUnhealthy = (world: World): SimValidator[] =>
  world.validators.filter((entry) => !isRecovered(entry.inspect()));
const isHealthy = (world: World): boolean =>
  world.validators.every((entry) => isRecovered(entry.inspect()));

/** They look again once the guards have started, because only then does a guard name its rival. */
const repairMachines = (world: World): void => {
  const heal = (): void => {
    for (const machine of world.nodes) machine.heal();
  };
  heal();
  world.scheduler.after(guardStartMs, 'operator', heal);
};

/**
 * An operator who follows the runbook: if no execution runs and no node signs, request a failover.
 */
const operate = (world: World): void => {
  let idleMs = 0;
  let episode = 0;
  const poll = (): void => {
    if (!world.repairing) return;
    idleMs = world.states.running ? 0 : idleMs + operatorPollMs;
    if (idleMs > patienceMs && idleMs <= patienceMs + operatorPollMs && !isHealthy(world)) {
      // An earlier command may have arrived late, so they check the machines again.
      repairMachines(world);
    }
    // A guard that takes over from a clone needs time. After a few failed tries they wait as long
    // as its log says.
    if (idleMs > patienceMs + (episode % 4 === 3 ? longSettleMs : settleMs) && !isHealthy(world)) {
      idleMs = 0;
      episode += 1;
      const [abandoned] = [...world.states.executions.values()].filter(
        ({ status }) => status === 'ABORTED',
      );
      if (abandoned && episode === 1) {
        world.states.redrive(abandoned);
      } else {
        // They have checked the machines, so a fenced one may take over again.
        for (const entry of listUnhealthy(world)) {
          world.operators
            .readmitAll(robin, entry.config)
            .then(() => clearBreaker(world, robin))
            .then(() => adoptRestored(world, jo))
            .then(() => world.operators.failover('failover', robin, `runbook-${episode}`, entry.id))
            .catch((error: unknown) => {
              world.log(`The failover by hand is refused: ${(error as Error).name}.`);
            });
        }
      }
    }
    world.scheduler.after(operatorPollMs, 'operator', poll);
  };
  poll();
};

/** @returns how many validators sign again because an operator followed Baton's advice. */
export const followAdvice = async (world: World, folder: string): Promise<number> => {
  const { scheduler, checker, operators, lambda } = world;
  const log = (message: string): void => world.log(message);
  const run = { scheduler, checker, afterEach: () => world.afterEvent(), log };
  const listConfigs = () => world.validators.map(({ config }) => config);
  let advised = 0;
  for (const entry of world.validators) {
    const onApplied = (config: SimValidator['config']): void => {
      entry.config = config;
    };
    const desk = {
      operators,
      lambda,
      folder,
      inspect: () => entry.inspect(),
      listConfigs,
      onApplied,
    };
    if (await requireAdviceWorks(run, desk)) advised += 1;
  }
  return advised;
};

/** Repairs every machine and follows the runbook. Every validator must then recover. */
export const repair = async (world: World): Promise<void> => {
  const { scheduler, checker } = world;
  world.log('An operator repairs every machine.');
  world.repairing = true;
  repairMachines(world);
  operate(world);
  const progressed = await scheduler.run(
    scheduler.nowMs + maxRepairMs,
    () => checker.isUnsafe || isHealthy(world),
    () => world.afterEvent(),
  );
  world.repairing = false;
  if (progressed) return;
  checker.violateLiveness(
    `no progress: ${maxRepairMs / 60_000} minutes after everything was repaired nobody signs with the lease HELD`,
  );
};
