import { expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { BatchId, NodeId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { birch, cedar, fencing, makeConfig, makeReport, run } from '../../test/support/core.ts';
import { verdictRequest, type FakeWorld } from '../../test/support/deps.ts';
import { call, failingWorld } from '../../test/support/failover.ts';
import { makePlaced } from '../../test/support/placement.ts';
import { assess } from './assess.ts';
import { takeTerm } from './take-term.ts';

/** How long Assess waits for reports, given priorities and drains. Cedar is preferred, but silent. */
const createWorld = (): FakeWorld => {
  const world = failingWorld();
  world.config = makePlaced('hub-1', { amber: {}, birch: {}, cedar: { priority: 1 } });
  world.reports.set(cedar, makeReport({ node: cedar, signing: false }));
  world.silent.add(cedar);
  return world;
};

const reportLate = (world: FakeWorld): void => {
  void world.clock.sleep(durationMs(4_000)).then(() => world.silent.delete(cedar));
};

const drain = (world: FakeWorld, node: NodeId): Promise<boolean> =>
  world.records.drains.update((record) => ({
    ...record,
    exclusions: [{ node, drain: '1a2b3c4d5e6f' as BatchId, strictSinceMs: 1 }],
  }));

test('the preferred node wins although another reports seconds earlier', async () => {
  const world = createWorld();
  reportLate(world);
  expect(await call(world, assess, verdictRequest)).toMatchObject({ plan: { candidate: cedar } });
});

test('a drained machine that is rebooting does not delay a failover', async () => {
  const undrained = createWorld();
  const drained = createWorld();
  await drain(drained, cedar);
  for (const world of [undrained, drained]) {
    expect(await call(world, assess, verdictRequest)).toMatchObject({ plan: { candidate: birch } });
  }
  expect(drained.clock.monotonicMs()).toBeLessThan(undrained.clock.monotonicMs() / 2);
});

test('an interrupted move whose candidate was drained waits for the other nodes', async () => {
  const world = createWorld();
  world.lease = fencing({ claim: run('ended') });
  await drain(world, birch);
  reportLate(world);
  expect(await call(world, assess, verdictRequest)).toMatchObject({ plan: { candidate: cedar } });
});

test('a malformed record of drains stops a switchover, and no failover', async () => {
  const world = failingWorld();
  world.config = makeConfig({ policy: { mode: 'auto' } });
  world.settings = { dryRun: false, approvalRequired: false };
  world.table.put(itemKeys.drains(), { version: 'one' });
  await expect(
    call(world, assess, { ...verdictRequest, kind: 'switchover' }),
  ).rejects.toMatchObject({
    code: 'LeaseInvalid',
  });
  const found = await call(world, assess, verdictRequest);
  if (found.decision !== 'proceed') throw new Error(found.code);
  const input = { plan: found.plan as Plan, planHash: found.planHash, approvalId: null };
  expect(await call(world, takeTerm, input)).toMatchObject({
    state: 'taken',
    candidate: birch,
  });
});
