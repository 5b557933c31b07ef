import { expect, test } from 'vitest';
import type { Chains } from '../../chains/queries/index.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { failingWorld, watchUntil } from '../../test/support/failover.ts';
import { FleetWatcher } from './watch-fleet.ts';

/** Many validators in one watcher, where none waits for another. */

const fleet = Array.from({ length: 30 }, (_, index) => validatorId.parse(`v-${index}`));
const roundMs = durationMs(5_000);

/** A fixture with many validators, in which probing the slow ones takes `takesMs`. */
const slowWorld = (slow: ReadonlySet<string>, takesMs: number) => {
  const world = new FakeWorld();
  const deps = world.deps();
  const probeCounts = new Map<string, number>();
  world.setFleet(fleet.map((id) => ({ ...world.config, id })));
  const probe = deps.chains.probe.bind(deps.chains);
  const chains: Chains = {
    ...deps.chains,
    probe: async (config, ...rest) => {
      if (slow.has(config.id)) await world.clock.sleep(durationMs(takesMs));
      probeCounts.set(config.id, (probeCounts.get(config.id) ?? 0) + 1);
      return probe(config, ...rest);
    },
  };
  return { world, deps: { ...deps, chains }, looked: probeCounts };
};

test('a slow validator is probed less often and delays no other', async () => {
  const { world, deps, looked: probeCounts } = slowWorld(new Set(['v-3', 'v-7']), 12_000);
  const { rounds } = await watchUntil(world, 72_000, deps);
  expect(rounds).toBe(13);
  // Two vantages each.
  expect(probeCounts.get('v-0')).toBe(26);
  expect(probeCounts.get('v-29')).toBe(26);
  // Probes start at 0, 15, 30 and 45 s, plus one that is cut off when the watcher ends.
  expect(probeCounts.get('v-3')).toBe(10);
});

test('a validator whose probe hangs is unobservable, and all others are probed every round', async () => {
  const { world, deps } = slowWorld(new Set(['v-3']), 9_000_000);
  await watchUntil(world, 62_000, deps);
  expect(world.measured.figures.filter((figure) => figure === 'FleetHealthy 29').length).toBe(11);
  // The first two rounds still wait for the probe.
  expect(world.measured.figures.filter((figure) => figure === 'FleetUnobservable 1').length).toBe(
    9,
  );
});

test('a probe that finishes after the watcher has ended has no effect', async () => {
  const { world, deps } = slowWorld(new Set(['v-3']), 60_000);
  world.observe = () => 'failing';
  const watching = new FleetWatcher(
    deps,
    { vantage: 'home', stillOwnsShard: async () => true },
    never,
  );
  await world.clock.run(watching.round(fleet.slice(3, 4), roundMs));
  const over = watching.stop();
  await world.clock.run(over);
  expect(world.clock.monotonicMs()).toBe(60_000);
  expect(await world.records.readWatch(fleet[3]!, 'home')).toBeUndefined();
  expect(watching.getStates()).toMatchObject([{ probeFailed: true }]);
});

test('when many fail together, at most ten fast probes run at a time', async () => {
  const { world, deps, looked: probeCounts } = slowWorld(new Set(), 0);
  world.observe = () => 'failing';
  await watchUntil(world, 14_000, deps);
  expect([...probeCounts.values()].filter((probes) => probes > 2)).toHaveLength(10);
});

/**
 * Runs a failing validator and counts the requests to start its failover. The first `failedStarts`
 * requests fail.
 */
const failing = async (failedStarts = 0) => {
  const world = failingWorld();
  const deps = world.deps();
  let requests = 0;
  const start = deps.workflow.start.bind(deps.workflow);
  deps.workflow.start = async (options, signal) => {
    requests += 1;
    if (requests <= failedStarts) throw new Error('throttled');
    return start(options, signal);
  };
  const { started } = await watchUntil(world, 60_000, deps);
  return { asked: requests, started };
};

test('one execution is requested per episode, however often the validator is seen failing', async () => {
  expect((await failing()).asked).toBe(1);
});

test('an execution that failed to start is requested again', async () => {
  const { asked: requests, started } = await failing(2);
  expect([requests, started.length]).toEqual([3, 1]);
});

test('a steady state is written only until its samples stop changing', async () => {
  const world = new FakeWorld();
  world.observe = () => 'halted';
  const deps = world.deps();
  let writes = 0;
  const writeWatch = deps.records.writeWatch.bind(deps.records);
  deps.records.writeWatch = async (...options) => {
    writes += 1;
    return writeWatch(...options);
  };
  const { rounds } = await watchUntil(world, 120_000, deps);
  expect(rounds).toBe(22);
  expect(writes).toBe(6);
});
