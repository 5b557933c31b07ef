import type { OnCall } from '../cloud/clients.ts';
import { startFleet } from '../fleet.ts';
import { inSandbox } from '../operator/sandbox.ts';
import { Prng } from '../prng.ts';
import { getOutcome, planOutage, type Outcome } from '../simulate.ts';
import { drawChances, drawOutage } from '../faults/swarm.ts';
import { createMachineChecker } from './checker.ts';
import { machineScenarios } from './scenarios.ts';
import { Stage, type MachineScenario } from './stage.ts';

/**
 * One run with several validators on shared machines. Consecutive seeds take the scenarios in turn,
 * and each draws its fleet's size and its faults.
 */

export interface MachineRunOptions {
  readonly seed: number;
  readonly scenario?: string | undefined;
  readonly validators?: number | undefined;
  /** Injects no random faults. */
  readonly isCalm?: boolean | undefined;
  readonly onCall?: OnCall;
}

/** A different stream from the run's own, which starts from the same seed. */
const planStream = 0xf1ee;
/** Small fleets cost less, so more faults can be tried. */
const fleetSizes = [2, 3, 4, 12];

const selectScenario = ({ seed, scenario: name }: MachineRunOptions): MachineScenario => {
  const found =
    name === undefined
      ? machineScenarios[(seed - 1) % machineScenarios.length]
      : machineScenarios.find((scenario) => scenario.name === name);
  if (found) return found;
  const known = machineScenarios.map((scenario) => scenario.name).join(', ');
  throw new Error(`there is no scenario ${name ?? `for seed ${seed}`}; choose one of ${known}`);
};

/** Each execution draws its own faults, so at full rate a large fleet would never finish a wave. */
const scaleChances = (
  chances: Record<string, number>,
  validators: number,
  rate = 1,
): Record<string, number> =>
  Object.fromEntries(
    Object.entries(chances).map(([name, chance]) => [
      name,
      rate * (name.startsWith('state.') ? chance / validators : chance),
    ]),
  );

const simulate = async (
  options: MachineRunOptions,
  random: Prng,
  folder: string,
): Promise<Outcome> => {
  const { seed, isCalm = false } = options;
  const scenario = selectScenario(options);
  const size = random.pick(fleetSizes);
  const validators = scenario.validators ?? options.validators ?? size;
  const chances = scaleChances(drawChances(random), validators, scenario.faultRate);
  const outage = random.chance(0.25) ? drawOutage(random) : null;
  let stage: Stage | undefined = undefined;
  const world = await startFleet({
    ...(typeof scenario.fleet === 'function' ? scenario.fleet(random) : scenario.fleet),
    seed,
    validators,
    ...(isCalm ? { switches: { lateDutyChance: 0 } } : { chances }),
    onCall: (call) => {
      options.onCall?.(call);
      if (call.action !== 'StopInstances' || !stage) return;
      if (stage.world.machine(String(call.input['InstanceIds'])).power === 'running')
        stage.powerOrders += 1;
    },
  });
  stage = new Stage(world, random, isCalm, folder);
  world.writeListeners.push(
    createMachineChecker(world.table, [...world.hosts.values()], (description) => {
      world.checker.violate(description);
    }),
  );
  if (outage && !isCalm) planOutage(world, outage);
  world.log(`Scenario ${scenario.name}, with ${validators} validators.`);
  await scenario.run(stage);
  // The last drain has moved validators since the faults ended.
  if (!world.checker.isUnsafe) await stage.recover();
  return getOutcome(world, stage.liveness);
};

export const runMachines = (options: MachineRunOptions): Promise<Outcome> => {
  const random = new Prng(options.seed + planStream * 2 ** 32);
  return inSandbox(random, (folder) => simulate(options, random, folder));
};
