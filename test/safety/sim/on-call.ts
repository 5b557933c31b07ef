import type { Attempt } from '../../../core/failover/attempts.ts';
import { birch, cedar, run } from '../../support/core.ts';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { robin } from './people.ts';
import { scenarioNamed } from './scenarios.ts';
import { type Scenario, World, type WorldOptions } from './world.ts';

/** Incidents in which people ask at once, nobody answers, or the new holder does not sign. */

const every = (world: World, lengthMs: number, act: () => void): void => {
  act();
  world.scheduler.after(lengthMs, 'schedule', () => every(world, lengthMs, act));
};

/** The node runs until it gets the key. */
const dieAsHolder = (world: World, node: typeof birch): void => {
  every(world, 10, () => {
    const { holder, term } = world.lease();
    const machine = world.machine(node);
    if (!world.healing && holder === node && term > 1 && machine.nodeUp) machine.killNode(1e9);
  });
};

/** A planned move away from amber; each of these nodes fails once it has the key. */
export const failsAsHolder = (
  nodes: 2 | 3,
  failing: readonly (typeof birch)[],
  more: Partial<Scenario> = {},
): Scenario => ({
  ...scenarioNamed('switchover'),
  nodes,
  ...more,
  begin: (world) => {
    for (const node of failing) dieAsHolder(world, node);
    ask(world, 100, 'first', { kind: 'switchover', to: birch });
  },
});

const ask = (world: World, afterMs: number, name: string, more: object): void => {
  const input = {
    validator: 'hub-1',
    kind: 'failover',
    cause: { kind: 'operator', by: robin, reason: 'By hand.' },
    ...more,
  };
  world.scheduler.after(afterMs, 'start', () => {
    void world.people
      .contextOf(robin)
      .workflow.start({ name: run(`hub-1.t1.${name}`), input })
      .catch(() => undefined);
  });
};

export const unanswered: Scenario = { ...scenarioNamed('watched'), mode: 'approve', answerers: [] };

/** Two people ask for one move, a third for another, and two watchers see the failure. */
export const manyAsk: Scenario = {
  ...unanswered,
  nodes: 3,
  begin: (world) => {
    world.scheduler.after(7_000, 'fault', () => unanswered.begin(world));
    ask(world, 100, 'one', { to: birch });
    ask(world, 100, 'two', { to: birch });
    ask(world, 5_000, 'other', { to: cedar });
    every(world, 10_000, () => void world.lambda.invoke('Survey', {}, undefined));
  },
};

/** A run in which nobody heals anything. */
export const played = async (options: WorldOptions, lengthMs: number): Promise<World> => {
  const world = new World(options);
  for (const machine of world.machines.values()) machine.boot();
  world.chain.start();
  world.scheduler.after(4_200, 'fault', () => world.scenario.begin(world));
  await world.scheduler.run(
    lengthMs,
    () => false,
    () => world.judge.afterEvent(),
  );
  world.scheduler.end();
  return world;
};

/** Oldest first. */
export const attemptsIn = (world: World): Attempt[] =>
  (
    unmarshall(world.table.items.get('history#hub-1#attempts') ?? {})['attempts'] as Attempt[]
  ).toReversed();
