import { expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { durationMs } from '../../core/safety/time.ts';
import { amber, birch, makeReport, robin, v } from '../../test/support/core.ts';
import { getMetric, makeHealthyWorld, runSurvey } from '../../test/support/survey.ts';

/** The only validator is paused, and so the whole fleet is. */
const createHarness = async () => {
  const world = makeHealthyWorld();
  await world.records.pause(v, { by: robin, reason: 'Work.', atMs: world.clock.epochMs() });
  const runForMinutes = async (count: number): Promise<Notice[]> => {
    const sent: Notice[] = [];
    const notify = { send: async (notice: Notice) => sent.push(notice) > 0 };
    for (let minute = 0; minute < count; minute += 1) {
      world.measured.figures.length = 0;
      await world.recordRound();
      await runSurvey(world, { ...world.deps(), notify });
      await world.clock.run(world.clock.sleep(durationMs(60_000)));
    }
    return sent.filter(({ cause }) => cause === undefined);
  };
  const reportOnStandby = (distress: string | null): unknown =>
    world.reports.set(birch, makeReport({ node: birch, signing: false, distress }));
  return { world, runForMinutes, reportOnStandby };
};

test('a pause silences a stopped client, but not a standby with its own key', async () => {
  const { world, runForMinutes, reportOnStandby } = await createHarness();
  world.reports.set(amber, makeReport({ distress: 'ValidatorDown: it is inactive.' }));
  expect([await runForMinutes(3), getMetric(world, 'NeedsPerson')]).toEqual([[], 0]);

  reportOnStandby('OwnKey: it has one.');
  const pages = await runForMinutes(2);
  expect(pages).toMatchObject([{ kind: 'trouble', validator: v, runbook: 'NeedsPerson' }]);
  expect([pages[0]?.severity, getMetric(world, 'NeedsPerson')]).toEqual([undefined, 1]);

  reportOnStandby(null);
  expect(await runForMinutes(2)).toMatchObject([{ page: pages[0]?.page, over: true }]);
});

test.each([
  ['left with its active keys on a standby', 'StoppedWithKeys', 0],
  ['in distress', 'OwnKey', 1],
])('a page that 0.6.0 stored as "%s" stays open until the risk ends', async (key, code, added) => {
  const { world, runForMinutes, reportOnStandby } = await createHarness();
  reportOnStandby(`${code}: x`);
  await runForMinutes(1);
  const prefix = itemKeys.survey('');
  const item = [...world.table.items.keys()].find((pk) => new RegExp(`^${prefix}\\w+$`).test(pk));
  const atMs = world.clock.epochMs();
  const problems = { [key]: { node: 'birch', sinceMs: atMs - 600_000, page: 'old' } };
  const note = { validator: v, reports: { atMs, nodes: {} }, heads: [], problems };
  world.table.put(item ?? '', { notes: [note] });

  expect((await runForMinutes(3)).map(({ over }) => over)).toEqual(Array(added).fill(undefined));
  reportOnStandby(null);
  const resolved = await runForMinutes(2);
  expect(resolved).toHaveLength(added + 1);
  expect(resolved).toContainEqual(expect.objectContaining({ page: 'old', over: true }));
});
