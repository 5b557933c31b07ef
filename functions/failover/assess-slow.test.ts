import { expect, test } from 'vitest';
import { birch, makeReport } from '../../test/support/core.ts';
import { never, verdictRequest, FakeWorld } from '../../test/support/deps.ts';
import { assess } from './assess.ts';

test('a synced standby is not reported as lagging just because the verdict took long', async () => {
  const world = new FakeWorld();
  world.observe = () => {
    const seconds = Math.floor(world.clock.monotonicMs() / 1_000);
    world.head = 100 + seconds;
    world.reports.set(birch, makeReport({ node: birch, signing: false, height: world.head }));
    return seconds < 15 ? 'unobservable' : 'failing';
  };
  const found = await world.clock.run(assess(verdictRequest, world.deps(), never, () => 50_000));
  expect(found).toMatchObject({ decision: 'proceed' });
});
