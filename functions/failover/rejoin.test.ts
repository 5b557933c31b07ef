import { describe, expect, test } from 'vitest';
import { hashJson } from '../../core/canonical.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { isQuarantined } from '../../core/failover/fencing/quarantine.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  amber,
  birch,
  driven,
  fencing,
  makeConfig,
  makeLease,
  makeReport,
  robin,
  systemdChain,
  t,
} from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call, makePlan } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { rejoinSweep } from './rejoin-sweep.ts';
import { rejoin } from './rejoin.ts';
import { takeTerm } from './take-term.ts';

const record = { term: t(2), kind: 'relinquished' as const, atMs: 1 };
const crashed = { distress: 'ValidatorDown: x.service is failed.' };
const automatic: Partial<Plan> = { cause: { kind: 'verdict', by: 'watch', reason: 'Failing.' } };

const amberReports = (world: FakeWorld, changes: Partial<NodeReport> = {}): void => {
  world.reports.set(amber, makeReport({ signing: false, ...changes }));
};

/** Birch holds term 2, and amber is in quarantine with a healthy node. */
const afterMove = (world = new FakeWorld()): FakeWorld => {
  world.lease = fencing({ phase: 'HELD', holder: birch });
  world.quarantines.set(amber, record);
  world.rejoinResult = { outcome: 'done', output: { ok: true } };
  world.silent.clear();
  amberReports(world);
  return world;
};

/** TakeTerm sees amber report this, and the move then finishes. */
const afterFailure = async (options: {
  report: Partial<NodeReport>;
  isSystemd?: boolean;
  phase?: 'HELD' | 'RELEASED';
}): Promise<FakeWorld> => {
  const { report, isSystemd = false, phase = 'HELD' } = options;
  const world = new FakeWorld();
  const config = makeConfig({ policy: { mode: 'auto' } });
  world.config = isSystemd ? { ...config, chain: systemdChain } : config;
  world.lease = makeLease({ phase });
  world.reports.set(amber, makeReport(report));
  const plan = makePlan(world, { ...automatic, phase });
  await call(world, takeTerm, { plan, planHash: hashJson(plan), approvalId: null });
  return afterMove(world);
};

const runRejoin = (world: FakeWorld) => call(world, rejoin, { ...driven, node: amber });
const sweep = async (world: FakeWorld): Promise<string> =>
  (await call(world, rejoinSweep, { sweep: true })).sentence;
const isOut = (world: FakeWorld): boolean => isQuarantined(world.quarantines.get(amber));

describe('Rejoin', () => {
  test('ends the quarantine of a node that works, and records who ended it', async () => {
    const world = afterMove();
    expect(await runRejoin(world)).toMatchObject({ state: 'rejoined', sentence: wording('amber') });
    expect(world.quarantines.get(amber)).toMatchObject({ term: 2, ended: { by: 'rejoin' } });
  });
  test.each<[string, (world: FakeWorld) => void]>([
    ['its guard reports: ValidatorDown', (world) => amberReports(world, crashed)],
    ['it is not synced', (world) => amberReports(world, { synced: false })],
    ['it is 50 behind', (world) => amberReports(world, { height: 50 })],
    ['its guard is silent', (world) => world.silent.add(amber)],
    ['it is powered off', (world) => (world.powerState = 'stopped')],
    ['too old', (world) => (world.rejoinResult = { outcome: 'failed', reason: 'too old' })],
    ['it was fenced again', (world) => world.quarantines.set(amber, { ...record, term: t(3) })],
  ])('keeps a node out, and says why: %s', async (_, change) => {
    const world = afterMove();
    change(world);
    expect(await runRejoin(world)).toMatchObject({
      state: 'quarantined',
      sentence: wording(),
    });
    expect(isOut(world)).toBe(true);
  });
  test('is not fooled by a daemon that runs between two crashes', async () => {
    const world = await afterFailure({ report: crashed });
    for (let second = 5; second < 60; second += 5) {
      const changes = second % 10 === 0 ? {} : crashed;
      void world.clock.sleep(durationMs(second * 1_000)).then(() => amberReports(world, changes));
    }
    expect(await runRejoin(world)).toMatchObject({
      state: 'quarantined',
      sentence: wording(),
    });
  });
  test('takes back a crashed daemon that stays healthy on a standby', async () => {
    expect(await runRejoin(await afterFailure({ report: crashed }))).toMatchObject({
      state: 'rejoined',
      sentence: wording('amber'),
    });
  });
  test('leaves a crashed daemon that cannot run on a standby to an operator', async () => {
    const world = await afterFailure({ report: crashed, isSystemd: true });
    expect(await runRejoin(world)).toMatchObject({
      state: 'quarantined',
      sentence: wording(crashed.distress),
    });
    world.lease = fencing({ term: t(3), holder: birch });
    await sweep(world);
    expect(isOut(world)).toBe(true);
  });
  test('does the same if its guard was still trying to restart that daemon', async () => {
    const world = await afterFailure({ report: { signing: false }, isSystemd: true });
    expect(await runRejoin(world)).toMatchObject({
      state: 'quarantined',
      sentence: wording(),
    });
  });
  test('forgets a fault once the node has held a term again', async () => {
    const world = await afterFailure({ report: crashed, isSystemd: true });
    amberReports(world, { armedTerm: t(2) });
    expect(await runRejoin(world)).toMatchObject({ state: 'rejoined', sentence: wording('amber') });
  });
  test('takes back a new holder that never signed only when nobody else signs', async () => {
    const world = await afterFailure({ report: {}, phase: 'RELEASED' });
    expect(await runRejoin(world)).toMatchObject({
      state: 'quarantined',
      sentence: wording(),
    });
    await sweep(world);
    expect(isOut(world)).toBe(true);
    world.lease = fencing({ term: t(3), holder: birch });
    await sweep(world);
    expect(isOut(world)).toBe(false);
  });
});

