import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { epochMs } from '../../core/safety/time.ts';
import { amber, birch, makeConfig, makeLease, proof, run, t, v } from '../../test/support/core.ts';
import { toFactories, never, type FakeWorld } from '../../test/support/deps.ts';
import { makeDrain, makeDrainRecord } from '../../test/support/drain.ts';
import { remaining, makeHealthyWorld } from '../../test/support/survey.ts';
import * as contract from '../contract.ts';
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
const runDrill = (world: FakeWorld, remainingMs: () => number = remaining) =>
  world.clock.run(drill({}, world.deps(), never, remainingMs));
const getNameSuffix = (world: FakeWorld): string =>
  new Date(world.clock.epochMs()).toISOString().slice(0, 10).replaceAll('-', '');

describe('a drill', () => {
  test('that is due starts like any other plan', async () => {
    const world = dueWorld();
    const name = `hub-1.t1.drill-there-${getNameSuffix(world)}`;
    expect(await runDrill(world)).toEqual({
      execution: name,
      sentence: `Started ${name}. Scheduled drill: the validator has not moved for 30 days.`,
    });
    expect(world.started).toEqual([name]);
    const input = {
      validator: 'hub-1',
      kind: 'switchover',
      cause: {
        kind: 'drill',
        by: 'schedule',
        reason: 'Scheduled drill: the validator has not moved for 30 days.',
      },
    };
    expect(world.inputs).toEqual([input]);
    expect(contract.executionInput.parse(input)).toEqual(input);
  });
  test('does not go to a drained machine, whose silence blocks no other drill', async () => {
    const world = dueWorld();
    const machines = [{ id: birch, name: 'birch' }];
    await world.records.drains.replace(makeDrainRecord(makeDrain({ machines })));
    expect(await runDrill(world)).toEqual({ execution: null, sentence: 'No drill is due now.' });
    world.silent.add(birch);
    expect(await runDrill(world)).toEqual({ execution: null, sentence: 'No drill is due now.' });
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
      sentence: `Started ${name}. Scheduled drill: the move back to ${amber}.`,
    });
    expect(world.inputs).toEqual([
      {
        validator: 'hub-1',
        kind: 'switchover',
        to: amber,
        cause: {
          kind: 'drill',
          by: 'schedule',
          reason: `Scheduled drill: the move back to ${amber}.`,
        },
      },
    ]);
  });
  test('is attempted once per direction and day, whatever the result', async () => {
    const world = dueWorld();
    await runDrill(world);
    expect(await runDrill(world)).toEqual({
      execution: null,
      sentence: 'Due: hub-1. Each was already tried in this window.',
    });
    expect(world.started.length).toBe(1);
  });
});

describe('nothing is started', () => {
  test('when no validator has drills configured, and nothing more is read', async () => {
    const world = dueWorld({ drill: undefined });
    expect(await runDrill(world)).toEqual({
      execution: null,
      sentence: 'No validator has scheduled drills.',
    });
    expect(world.clock.monotonicMs()).toBe(0);
  });
  test.each<[string, (world: FakeWorld) => unknown, string]>([
    [
      'while anything runs',
      (world) => void world.listed.push({ name: 'hub-9.t1.a', status: 'RUNNING', startedMs: 1 }),
      'No drill: hub-9.t1.a runs.',
    ],
    [
      'before it is due',
      (world) => world.records.addHistory(v, { execution: 'two', atMs: world.clock.epochMs() }),
      'No drill is due now.',
    ],
    [
      'while paused',
      (world) => void (world.paused = { by: 'kim', reason: 'Upgrade.', atMs: 1 }),
      'No drill: hub-1 is paused.',
    ],
    [
      'with a silent guard',
      (world) => void world.silent.add(birch),
      `No drill: hub-1 has silent guards: ${birch}.`,
    ],
    [
      'when something gives no answer',
      (world) => void world.down.add('history'),
      'No drill: hub-1 could not be checked.',
    ],
    [
      'when an item is broken',
      (world) => void world.broken.add('approvals'),
      expect.stringContaining('approvals#hub-1') as string,
    ],
    [
      'on suspicion',
      (world) =>
        world.records.writeWatch(v, 'home', {
          samples: [],
          state: 'suspect',
          episode: 'ab',
          paged: false,
        }),
      'No drill: hub-1 is suspect.',
    ],
  ])('%s', async (_, change, sentence) => {
    const world = dueWorld();
    await change(world);
    expect(await runDrill(world)).toEqual({ execution: null, sentence });
    expect(world.started).toEqual([]);
  });
  test('when there was no time to poll the guards', async () => {
    const world = dueWorld();
    expect(await runDrill(world, () => 14_999)).toEqual({
      execution: null,
      sentence: 'No drill: hub-1 could not be checked.',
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
  const context = { getRemainingTimeInMillis: () => 60_000 } as never;
  expect(await world.clock.run(handler({}, context))).toMatchObject({
    execution: `hub-1.t1.drill-there-${getNameSuffix(world)}`,
  });
  expect(epochMs(world.clock.epochMs())).toBeGreaterThan(0);
});
