import { describe, expect, test, vi } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { removeExclusions } from '../../core/drain/record.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  amber,
  birch,
  fencing,
  makeLease,
  makeApproval,
  makeReport,
  robin,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import { toFactories, never, type FakeWorld } from '../../test/support/deps.ts';
import { makeDrain, makeDrainRecord } from '../../test/support/drain.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makePlaced } from '../../test/support/placement.ts';
import {
  getMetric,
  runSurvey,
  remaining,
  makeHealthyWorld,
  prepareSurvey,
} from '../../test/support/survey.ts';
import * as contract from '../contract.ts';
import { fenceTest } from '../drills/fence-test.ts';
import { createHandler } from '../middleware/handler.ts';
import { survey } from './survey.ts';

const dayMs = 86_400_000;

test('a healthy fleet produces every metric', async () => {
  const world = makeHealthyWorld();
  expect(await runSurvey(world)).toEqual({
    validators: 1,
    sentence: wording(),
  });
  expect(world.measured.figures).toEqual([
    'DutyHealthCritical 0',
    'DutyHealthWarning 0',
    'DutyHealthSilent 0',
    'ValidatorsInactive 0',
    'SurveyDone 1',
    'Validators 1',
    'ValidatorsPaused 0',
    'FleetPaused 0',
    'GuardsSilent 0',
    'GuardsUnarmed 0',
    'StandbysNotReady 0',
    'TwoSigners 0',
    'NeedsPerson 0',
    'ApprovalWaitingSeconds 0',
    'DrillAgeDays 0',
    'AlertTestAgeDays 0',
    'TableUnsafe 0',
    'AlertTestUnansweredHours 0',
    'FencesFailed 0',
    'FenceTestAgeHours 9999',
    'CannotFailOver 0',
    'LeaseTerm/hub-1 1',
    'LeasePhase/hub-1 0',
    'Verdict/hub-1 0',
  ]);
  // With one open gate, no second poll is needed.
  expect(world.clock.monotonicMs()).toBe(0);
});

describe('the second survey of a process', () => {
  const twice = async (
    world: FakeWorld,
    restMs: number,
    between: () => void = () => undefined,
  ): Promise<number> => {
    const deps = world.deps();
    await runSurvey(world, deps);
    between();
    await world.clock.run(world.clock.sleep(durationMs(restMs)));
    world.measured.figures.length = 0;
    const startedMs = world.clock.monotonicMs();
    await runSurvey(world, deps);
    return world.clock.monotonicMs() - startedMs;
  };
  test('does not wait for guards that have reported since the first survey', async () => {
    const world = makeHealthyWorld();
    expect(await twice(world, 48_000)).toBe(0);
    expect(
      ['SurveyDone', 'GuardsSilent', 'StandbysNotReady'].map((name) => getMetric(world, name)),
    ).toEqual([1, 0, 0]);
  });
  test('does not wait for guards that have not reported either', async () => {
    const world = makeHealthyWorld();
    expect(await twice(world, 48_000, () => world.silent.add(birch))).toBe(0);
    expect(getMetric(world, 'GuardsSilent')).toBe(1);
  });
  test('polls four times when two nodes sign', async () => {
    const world = makeHealthyWorld();
    expect(
      await twice(world, 48_000, () => world.reports.set(birch, makeReport({ node: birch }))),
    ).toBe(36_000);
    expect(getMetric(world, 'TwoSigners')).toBe(1);
  });
});

test('an empty fleet is surveyed too', async () => {
  const world = makeHealthyWorld();
  const deps = world.deps();
  world.setFleet([]);
  expect(await runSurvey(world, deps)).toEqual({
    validators: 0,
    sentence: wording(),
  });
  expect(getMetric(world, 'SurveyDone')).toBe(1);
  expect(world.clock.monotonicMs()).toBe(0);
});

