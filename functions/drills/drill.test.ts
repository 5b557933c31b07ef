import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import {
  amber,
  birch,
  makeConfig,
  makeLease,
  proof,
  run,
  t,
  v,
  makeReport,
} from '../../test/support/core.ts';
import { toFactories, never, type FakeWorld } from '../../test/support/deps.ts';
import { makeDrain, makeDrainRecord } from '../../test/support/drain.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { remaining, makeHealthyWorld, prepareSurvey } from '../../test/support/survey.ts';
import * as contract from '../contract.ts';
import * as tasks from '../failover/contract.ts';
import { createHandler } from '../middleware/handler.ts';
import { drill } from './drill.ts';

const dayMs = 86_400_000;
/** Open all day except for the last minute, so that the window never affects a test. */
const allDay = { everyDays: 30, window: { from: '00:00', to: '23:59' } };

const dueWorld = (policy: Record<string, unknown> = {}): FakeWorld => {
  const world = makeHealthyWorld();
  world.config = makeConfig({ policy: { approvers: ['role/approver'], drill: allDay, ...policy } });
  world.table.put(itemKeys.history(v), {
    failovers: [{ execution: 'one', atMs: world.clock.epochMs() - 30 * dayMs }],
  });
  return world;
};
const runDrill = async (world: FakeWorld) => {
  await prepareSurvey(world);
  return world.clock.run(drill({}, world.deps(), never, remaining));
};
const getNameSuffix = (world: FakeWorld): string =>
  new Date(world.clock.epochMs()).toISOString().slice(0, 10).replaceAll('-', '');

describe('a drill', () => {
  test('that is due starts like any other plan', async () => {
    const world = dueWorld();
    const name = `hub-1.t1.drill-there-${getNameSuffix(world)}`;
    expect(await runDrill(world)).toEqual({
      execution: name,
      sentence: wording(name, 30),
    });
    expect(world.started).toEqual([name]);
    const input = {
      validator: 'hub-1',
      kind: 'switchover',
      cause: {
        kind: 'drill',
        by: 'schedule',
        reason: wording(30),
      },
    };
    expect(world.inputs).toEqual([input]);
    expect(tasks.executionInput.parse(world.inputs[0])).toEqual(world.inputs[0]);
  });
  test('does not go to a drained machine, whose silence blocks no other drill', async () => {
    const world = dueWorld();
    const machines = [{ id: birch, name: 'birch' }];
    await world.records.drains.replace(makeDrainRecord(makeDrain({ machines })));
    expect(await runDrill(world)).toEqual({ execution: null, sentence: wording() });
    world.silent.add(birch);
    expect(await runDrill(world)).toEqual({ execution: null, sentence: wording() });
  });
  test('moves back to the node that was fenced', async () => {
    const world = dueWorld();
    world.lease = makeLease({
      term: t(2),
      holder: birch,
      releasedTerm: t(2),
      claim: run('hub-1.t1.drill-there-20260101'),
      evidence: proof({ node: amber }),
    });
    world.reports.set(birch, { ...world.reports.get(birch)!, signing: true, armedTerm: t(2) });
    world.reports.set(amber, { ...world.reports.get(amber)!, signing: false });
    const name = `hub-1.t2.drill-back-${getNameSuffix(world)}`;
    expect(await runDrill(world)).toEqual({
      execution: name,
      sentence: wording(name, amber),
    });
    expect(world.inputs).toEqual([
      {
        validator: 'hub-1',
        kind: 'switchover',
        to: amber,
        cause: {
          kind: 'drill',
          by: 'schedule',
          reason: wording(amber),
        },
      },
    ]);
  });
  test('is attempted once per direction and day, whatever the result', async () => {
    const world = dueWorld();
    await runDrill(world);
    expect(await runDrill(world)).toEqual({
      execution: null,
      sentence: wording('hub-1'),
    });
    expect(world.started.length).toBe(1);
  });
});

describe('nothing is started', () => {
  test('when no validator has drills configured', async () => {
    const world = dueWorld({ drill: undefined });
    expect(await runDrill(world)).toEqual({
      execution: null,
      sentence: wording(),
    });
  });
  test.each<[string, (world: FakeWorld) => unknown]>([
    [
      'while anything runs',
      (world) => void world.listed.push({ name: 'hub-9.t1.a', status: 'RUNNING', startedMs: 1 }),
    ],
    [
      'before it is due',
      (world) => world.records.addHistory(v, { execution: 'two', atMs: world.clock.epochMs() }),
    ],
    ['while paused', (world) => void (world.paused = { by: 'kim', reason: 'Upgrade.', atMs: 1 })],
    ['with a silent guard', (world) => void world.silent.add(birch)],
    [
      'with a guard that is not armed',
      (world) => world.reports.set(amber, makeReport({ armed: false })),
    ],
    ['when something gives no answer', (world) => void world.down.add('history')],
    ['when an item is broken', (world) => void world.broken.add('approvals')],
    [
      'on suspicion',
      (world) =>
        world.records.writeWatch(v, 'home', {
          samples: [],
          state: 'suspect',
          episode: 'ab',
          paged: false,
        }),
    ],
  ])('%s', async (_, change) => {
    const world = dueWorld();
    await change(world);
    expect(await runDrill(world)).toEqual({ execution: null, sentence: wording() });
    expect(world.started).toEqual([]);
  });
  test('when no survey has seen the guards', async () => {
    const world = dueWorld();
    await world.recordRound();
    expect(await world.clock.run(drill({}, world.deps(), never, remaining))).toEqual({
      execution: null,
      sentence: wording('hub-1'),
    });
  });
  test('when the running executions cannot be listed', async () => {
    const world = dueWorld();
    const deps = world.deps();
    deps.workflow.list = () => Promise.reject(new Error('no answer'));
    await expect(world.clock.run(drill({}, deps, never, remaining))).rejects.toThrow('no answer');
    expect(world.started).toEqual([]);
  });
});

test('the handler accepts the scheduled event', async () => {
  const world = dueWorld();
  const handler = createHandler(
    { name: 'Drill', ...contract.drill },
    drill,
    toFactories(world.deps()),
  );
  await prepareSurvey(world);
  const context = { getRemainingTimeInMillis: () => 60_000 } as never;
  expect(await world.clock.run(handler({}, context))).toMatchObject({
    execution: `hub-1.t1.drill-there-${getNameSuffix(world)}`,
  });
});
