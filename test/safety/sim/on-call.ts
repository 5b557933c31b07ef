import type { Attempt } from '../../../core/failover/attempts.ts';
import { birch, cedar, run } from '../../support/core.ts';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { robin } from './operators.ts';
import { getScenario } from './scenarios.ts';
import { type Scenario, World, type WorldOptions } from './world.ts';

/**
 * Incidents with concurrent requests, with no approver available, or with a new holder that does
 * not sign.
 */

const every = (world: World, lengthMs: number, action: () => void): void => {
  action();
  world.scheduler.after(lengthMs, 'schedule', () => every(world, lengthMs, action));
};

/** The node dies as soon as it gets the key. */
const dieAsHolder = (world: World, node: typeof birch): void => {
  every(world, 10, () => {
    const { holder, term } = world.lease();
    const machine = world.machine(node);
    if (!world.healing && holder === node && term > 1 && machine.nodeUp) machine.killNode(1e9);
  });
};

/** A planned move away from amber. Each of the `failing` nodes dies once it has the key. */
export const failsAsHolder = (
  nodes: 2 | 3,
  failing: readonly (typeof birch)[],
  overrides: Partial<Scenario> = {},
): Scenario => ({
  ...getScenario('switchover'),
  nodes,
  ...overrides,
  begin: (world) => {
    for (const node of failing) dieAsHolder(world, node);
    requestMove(world, 100, 'first', { kind: 'switchover', to: birch });
  },
});

const requestMove = (world: World, afterMs: number, name: string, overrides: object): void => {
  const input = {
    validator: 'hub-1',
    kind: 'failover',
    cause: { kind: 'operator', by: robin, reason: 'By hand.' },
    ...overrides,
  };
  world.scheduler.after(afterMs, 'start', () => {
    void world.operators
      .createContext(robin)
      .workflow.start({ name: run(`hub-1.t1.${name}`), input })
      .catch(() => undefined);
  });
};

export const unanswered: Scenario = { ...getScenario('watched'), mode: 'approve', answerers: [] };

/**
 * Two operators request one move, a third requests another, and two watchers detect the failure.
 */
export const concurrentRequests: Scenario = {
  ...unanswered,
  nodes: 3,
  begin: (world) => {
    world.scheduler.after(7_000, 'fault', () => unanswered.begin(world));
    requestMove(world, 100, 'one', { to: birch });
    requestMove(world, 100, 'two', { to: birch });
    requestMove(world, 5_000, 'other', { to: cedar });
    every(world, 10_000, () => void world.lambda.invoke('Survey', {}, undefined));
  },
};

/** A run in which nothing is repaired. */
export const runWithoutRepair = async (options: WorldOptions, lengthMs: number): Promise<World> => {
  const world = new World(options);
  for (const machine of world.machines.values()) machine.boot();
  world.chain.start();
  world.scheduler.after(4_200, 'fault', () => world.scenario.begin(world));
  await world.scheduler.run(
    lengthMs,
    () => false,
    () => world.checker.afterEvent(),
  );
  world.scheduler.end();
  return world;
};

/** Oldest first. */
export const listAttempts = (world: World): Attempt[] =>
  (
    (unmarshall(world.table.items.get('history#hub-1#attempts') ?? {})['attempts'] ??
      []) as Attempt[]
  ).toReversed();