describe('findings for operators', () => {
  test('guards that are silent, unarmed, and a standby that is not ready', async () => {
    const world = makeHealthyWorld();
    world.silent = new Set([birch]);
    world.reports.set(amber, makeReport({ armedTerm: t(3) }));
    await prepareSurvey(world);
    expect((await runSurvey(world)).sentence).toEqual(wording('hub-1', 'birch'));
    expect(
      ['GuardsSilent', 'GuardsUnarmed', 'StandbysNotReady'].map((name) => getMetric(world, name)),
    ).toEqual([1, 1, 1]);
  });
  test('two nodes that sign', async () => {
    const world = makeHealthyWorld();
    world.reports.set(birch, makeReport({ node: birch }));
    expect((await runSurvey(world)).sentence).toEqual(wording('hub-1', amber, birch));
    expect(getMetric(world, 'TwoSigners')).toBe(1);
  });
  test('a handover during polling is not two signers', async () => {
    const world = makeHealthyWorld();
    world.reports.set(birch, makeReport({ node: birch }));
    const work = runSurvey(world);
    await world.clock
      .sleep(durationMs(7_000))
      .then(() => world.reports.set(amber, makeReport({ signing: false })));
    await work;
    expect(getMetric(world, 'TwoSigners')).toBe(0);
  });
  test.each([
    ['has ended', false, 1],
    ['runs', true, 0],
  ])('a term whose execution %s', async (_, running, needsPerson) => {
    const world = makeHealthyWorld();
    world.lease = fencing();
    world.running = running;
    await runSurvey(world);
    expect(getMetric(world, 'NeedsPerson')).toBe(needsPerson);
    expect(world.measured.figures).toContain('LeasePhase/hub-1 1');
  });
  test('a term that was settled after it was read needs no operator', async () => {
    const world = makeHealthyWorld();
    const deps = world.deps();
    const reads = [
      fencing({ phase: 'RELEASED', version: 4 }),
      makeLease({ term: t(2), version: 5 }),
    ];
    await runSurvey(world, { ...deps, lease: { ...deps.lease, read: async () => reads.shift() } });
    expect(getMetric(world, 'NeedsPerson')).toBe(0);
    expect(reads).toEqual([]);
  });
  test('a pending approval, measured from when it was requested', async () => {
    const world = makeHealthyWorld();
    const nowMs = world.clock.epochMs();
    world.approvals.set(
      'a'.repeat(32),
      makeApproval({ createdAtMs: nowMs - 55_000, expiresAtMs: nowMs + 600_000 }),
    );
    world.running = true;
    expect((await runSurvey(world)).sentence).toEqual(wording('hub-1'));
    expect(getMetric(world, 'ApprovalWaitingSeconds')).toBe(55);
  });
  test('drills and alert tests that are old or never ran', async () => {
    const world = makeHealthyWorld();
    const agoMs = world.clock.epochMs() - 12 * dayMs;
    world.table.put(itemKeys.history(v), { failovers: [{ execution: 'one', atMs: agoMs }] });
    world.table.put(itemKeys.alertTest(), {
      code: 'ffffffff',
      sentAtMs: agoMs,
      by: robin,
      acknowledged: { code: '0123abcd', atMs: agoMs - dayMs, by: robin },
    });
    await runSurvey(world);
    expect([getMetric(world, 'DrillAgeDays'), getMetric(world, 'AlertTestAgeDays')]).toEqual([
      12, 13,
    ]);
    const none = makeHealthyWorld();
    none.table.delete(itemKeys.history(v));
    none.table.put(itemKeys.alertTest(), { code: 'ffffffff', sentAtMs: agoMs, by: robin });
    await runSurvey(none);
    expect([getMetric(none, 'DrillAgeDays'), getMetric(none, 'AlertTestAgeDays')]).toEqual([
      9_999, 9_999,
    ]);
    const ancient = makeHealthyWorld();
    ancient.table.put(itemKeys.alertTest(), {
      code: 'ffffffff',
      sentAtMs: 0,
      by: robin,
      acknowledged: { code: 'ffffffff', atMs: 0, by: robin },
    });
    await runSurvey(ancient);
    expect(getMetric(ancient, 'AlertTestAgeDays')).toBe(9_999);
  });
  test.each([
    [71, 71],
    [71.99, 71],
    [0, 0],
    [-5, 0],
    [20_000, 9_999],
  ])('an alert test that has been unacknowledged for %d hours', async (hours, expected) => {
    const world = makeHealthyWorld();
    const nowMs = world.clock.epochMs();

    world.table.put(itemKeys.alertTest(), {
      ...(await world.stores.alertTests.read()),
      code: 'ffffffff',
      sentAtMs: nowMs,
      unansweredSinceMs: nowMs - hours * 3_600_000,
    });
    await runSurvey(world);
    expect([
      getMetric(world, 'AlertTestUnansweredHours'),
      getMetric(world, 'AlertTestAgeDays'),
    ]).toEqual([expected, 0]);
  });
  test('a table that is unsafe as a lock', async () => {
    const world = makeHealthyWorld();
    world.table.restore(world.table.copy(), 0);
    expect((await runSurvey(world)).sentence).toMatchSnapshot();
    expect(getMetric(world, 'TableUnsafe')).toBe(1);
  });
  test('the verdict that the watcher of the named vantage stored', async () => {
    const world = makeHealthyWorld();
    const deps = world.deps();
    await world.records.writeWatch(v, 'south', {
      samples: [],
      state: 'failing',
      episode: 'e',
      paged: false,
    });
    await world.clock.run(survey({ vantage: 'south' }, deps, never, remaining));
    await world.clock.run(survey({}, deps, never, remaining));
    expect(world.measured.figures.filter((figure) => figure.startsWith('Verdict/'))).toEqual([
      'Verdict/hub-1 2',
      'Verdict/hub-1 0',
    ]);
  });
});

