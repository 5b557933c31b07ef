import { expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { adviseSurveyShards, selectShard } from '../../core/fleet/survey-shards.ts';
import { validatorId, type ValidatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { birch, makeLease, makeReport, robin } from '../../test/support/core.ts';
import { never, type FakeWorld } from '../../test/support/deps.ts';
import { makePlaced } from '../../test/support/placement.ts';
import { getMetric, makeHealthyWorld, remaining } from '../../test/support/survey.ts';
import { suppressZeros } from '../middleware/metrics.ts';
import { readFreeze } from '../queries/breaker.ts';
import { survey } from './survey.ts';

const fleet = Array.from({ length: 8 }, (_, index) => validatorId.parse(`hub-${index}`));
const firstHalf = selectShard(fleet, { shard: 0, shards: 2 });
const [ofSecondShard] = selectShard(fleet, { shard: 1, shards: 2 }) as [ValidatorId];

const makeWorld = (): FakeWorld => {
  const world = makeHealthyWorld();
  world.setFleet(fleet.map((id) => makePlaced(id, { amber: {}, birch: { capacity: 1 } })));
  return world;
};

/** Runs each shard in a new process every minute, and keeps the metrics of the last minute. */
const runMinutes = async (
  world: FakeWorld,
  minutes: number,
  { shards = 2, running = [...Array(shards).keys()] }: { shards?: number; running?: number[] } = {},
): Promise<void> => {
  for (let minute = 0; minute < minutes; minute += 1) {
    world.measured.figures.length = 0;
    const surveys = running.map((shard) =>
      survey({ shard, shards }, world.deps(), never, remaining),
    );
    await world.clock.run(Promise.all([...surveys, world.clock.sleep(durationMs(60_000))]));
  }
};

test.each([
  [0, 1],
  [1_000, 1],
  [1_001, 2],
  [4_001, 8],
  [20_000, 16],
])('%i validators need %i shards', (validators, shards) => {
  expect(adviseSurveyShards(validators)).toBe(shards);
});

test.each([2, 4, 8, 16])('%i shards write the same metrics as one', async (shards) => {
  const [single, sharded] = [makeWorld(), makeWorld()];
  for (const world of [single, sharded]) {
    // It fills the spare that the validators of all shards share.
    world.lease = makeLease({ validator: ofSecondShard, holder: birch });
    world.broken.add(itemKeys.history(String(firstHalf[0])));
  }
  await runMinutes(single, 3, { shards: 1 });
  await runMinutes(sharded, 3, { shards });
  expect(sharded.measured.figures.toSorted()).toEqual(single.measured.figures.toSorted());
  expect(
    ['SurveyDone', 'NeedsPerson', 'StandbysNotReady'].map((name) => getMetric(sharded, name)),
  ).toEqual([1, 1, 7]);
});

test('a silent shard leaves the survey incomplete, and its findings stand', async () => {
  const world = makeWorld();
  world.broken.add(itemKeys.history(ofSecondShard));
  await runMinutes(world, 2);
  await runMinutes(world, 3, { running: [0] });
  expect([getMetric(world, 'SurveyDone'), getMetric(world, 'NeedsPerson')]).toEqual([0, 1]);
  await runMinutes(world, 2);
  expect(getMetric(world, 'SurveyDone')).toBe(1);
});

test.each([itemKeys.surveySummary(1), itemKeys.lease(ofSecondShard)])(
  'the survey is incomplete while %s cannot be read',
  async (key) => {
    const world = makeWorld();
    await runMinutes(world, 2);
    world.down.add(key);
    await runMinutes(world, 1, { running: key.startsWith('survey') ? [0] : [0, 1] });
    await runMinutes(world, 1, { running: [0] });
    expect(getMetric(world, 'SurveyDone')).toBe(0);
  },
);

test('a summary from before SurveyShards changed does not count', async () => {
  const world = makeWorld();
  await runMinutes(world, 1, { shards: 4 });
  await runMinutes(world, 1, { running: [0] });
  expect(getMetric(world, 'SurveyDone')).toBe(0);
});

test('a shard reports two signers and freezes the fleet while the first shard is silent', async () => {
  const world = makeWorld();
  await world.records.writeReport(
    makeReport({ validator: ofSecondShard, node: birch, sequence: 100 }),
  );
  await runMinutes(world, 1, { running: [1] });
  expect(world.measured.figures.filter((figure) => !figure.includes('/'))).toEqual([
    'TwoSigners 1',
  ]);
  expect(await readFreeze(world.deps(), never)).not.toBeNull();
});

test.each([
  ['one shard', 0, firstHalf],
  ['all shards', 1, fleet],
])('with the validators of %s paused, FleetPaused is %i', async (_, expected, paused) => {
  const world = makeWorld();
  for (const id of paused)
    world.table.put(itemKeys.pause(id), { by: robin, reason: 'Upgrade.', atMs: 1 });
  await runMinutes(world, 2);
  expect(getMetric(world, 'FleetPaused')).toBe(expected);
});

test('an old process still writes zeros, because another may have raised an alarm', async () => {
  const world = makeWorld();
  const deps = { ...world.deps(), metrics: suppressZeros(world.deps().metrics) };
  for (let run = 0; run < 7; run += 1) {
    await world.clock.run(survey({ shard: 0, shards: 2 }, deps, never, remaining));
  }
  expect(world.measured.figures.filter((figure) => figure === 'NeedsPerson 0')).toHaveLength(7);
});

test('neighbours in different shards are recorded within sixteen minutes', async () => {
  const world = makeWorld();
  await runMinutes(world, 16);
  const neighbours = await world.records.machines.readNeighbours(ofSecondShard);
  expect([...neighbours, ofSecondShard].toSorted()).toEqual(fleet);
});

test('a new process does not wait for guards that have reported since the last survey', async () => {
  const world = makeWorld();
  await runMinutes(world, 1, { shards: 1 });
  const startedMs = world.clock.monotonicMs();
  await world.clock.run(survey({}, world.deps(), never, remaining));
  expect(world.clock.monotonicMs()).toBe(startedMs);
});
