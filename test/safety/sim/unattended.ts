import type { ValidatorConfig } from '../../../core/config/config.ts';
import { homeVantage } from '../../../core/watch/shard.ts';
import { buildInitConfig } from './init-config.ts';
import { getScenario } from './scenarios.ts';
import { World, type WorldOptions } from './world.ts';

/**
 * A deployment as `baton init` configures it, with Watch on its schedule. Operators approve what
 * Baton requests, and repair nothing.
 */

export const approveAfterMs = 300_000;
/** Long enough for the guards to slow down to their steady pace. */
const warmUpMs = 70_000;
const scheduleMs = 60_000;

export interface UnattendedOptions extends Pick<WorldOptions, 'planned' | 'onCall' | 'switches'> {
  readonly mode: 'auto' | 'approve';
  readonly seed?: number;
  /** An operator stops the holder and attests, when Baton asks for that. */
  readonly attests?: boolean;
  /** Changes what `baton init` wrote. */
  readonly configure?: (config: ValidatorConfig) => ValidatorConfig;
  /** Runs before the machines boot. */
  readonly prepare?: (world: World) => void;
}

export const createUnattended = async (options: UnattendedOptions): Promise<World> => {
  const {
    mode,
    seed = 1,
    configure = (config) => config,
    prepare,
    attests = false,
    ...rest
  } = options;
  const config = configure(await buildInitConfig(mode));
  const scenario = {
    ...getScenario('watched'),
    mode,
    config,
    attests,
    approveAfterMs,
    begin: () => {},
  };
  // No duty is requested late, so that each missed one has a cause.
  const world = new World({
    ...rest,
    seed,
    scenario,
    switches: { lateDutyChance: 0, ...rest.switches },
  });
  prepare?.(world);
  return world;
};

/** Lets time pass, with the checker on. Returns early once `isOver` is true. */
export const advance = async (
  world: World,
  lengthMs: number,
  isOver: () => boolean = () => false,
): Promise<void> => {
  await world.scheduler.run(world.scheduler.nowMs + lengthMs, isOver, () => {
    world.afterEvent();
  });
};

/** Returns a world in its steady state, at a random moment of Watch's minute. */
export const startUnattended = async (options: UnattendedOptions): Promise<World> => {
  const world = await createUnattended(options);
  for (const machine of world.machines.values()) machine.boot();
  world.chain.start();
  world.startWatch(homeVantage, world.random.between(0, scheduleMs));
  await advance(world, warmUpMs + world.random.between(0, 5_000));
  return world;
};

/** Runs `begin` in the steady state, and measures the time without a signature after it. */
export const runUnattended = async (
  options: UnattendedOptions & { readonly begin: (world: World) => void },
  lengthMs: number,
): Promise<{ world: World; downtimeMs: number; isSigning: boolean }> => {
  const { begin, ...rest } = options;
  const world = await startUnattended(rest);
  const fromMs = world.scheduler.nowMs;
  begin(world);
  await advance(world, lengthMs);
  world.scheduler.end();
  const { nowMs } = world.scheduler;
  return {
    world,
    downtimeMs: world.signatures.getDowntimeMs(fromMs, nowMs),
    isSigning: world.signatures.isSigning(nowMs),
  };
};
