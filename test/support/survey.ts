import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Deps } from '../../functions/middleware/deps.ts';
import { survey } from '../../functions/survey/survey.ts';
import { robin, v } from './core.ts';
import { never, FakeWorld } from './deps.ts';

/** Fixtures for the tests of `survey`. */

export const remaining = (): number => 50_000;
/** A healthy fleet: every guard is running, and the last move and alert test were today. */
export const makeHealthyWorld = (): FakeWorld => {
  const world = new FakeWorld();
  world.silent.clear();
  const atMs = world.clock.epochMs();
  world.table.put(itemKeys.history(v), { failovers: [{ execution: 'one', atMs }] });
  world.table.put(itemKeys.alertTest(), {
    code: '0123abcd',
    sentAtMs: atMs,
    by: robin,
    acknowledged: { code: '0123abcd', atMs, by: robin },
  });
  return world;
};
export const runSurvey = (
  world: FakeWorld,
  deps: Deps = world.deps(),
  remainingMs: () => number = remaining,
) => world.clock.run(survey({}, deps, never, remainingMs));
/** Lets one survey note the reports, and a minute pass with Watch running. */
export const prepareSurvey = async (world: FakeWorld): Promise<void> => {
  await world.recordRound();
  await runSurvey(world);
  await world.clock.run(world.clock.sleep(durationMs(60_000)));
  await world.recordRound();
  world.measured.figures.length = 0;
};
export const getMetric = (world: FakeWorld, name: string): number =>
  Number(
    world.measured.figures.find((figure) => figure.startsWith(`${name} `))?.slice(name.length + 1),
  );

/** Dependencies for a fleet of `count` validators that differ only in their ids. */
export const makeFleetDeps = (world: FakeWorld, count: number): Deps => {
  const ids = Array.from({ length: count }, (_, index) => validatorId.parse(`hub-${index}`));
  world.setFleet(ids.map((id) => ({ ...world.config, id })));
  return world.deps();
};
