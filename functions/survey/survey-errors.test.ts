import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { durationMs } from '../../core/safety/time.ts';
import { birch, fencing, makeLease, makeReport, v, t } from '../../test/support/core.ts';
import { never, type FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import {
  getMetric,
  makeFleetDeps,
  runSurvey,
  makeHealthyWorld,
} from '../../test/support/survey.ts';
import { readFreeze } from '../queries/breaker.ts';

describe('read errors', () => {
  test.each(['config', 'pause', 'history', 'watch', 'approvals', 'reports'])(
    'a malformed item (%s) needs an operator',
    async (service) => {
      const world = makeHealthyWorld();
      world.broken.add(service);
      expect((await runSurvey(world)).sentence).toEqual(wording(v));
      expect([getMetric(world, 'NeedsPerson'), getMetric(world, 'SurveyDone')]).toEqual([1, 1]);
    },
  );
  test.each(['config', 'pause', 'lease', 'history', 'watch', 'approvals', 'reports'])(
    'a failed read (%s) is not a finding, and the survey counts as incomplete',
    async (service) => {
      const world = makeHealthyWorld();
      world.down.add(service);
      expect((await runSurvey(world)).sentence).toEqual(wording('hub-1'));
      expect(
        ['NeedsPerson', 'SurveyDone', 'Validators'].map((name) => getMetric(world, name)),
      ).toEqual([0, 0, 1]);
    },
  );
  test('an unreachable Step Functions leaves it unknown whether an execution has ended', async () => {
    const world = makeHealthyWorld();
    world.down.add('workflow');
    world.lease = fencing();
    await runSurvey(world);
    expect(['NeedsPerson', 'SurveyDone'].map((name) => getMetric(world, name))).toEqual([0, 0]);
    world.lease = makeLease();
    await runSurvey(world);
    expect(world.measured.figures).toContain('SurveyDone 1');
  });
  test.each<[string, (world: FakeWorld) => void]>([
    ['lease', (world) => (world.lease = undefined)],
    ['configuration', ({ table }) => table.delete(itemKeys.config(v))],
    ['lease that can be read', (world) => (world.lease = makeLease({ term: t(0) }))],
  ])('a validator without a %s needs an operator', async (_, change) => {
    const world = makeHealthyWorld();
    change(world);
    expect((await runSurvey(world)).sentence).toEqual(wording(v));
    expect(getMetric(world, 'NeedsPerson')).toBe(1);
  });
  test('a lease that cannot be read does not hide two signers', async () => {
    const world = makeHealthyWorld();
    world.reports.set(birch, makeReport({ node: birch }));
    world.broken.add('lease');
    await runSurvey(world);
    expect(['TwoSigners', 'NeedsPerson'].map((name) => getMetric(world, name))).toEqual([1, 1]);
  });
  test.each(['lease', 'pause', 'history', 'watch', 'approvals'])(
    'a failed read (%s) does not hide two signers',
    async (service) => {
      const world = makeHealthyWorld();
      world.reports.set(birch, makeReport({ node: birch }));
      world.down.add(service);
      await runSurvey(world);
      expect(getMetric(world, 'TwoSigners')).toBe(1);
      expect(await readFreeze(world.deps(), never)).not.toBeNull();
    },
  );
  test('a suspicion that time cuts short leaves the survey incomplete', async () => {
    const world = makeHealthyWorld();
    world.reports.set(birch, makeReport({ node: birch }));
    await runSurvey(world, world.deps(), () => 40_000 - world.clock.monotonicMs());
    expect(['TwoSigners', 'SurveyDone'].map((name) => getMetric(world, name))).toEqual([0, 0]);
  });
  test('reports that become unreadable during polling are not a finding', async () => {
    const world = makeHealthyWorld();
    world.reports.set(birch, makeReport({ node: birch }));
    const work = runSurvey(world);
    await world.clock.sleep(durationMs(1_000)).then(() => world.down.add('reports'));
    expect((await work).sentence).toEqual(wording(v));
    expect([getMetric(world, 'NeedsPerson'), getMetric(world, 'SurveyDone')]).toEqual([0, 0]);
  });
  test.each(['down', 'broken'] as const)(
    'on the verdict (%s) give no verdict metric',
    async (how) => {
      const world = makeHealthyWorld();
      world[how].add('watch');
      await runSurvey(world);
      expect(world.measured.figures.filter((figure) => figure.includes('/'))).toEqual([
        'LeaseTerm/hub-1 1',
        'LeasePhase/hub-1 0',
      ]);
    },
  );
  test('on the lease omit the lease metrics', async () => {
    const world = makeHealthyWorld();
    world.down.add('lease');
    await runSurvey(world);
    expect(world.measured.figures.filter((figure) => figure.includes('/'))).toEqual([]);
  });
  test('for one validator do not affect the others', async () => {
    const world = makeHealthyWorld();
    const deps = makeFleetDeps(world, 30);
    world.broken.add(itemKeys.pause('hub-3'));
    world.down.add(itemKeys.pause('hub-4'));
    const { sentence } = await runSurvey(world, deps);
    expect(sentence.match(/(?<= )hub-\d+/g)).toEqual(['hub-4', 'hub-3']);
    expect(
      ['Validators', 'NeedsPerson', 'SurveyDone'].map((name) => getMetric(world, name)),
    ).toEqual([30, 1, 0]);
    expect(sentence).toMatchSnapshot();
  });
  test('on the alert test: a malformed item counts as no test, and a failed read throws', async () => {
    const world = makeHealthyWorld();
    world.broken.add('alert-test');
    await runSurvey(world);
    expect(getMetric(world, 'AlertTestAgeDays')).toBe(9_999);
    const down = makeHealthyWorld();
    down.down.add('alert-test');
    await expect(runSurvey(down)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    expect(down.measured.figures).toEqual([]);
  });
  test("on the fleet list throw, so that the survey's silence raises an alarm", async () => {
    const world = makeHealthyWorld();
    world.down.add('fleet');
    await expect(runSurvey(world)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    expect(world.measured.figures).toEqual([]);
  });
});

describe('a large fleet', () => {
  test('is read a hundred at a time, and only the first fifty get their own metrics', async () => {
    const world = makeHealthyWorld();
    const deps = makeFleetDeps(world, 175);
    let [now, peak] = [0, 0];
    deps.records.readPause = async () => {
      now += 1;
      peak = Math.max(peak, now);
      await world.clock.sleep(durationMs(10));
      now -= 1;
      return undefined;
    };
    expect(await runSurvey(world, deps)).toEqual({
      validators: 175,
      sentence: wording(175),
    });
    expect(peak).toBe(100);
    const terms = world.measured.figures.filter((figure) => figure.startsWith('LeaseTerm/'));
    expect([terms.length, terms[0], terms[49]]).toEqual([
      50,
      'LeaseTerm/hub-0 1',
      'LeaseTerm/hub-49 1',
    ]);
  });
  test('is polled only while there is time, and a second open gate then stays undecided', async () => {
    const world = makeHealthyWorld();
    world.reports.set(birch, makeReport({ node: birch }));
    await runSurvey(world, world.deps(), () => 40_000 - world.clock.monotonicMs());
    expect([world.clock.monotonicMs(), getMetric(world, 'SurveyDone')]).toEqual([24_000, 0]);
  });
});

test.each(['readSurvey', 'writeSurvey'] as const)(
  'a survey whose %s fails is incomplete, and still finds two signers',
  async (method) => {
    const world = makeHealthyWorld();
    world.reports.set(birch, makeReport({ node: birch }));
    const deps = world.deps();
    deps.records.journal[method] = () => Promise.reject(new Error('no answer'));
    await runSurvey(world, deps);
    expect(['SurveyDone', 'TwoSigners'].map((name) => getMetric(world, name))).toEqual([0, 1]);
  },
);
