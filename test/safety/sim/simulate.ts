import { denialMarginMs } from '../../../core/failover/assess/retry.ts';
import { isByWatch, isDenied } from '../../../core/failover/attempts.ts';
import { homeVantage } from '../../../core/watch/shard.ts';
import { amber } from '../../support/core.ts';
import { formatPlannedFault } from './faults/faults.ts';
import { checkLiveness, isRecovered, type Liveness } from './checks/liveness.ts';
import type { Verdict } from './checks/violations.ts';
import { listAttempts } from './on-call.ts';
import { inSandbox } from './operator/sandbox.ts';
import { followAdvice, repair } from './repair.ts';
import { startRogue } from './faults/rogue.ts';
import type { OutageKind, ServiceName } from './faults/service-outages.ts';
import { advance } from './unattended.ts';
import { World, type WorldOptions } from './world.ts';

/**
 * One whole run. Safety is checked throughout. When the faults end, Baton must recover by itself.
 * An operator steps in only if it does not.
 */

export interface PlannedOutage {
  readonly service: ServiceName;
  readonly kind: OutageKind;
  /** It begins when an execution first reaches this state. */
  readonly state: string;
  readonly lengthMs: number;
}

export interface RunOptions extends WorldOptions {
  /** Watch runs during the faults too, and not only after them. */
  readonly watched?: boolean;
  readonly outage?: PlannedOutage;
  /** The machines are virtual ones, whose guards cannot prove that a crash was a reboot. */
  readonly unidentified?: boolean;
  /** The guards' reserve does not help on a full disk. Otherwise the seed decides that. */
  readonly copyOnWrite?: boolean;
}

export interface Outcome {
  readonly violations: readonly string[];
  readonly verdict: Verdict;
  readonly hash: string;
  readonly events: number;
  readonly virtualMs: number;
  readonly lines: readonly string[];
  readonly seen: World['faults']['seen'];
  readonly struck: readonly string[];
  readonly ends: readonly string[];
  readonly signatures: number;
  /** The result of each liveness check. */
  readonly liveness: readonly Liveness[];
}

const minSafetyMs = 7_000;
/** How long the watchers may take to start an execution. */
const unstartedMs = 40_000;
const maxSafetyMs = 120_000;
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

const watch = (world: World): void => {
  if (!world.watchers.has(homeVantage)) world.startWatch(homeVantage, 0);
};

export const planOutage = (
  world: World,
  { service, kind, state, lengthMs }: PlannedOutage,
): void => {
  world.beforeState(state, () => {
    if (world.healing) return;
    world.faults.struck.push(`enter ${state}#1=${service} ${kind}`);
    world.takeAway(service, lengthMs, kind);
  });
};

/** Baton must recover alone. Where it does not, it must recover with an operator's help. */
const requireRecovery = async (world: World): Promise<Liveness[]> => {
  const { scheduler, checker } = world;
  watch(world);
  const results = await checkLiveness({
    scheduler,
    checker,
    inspect: () => [world.inspect()],
    afterEach: () => checker.afterEvent(),
    log: (message) => world.log(message),
  });
  if (checker.isUnsafe || results[0]?.result === 'recovered') return results;
  const advised = await inSandbox(world.random, (folder) => followAdvice(world, folder));
  const wasAdvised = advised > 0 && isRecovered(world.inspect());
  if (wasAdvised) return results.map((result) => ({ ...result, wasAdvised }));
  await repair(world);
  return results;
};

const checkRecovery = async (world: World): Promise<Liveness[]> => {
  const { nextFailure } = world.scenario;
  const first = await requireRecovery(world);
  if (nextFailure === undefined || first[0]?.result !== 'recovered') return first;
  // Watch takes a failure right after a denial of its request for the outage that was denied.
  const last = listAttempts(world).at(-1);
  if (last && isByWatch(last) && isDenied(last)) await advance(world, denialMarginMs);
  world.injectFault(world.lease().holder, nextFailure, 1e9);
  return [...first, ...(await requireRecovery(world))];
};

/** Ends the run. */
export const getOutcome = (world: World, liveness: readonly Liveness[]): Outcome => {
  const { scheduler, checker } = world;
  scheduler.end();
  scheduler.mix(`${checker.signatures} signatures, version ${world.lease().version}`);
  return {
    violations: checker.violations,
    verdict: checker.verdict,
    hash: scheduler.hash,
    events: scheduler.events,
    virtualMs: scheduler.nowMs,
    lines: world.lines,
    seen: world.faults.seen,
    struck: world.faults.struck,
    ends: [...world.states.executions.values()].map(({ status, error }) =>
      status === 'SUCCEEDED' ? status : error,
    ),
    signatures: world.validators.reduce((sum, entry) => sum + entry.checker.signatures, 0),
    liveness,
  };
};

export const simulate = async (options: RunOptions): Promise<Outcome> => {
  const world = new World(options);
  const { scheduler, checker, scenario } = world;
  const afterEach = (): void => {
    checker.afterEvent();
  };
  const isUnsafe = (): boolean => checker.isUnsafe;
  if (options.unidentified) for (const machine of world.machines.values()) machine.identity = null;
  if (options.copyOnWrite)
    for (const { disk } of world.machines.values()) disk.isCopyOnWrite = true;
  begin(world);
  // A start without faults, so that the holder signs before anything happens.
  world.faults.enabled = false;
  await scheduler.run(4_200, isUnsafe, afterEach);
  world.faults.enabled = true;
  scenario.begin(world);
  if (options.watched === true) watch(world);
  if (options.outage) planOutage(world, options.outage);
  const startMs = scheduler.nowMs;
  let quietSinceMs: number | null = null;
  const quiet = (): boolean => {
    const minMs = world.states.executions.size > 0 ? minSafetyMs : unstartedMs;
    const still = !world.states.running && scheduler.nowMs - startMs > minMs;
    quietSinceMs = still ? (quietSinceMs ?? scheduler.nowMs) : null;
    return isUnsafe() || (quietSinceMs !== null && scheduler.nowMs - quietSinceMs > 2_000);
  };
  await scheduler.run(startMs + maxSafetyMs + 2 * world.config.timing.leaseMs, quiet, afterEach);
  world.endFaults();
  const liveness = await checkRecovery(world);
  return getOutcome(world, liveness);
};

/** The flags that replay exactly this run. */
export const replayFlags = ({ seed, scenario, planned = [] }: WorldOptions): string =>
  [
    `--seed ${seed}`,
    `--scenario ${scenario.name}`,
    ...planned.map((fault) => `--fault '${formatPlannedFault(fault)}'`),
  ].join(' ');
