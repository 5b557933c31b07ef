import { validatorsFile } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { nodeId, type NodeId } from '../../../core/safety/ids.ts';
import { homeVantage } from '../../../core/watch/shard.ts';
import { getTestKey } from './enrolment.ts';
import { chainId } from './node/guard-run.ts';
import { checkLiveness, type Liveness } from './checks/liveness.ts';
import { getScenario } from './scenarios.ts';
import { nodeIds, timing, type Setup } from './setup.ts';
import { advance } from './unattended.ts';
import { World, type WorldOptions } from './world.ts';

/** A world of many validators, hub-1 to hub-N, whose real guards share machines. */

/** A machine's name, or its entry in validators.yaml without the id and the principal. */
export type FleetNode = string | { readonly name: string; readonly [field: string]: unknown };

export interface FleetOptions
  extends
    Partial<Omit<WorldOptions, 'scenario'>>,
    Partial<Pick<Setup, 'mode' | 'answerers' | 'approveAfterMs'>> {
  readonly validators: number;
  /** The nodes of the validator with this index. The first is its holder. */
  readonly nodes?: (index: number) => readonly FleetNode[];
  /** By default each validator has a chain id of its own, and so its own hourly limit. */
  readonly isOneChain?: boolean;
  /** Fields of `policy` in validators.yaml. */
  readonly policy?: Readonly<Record<string, unknown>>;
  /** Changes the entry of the validator with this index in validators.yaml. */
  readonly configure?: (entry: Record<string, unknown>, index: number) => void;
  /** Replaces the simulator's short timing. `{}` is Baton's default. */
  readonly timing?: Readonly<Record<string, number>>;
}

export const getMachineId = (name: string): NodeId =>
  name === 'amber' || name === 'birch'
    ? nodeIds[name]
    : nodeId.parse(`i-${Buffer.from(name).toString('hex').padStart(17, '0')}`);

const formatNode = (node: FleetNode): Record<string, unknown> & { name: string } => {
  const fields = typeof node === 'string' ? { name: node } : node;
  const id = getMachineId(fields.name);
  const principal = `arn:aws:sts::123456789012:assumed-role/node/${id}`;
  return { id, principal, power: true, ...fields };
};

const buildConfigs = (options: FleetOptions): readonly ValidatorConfig[] => {
  const validators = Array.from({ length: options.validators }, (_, index) => {
    const id = `hub-${index + 1}`;
    const nodes = (options.nodes?.(index) ?? ['amber', 'birch']).map(formatNode);
    const entry = {
      id,
      chain: {
        kind: 'cometbft',
        chainId: options.isOneChain === true ? chainId : `chain-${index + 1}`,
        publicKey: getTestKey(id).publicKey,
      },
      holder: nodes[0]?.name,
      nodes,
      vantages: ['east', 'west'].map((name) => ({ name, url: `https://${name}.example` })),
      timing: { ...(options.timing ?? timing) },
      policy: {
        mode: options.mode ?? 'approve',
        approvers: ['role/approver'],
        onControlPlaneLoss: 'hold',
        maxPerDay: 100,
        ...options.policy,
      },
    };
    options.configure?.(entry, index);
    return entry;
  });
  return validatorsFile.parse({ version: 1, validators }).validators;
};

const createFleet = (options: FleetOptions): World => {
  const { seed = 1, mode = 'approve', answerers = ['honest'], approveAfterMs = 0 } = options;
  const [config, ...others] = buildConfigs(options);
  if (!config) throw new Error('a fleet needs a validator');
  const setup = { mode, answerers, approveAfterMs, config, others };
  const scenario = { ...getScenario('watched'), ...setup, begin: () => {} };
  return new World({ ...options, seed, scenario });
};

/** Long enough for every guard to report, and for Watch to find every validator healthy. */
const warmUpMs = 10_000;

/** Returns a world in which every validator signs and Watch runs. Faults begin only now. */
export const startFleet = async (options: FleetOptions): Promise<World> => {
  const world = createFleet(options);
  world.faults.enabled = false;
  for (const machine of world.hosts.values()) machine.boot();
  world.chain.start();
  world.startWatch(homeVantage, 4_000 + world.random.between(0, 2_000));
  await advance(world, warmUpMs + world.random.between(0, 2_000));
  world.faults.enabled = true;
  return world;
};

/** The name of each validator's holder. */
export const listHolders = (world: World): string[] =>
  world.validators.map((entry) => world.machine(entry.lease().holder).name);

/** Ends the faults. Every validator must then sign again without an operator, or be exempt. */
export const requireFleetRecovery = (world: World): Promise<Liveness[]> => {
  world.endFaults();
  return checkLiveness({
    scheduler: world.scheduler,
    checker: world.checker,
    inspect: () => world.validators.map((entry) => entry.inspect()),
    afterEach: () => world.afterEvent(),
    log: (message) => world.log(message),
  });
};
