import { clearBreaker } from './breaker.ts';
import { formatPlannedFault } from './faults.ts';
import { jo, robin } from './operators.ts';
import { adoptRestored } from './restore.ts';
import { startRogue } from './rogue.ts';
import { amber } from '../../support/core.ts';
import { World, type WorldOptions } from './world.ts';

/**
 * One whole run. Safety is checked under faults. Then everything is repaired, and progress is
 * required.
 */

export interface Outcome {
  readonly violations: readonly string[];
  readonly hash: string;
  readonly events: number;
  readonly virtualMs: number;
  readonly lines: readonly string[];
  readonly seen: World['faults']['seen'];
  readonly struck: readonly string[];
  readonly ends: readonly string[];
  readonly signatures: number;
}

const minSafetyMs = 7_000;
/** How long the watchers may take to start an execution. */
const unstartedMs = 40_000;
const maxSafetyMs = 120_000;
/** How long operators may take, once everything is repaired. */
const progressMs = 600_000;
const operatorPollMs = 4_000;
const patienceMs = 20_000;
const settleMs = 20_000;
const longSettleMs = 36_000;
const freshBlocks = 3;

/** True if the lease is HELD, its holder signs, and no execution is running. */
const isHealthy = (world: World): boolean => {
  if (world.states.running) return false;
  const { phase, holder } = world.lease();
  if (phase !== 'HELD') return false;
  const { head } = world.chain;
  const machine = world.machine(holder);
  const signs = Array.from({ length: freshBlocks }, (_, index) =>
    world.chain.getSigner(head - index),
  ).includes(machine.name);
  return signs && machine.canSign();
};

const heal = (world: World): void => {
  world.log('Everything is healed.');
  world.healing = true;
  world.faults.enabled = false;
  world.removeCopy();
  for (const machine of world.machines.values()) machine.heal();
};

/**
 * An operator who follows the runbook: if no execution runs and no node signs, request a failover.
 */
const operate = (world: World): void => {
  let idleMs = 0;
  let episode = 0;
  const poll = (): void => {
    idleMs = world.states.running ? 0 : idleMs + operatorPollMs;
    if (idleMs > patienceMs && idleMs <= patienceMs + operatorPollMs && !isHealthy(world)) {
      // An earlier command may have arrived late, so they check the machines again.
      for (const machine of world.machines.values()) machine.heal();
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
        world.operators
          .readmitAll(robin)
          .then(() => clearBreaker(world, robin))
          .then(() => adoptRestored(world, jo))
          .then(() => world.operators.failover('failover', robin, `runbook-${episode}`))
          .catch((error: unknown) => {
            world.log(`The failover by hand is refused: ${(error as Error).name}.`);
          });
      }
    }
    world.scheduler.after(operatorPollMs, 'operator', poll);
  };
  poll();
};

const begin = (world: World): void => {
  const { scenario, switches } = world;
  for (const machine of world.machines.values()) machine.boot();
  world.chain.start();
  const liar = [...world.machines.values()].at(-1);
  if (scenario.liar && liar) startRogue(world, liar, false);
  if (switches.activeLies) {
    world.machine(amber).liesAboutStop = true;
    startRogue(world, world.machine(amber), true);
  }
};

export const simulate = async (options: WorldOptions): Promise<Outcome> => {
  const world = new World(options);
  const { scheduler, checker, scenario } = world;
  const afterEach = (): void => {
    checker.afterEvent();
  };
  const hasViolation = (): boolean => checker.violations.length > 0;
  begin(world);
  // A start without faults, so that the holder signs before anything happens.
  world.faults.enabled = false;
  await scheduler.run(4_200, hasViolation, afterEach);
  world.faults.enabled = true;
  scenario.begin(world);
  const startMs = scheduler.nowMs;
  let quietSinceMs: number | null = null;
  const quiet = (): boolean => {
    const minMs = world.states.executions.size > 0 ? minSafetyMs : unstartedMs;
    const still = !world.states.running && scheduler.nowMs - startMs > minMs;
    quietSinceMs = still ? (quietSinceMs ?? scheduler.nowMs) : null;
    return hasViolation() || (quietSinceMs !== null && scheduler.nowMs - quietSinceMs > 2_000);
  };
  await scheduler.run(startMs + maxSafetyMs + 2 * world.config.timing.leaseMs, quiet, afterEach);
  heal(world);
  operate(world);
  const progressed = await scheduler.run(
    scheduler.nowMs + progressMs,
    () => hasViolation() || isHealthy(world),
    afterEach,
  );
  if (!progressed) {
    checker.violate(
      `no progress: ${progressMs / 60_000} minutes after everything was healed nobody signs with the lease HELD`,
    );
  }
  scheduler.end();
  scheduler.mix(`${checker.signatures} signatures, version ${world.lease().version}`);
  return {
    violations: checker.violations,
    hash: scheduler.hash,
    events: scheduler.events,
    virtualMs: scheduler.nowMs,
    lines: world.lines,
    seen: world.faults.seen,
    struck: world.faults.struck,
    ends: [...world.states.executions.values()].map(({ status, error }) =>
      status === 'SUCCEEDED' ? status : error,
    ),
    signatures: checker.signatures,
  };
};

/** The flags that replay exactly this run. */
export const replayFlags = ({ seed, scenario, planned = [] }: WorldOptions): string =>
  [
    `--seed ${seed}`,
    `--scenario ${scenario.name}`,
    ...planned.map((fault) => `--fault '${formatPlannedFault(fault)}'`),
  ].join(' ');
