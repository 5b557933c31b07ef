import { expect, test } from 'vitest';
import type { Notice } from '../../core/approvals/notice.ts';
import { durationMs } from '../../core/safety/time.ts';
import { amber, birch, robin, type v } from '../../test/support/core.ts';
import { never } from '../../test/support/deps.ts';
import { makeIncident } from '../../test/support/lost-machine.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makeFleetDeps, makeHealthyWorld } from '../../test/support/survey.ts';
import { buildIncidentPage } from '../../core/alerts/incident.ts';
import { sendAlert } from '../alerts/send-alert.ts';
import { survey } from './survey.ts';

const createHarness = async () => {
  const world = makeHealthyWorld();
  const deps = makeFleetDeps(world, 30);
  const fleet = await deps.records.readFleet();
  const state = { silent: new Set<string>(), down: new Set<string>(), takes: true };
  const failing = { samples: [], state: 'failing' as const, episode: 'e', paged: false };
  /** Returns the pages of the next minutes. test/integration/obstacles.test.ts has the other notices. */
  const runForMinutes = async (count: number): Promise<Notice[]> => {
    const sent: Notice[] = [];
    const notify = { send: async (notice: Notice) => state.takes && sent.push(notice) > 0 };
    for (const id of fleet) {
      await world.records.writeWatch(id, 'home', state.down.has(id) ? failing : null);
      world.silent[state.silent.has(id) ? 'add' : 'delete'](`${id}/${birch}`);
    }
    for (let minute = 0; minute < count; minute += 1) {
      await world.recordRound();
      await world.clock.run(
        Promise.all([
          survey({}, { ...deps, notify }, never, () => 50_000),
          world.clock.sleep(durationMs(60_000)),
        ]),
      );
    }
    return sent.filter(({ cause }) => cause === undefined);
  };
  return { world, deps, fleet, state, minutes: runForMinutes };
};

test('each problem pages once regardless of other problems, and a common cause is one page', async () => {
  const {
    fleet: [first = '', second = '', ...others],
    state,
    minutes: runForMinutes,
  } = await createHarness();
  expect(await runForMinutes(3)).toEqual([]);
  state.silent.add(first);
  expect(await runForMinutes(8)).toMatchObject([{ subject: wording(first) }]);
  state.down.add(second);
  const down = await runForMinutes(8);
  expect(down).toMatchObject([
    {
      subject: wording(second),
      message: wording(`baton failover ${second}`),
    },
  ]);
  for (const id of others.slice(0, 20)) state.silent.add(id);
  const many = await runForMinutes(8);
  expect(many.map(({ subject }) => subject)).toEqual([wording(20)]);

  state.down.clear();
  for (const id of others.slice(1)) state.silent.delete(id);
  expect(await runForMinutes(3)).toMatchObject([{ page: down[0]?.page, over: true }]);
  state.silent = new Set([first]);
  expect(await runForMinutes(3)).toMatchObject([{ page: many[0]?.page, over: true }]);
});

test('a page or resolution that failed to send is retried by the next survey', async () => {
  const {
    fleet: [first = ''],
    state,
    minutes: runForMinutes,
  } = await createHarness();
  for (const down of [[first], []]) {
    Object.assign(state, { down: new Set(down), takes: false });
    await runForMinutes(3);
    state.takes = true;
    expect((await runForMinutes(3)).map(({ over }) => over === true)).toEqual([down.length === 0]);
  }
});

test('a short outage and a paused validator cause no page', async () => {
  const {
    world,
    fleet: [first = ''],
    state,
    minutes: runForMinutes,
  } = await createHarness();
  state.down.add(first);
  expect(await runForMinutes(1)).toEqual([]);
  await world.records.pause(first as typeof v, { by: robin, reason: 'Work.', atMs: 1 });
  expect(await runForMinutes(5)).toEqual([]);
});

test('the page of a retired validator is resolved', async () => {
  const { deps, fleet, state, minutes: runForMinutes } = await createHarness();
  state.down.add(String(fleet[0]));
  expect(await runForMinutes(8)).toHaveLength(1);
  await deps.records.dropFromFleet(fleet[0]!);
  expect(await runForMinutes(2)).toMatchObject([{ over: true }]);
});

test.each([
  ['has been paged', true, ['hub-3']],
  ['could not be paged', false, ['3']],
])('the validators of a lost machine that %s', async (_, isPaged, paged) => {
  const { world, deps, state, minutes: runForMinutes } = await createHarness();
  const incident = makeIncident();
  const alert = { key: incident.page, notice: buildIncidentPage(incident) };
  if (isPaged) await sendAlert({ ...deps, notify: { send: async () => true } }, alert, never);
  for (const { validator } of incident.members) world.silent.add(`${validator}/${amber}`);
  await deps.records.incidents.open(incident);
  state.down = new Set(['hub-1', 'hub-2', 'hub-3']);
  const subjects = (await runForMinutes(4)).map(({ subject }) => subject);
  expect(subjects).toEqual(paged.map((name) => wording(name)));
});
