import { describe, expect, test } from 'vitest';
import { noteReports, type ReportNotes } from '../../core/guard/report-age.ts';
import { durationMs } from '../../core/safety/time.ts';
import { amber, birch, makeLease, makeReport, robin, t, v } from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call } from '../../test/support/failover.ts';
import { rejoinSweep } from './rejoin-sweep.ts';

const quarantine = (world: FakeWorld): void => {
  world.lease = makeLease({ term: t(2), releasedTerm: t(2), holder: birch });
  world.quarantines.set(amber, { term: t(2), kind: 'attested', atMs: world.clock.epochMs() });
};

const reinstate = (world: FakeWorld): void => {
  world.lease = makeLease({ term: t(3), releasedTerm: t(3) });
  const command = { term: t(2), dueMs: world.clock.epochMs() };
  void world.records.orders.addCommand({ validator: v, node: amber }, command);
};

/** No command reaches amber. `countCommands` runs the survey and the sweep each minute. */
const loseAmber = (fence: (world: FakeWorld) => void) => {
  const world = new FakeWorld();
  const { clock } = world;
  fence(world);
  world.reports.set(amber, makeReport({ signing: false }));
  world.rejoinResult = { outcome: 'failed', reason: 'DeliveryTimedOut' };
  const nonces = new Set<string>();
  const deps = world.deps();
  deps.rejoinCommand.sendOnce = async ({ nonce }) => {
    nonces.add(nonce);
    return nonce;
  };
  let reports: ReportNotes | undefined;
  const countCommands = async (minutes: number): Promise<number> => {
    const before = nonces.size;
    for (let minute = 0; minute < minutes; minute += 1) {
      const nextMinute = clock.sleep(durationMs(60_000));
      const report = await deps.records.readReport(v, amber);
      reports = noteReports(reports, { [amber]: report }, clock.epochMs());
      await world.records.journal.writeSurvey(new Map([[v, { reports, heads: [], problems: [] }]]));
      await call(world, rejoinSweep, { sweep: true }, deps);
      await clock.run(nextMinute);
    }
    return nonces.size - before;
  };
  return { world, countCommands };
};

describe.each([
  ['in quarantine', quarantine],
  ['that was reinstated', reinstate],
])('a lost node %s', (_, fence) => {
  test('gets one command an hour after the first, until its guard reports', async () => {
    const { world, countCommands } = loseAmber(fence);
    expect(await countCommands(62)).toBeGreaterThan(15);
    expect(await countCommands(60)).toBe(1);
    world.silent.clear();
    expect(await countCommands(1)).toBeGreaterThan(1);
  });
});

test('a lost node gets a command as soon as it is readmitted', async () => {
  const { world, countCommands } = loseAmber(quarantine);
  await countCommands(62);
  const ended = { by: robin, reason: 'It is back.', atMs: world.clock.epochMs() };
  world.quarantines.set(amber, { term: t(2), kind: 'attested', atMs: 1, ended });
  expect(await countCommands(1)).toBeGreaterThan(1);
});