describe('the schedule', () => {
  test('takes back a node that was unreachable at Rejoin', async () => {
    const world = afterMove();
    world.down.add('ssm');
    await runRejoin(world);
    expect(await sweep(world)).toEqual(wording());
    expect(isOut(world)).toBe(true);
    world.down.clear();
    expect(await sweep(world)).toEqual(wording('amber', 'hub-1'));
    expect(isOut(world)).toBe(false);
  });
  test('does not start the units again while a node is being repaired', async () => {
    const world = afterMove();
    amberReports(world, crashed);
    await runRejoin(world);
    await sweep(world);
    expect(world.sent).toHaveLength(1);
    expect(world.wakeUps).toHaveLength(1);
    amberReports(world);
    await sweep(world);
    expect(isOut(world)).toBe(false);
  });
  test('takes back an idle node whose last report is older than the holder’s', async () => {
    const world = afterMove();
    world.silent.add(amber);
    await runRejoin(world);
    world.silent.clear();
    amberReports(world, { height: 88 });
    void world.clock.sleep(durationMs(100)).then(() => amberReports(world));
    await sweep(world);
    expect(isOut(world)).toBe(false);
  });
  test('stops sending a command that an unfit node refuses, until the node is ready', async () => {
    const world = afterMove();
    amberReports(world, crashed);
    world.rejoinResult = { outcome: 'failed', reason: 'no', code: 'WatermarkBehind' };
    for (let minute = 0; minute < 6; minute += 1) await sweep(world);
    expect(world.sent).toHaveLength(3);
    amberReports(world);
    world.rejoinResult = { outcome: 'done', output: { ok: true } };
    await sweep(world);
    expect(isOut(world)).toBe(false);
  });
  test.each([
    ['by an operator a moment ago', robin, 0, [amber]],
    ['by an operator an hour ago', robin, 3_600_000, []],
    ['by Rejoin', 'rejoin', 0, []],
  ])('starts the units at most once after a readmission %s', async (_, by, agoMs, sent) => {
    const world = afterMove();
    const ended = { by, reason: 'It works.', atMs: world.clock.epochMs() - agoMs };
    world.quarantines.set(amber, { ...record, ended });
    await sweep(world);
    await sweep(world);
    expect(world.sent).toEqual(sent);
  });
  test.each<[string, (world: FakeWorld) => void]>([
    ['is paused', (world) => (world.paused = { by: robin, reason: 'Repair.', atMs: 1 })],
    ['is frozen', (world) => world.broken.add('breaker')],
    ['is the holder', (world) => (world.lease = fencing())],
    [
      'was fenced a moment ago',
      (world) => world.quarantines.set(amber, { ...record, atMs: world.clock.epochMs() }),
    ],
  ])('does not touch a node that %s', async (_, change) => {
    const world = afterMove();
    change(world);
    await sweep(world);
    expect(world.sent).toEqual([]);
    expect(isOut(world)).toBe(true);
  });
});