test('for a paused validator, only two signers are reported', async () => {
  const world = makeHealthyWorld();
  world.paused = { by: robin, reason: 'Upgrade.', atMs: world.clock.epochMs() };
  world.silent = new Set([birch]);
  world.lease = fencing();
  world.running = true;
  world.table.delete(itemKeys.history(v));
  expect((await runSurvey(world)).sentence).toEqual(wording());
  expect(world.measured.figures.filter((figure) => !/ 0$/.test(figure))).toEqual([
    'SurveyDone 1',
    'Validators 1',
    'ValidatorsPaused 1',
    'FleetPaused 1',
    'FenceTestAgeHours 9999',
    'LeaseTerm/hub-1 2',
    'LeasePhase/hub-1 1',
  ]);
  const both = makeHealthyWorld();
  both.paused = world.paused;
  both.reports.set(birch, makeReport({ node: birch }));
  await runSurvey(both);
  expect([getMetric(both, 'TwoSigners'), getMetric(both, 'FleetPaused')]).toEqual([1, 1]);
});

test('it reads no task token', async () => {
  const world = makeHealthyWorld();
  const deps = world.deps();
  const record = makeApproval();
  world.approvals.set(record.id, record);
  const readWhole = vi.spyOn(deps.approvals, 'read');
  await runSurvey(world, deps);
  expect(readWhole).not.toHaveBeenCalled();
  expect(getMetric(world, 'SurveyDone')).toBe(1);
});

test('it changes nothing but its own notes', async () => {
  const world = makeHealthyWorld();
  world.lease = fencing({ claim: run('one') });
  const before = [...world.table.items];
  await runSurvey(world);
  expect([...world.table.items].filter(([key]) => !key.startsWith(itemKeys.survey('')))).toEqual(
    before,
  );
  expect([world.started, world.notices, world.sent]).toEqual([[], [], []]);
});

test('the scheduled event is accepted, and an overlong vantage name is not', async () => {
  const world = makeHealthyWorld();
  const handler = createHandler(
    { name: 'Survey', ...contract.survey },
    survey,
    toFactories(world.deps()),
  );
  const context = { getRemainingTimeInMillis: remaining } as never;
  const invoked = Promise.resolve(handler({}, context, undefined as never)) as Promise<unknown>;
  expect(await world.clock.run(invoked)).toEqual({
    validators: 1,
    sentence: wording(),
  });
  expect(world.measured.figures.filter((figure) => /^(Done|StepMs)/.test(figure))).toEqual([]);
  await expect(
    handler({ vantage: 'x'.repeat(41) }, context, undefined as never),
  ).rejects.toMatchObject({ code: 'InputInvalid' });
});

describe('the fences', () => {
  const tested = async (world: FakeWorld): Promise<void> => {
    const deps = world.deps();
    await world.clock.run(fenceTest({}, deps, never, () => 500_000));
  };
  const figures = (world: FakeWorld) => [
    getMetric(world, 'FencesFailed'),
    getMetric(world, 'FenceTestAgeHours'),
  ];
  test('that were never tested have the maximum age', async () => {
    const world = makeHealthyWorld();
    await runSurvey(world);
    expect(figures(world)).toEqual([0, 9_999]);
  });
  test('are as old as their last success, and a failure counts immediately', async () => {
    const world = makeHealthyWorld();
    await tested(world);
    await runSurvey(world);
    expect(figures(world)).toEqual([0, 0]);
    world.fences.powerTest = { works: false, code: 'PowerUnreachable', how: 'No.' };
    await tested(world);
    world.measured.figures.length = 0;
    await world.clock.run(world.clock.sleep(durationMs(27 * 3_600_000)), 200_000_000);
    await world.clock.run(survey({}, world.deps(), never, remaining), 200_000_000);
    expect(figures(world)).toEqual([2, 27]);
  });
  test('of a machine that is drained and down raise no alarm, then or after the undo', async () => {
    const world = makeHealthyWorld();
    const { drains } = world.records;
    await tested(world);
    await drains.replace(makeDrainRecord(makeDrain({ machines: [{ id: birch, name: 'birch' }] })));
    world.silent.add(birch);
    world.fences.powerTest = { works: false, code: 'PowerUnreachable', how: 'No.' };
    await tested(world);
    await prepareSurvey(world);
    await runSurvey(world);
    // Only the holder's switch counts as failed.
    const alarms = ['FencesFailed', 'GuardsSilent', 'StandbysNotReady', 'NeedsPerson'];
    expect(alarms.map((name) => getMetric(world, name))).toEqual([1, 0, 0, 0]);

    await drains.update((record) => removeExclusions(record, [birch]));
    world.measured.figures.length = 0;
    await runSurvey(world);
    expect(alarms.map((name) => getMetric(world, name))).toEqual([1, 1, 1, 0]);
  });
  test('count as overdue if their record cannot be read', async () => {
    const world = makeHealthyWorld();
    world.down.add('fence-tests');
    await runSurvey(world);
    expect(figures(world)).toEqual([NaN, 9_999]);
    expect(getMetric(world, 'SurveyDone')).toBe(1);
  });
});

test.each([
  [1, 1],
  [2, 0],
])(
  'with one validator on a spare of capacity %i, %i others lack a standby',
  async (capacity, expected) => {
    const world = makeHealthyWorld();
    world.setFleet(
      ['hub-1', 'hub-2'].map((id) => makePlaced(id, { amber: {}, birch: { capacity } })),
    );
    world.lease = makeLease({ holder: birch });
    await runSurvey(world);
    expect(getMetric(world, 'StandbysNotReady')).toBe(expected);
  },
);
