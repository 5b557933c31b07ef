import { expect, test } from 'vitest';
import type { Notice } from '../../core/approvals/notice.ts';
import { appendProtocols } from '../../core/guard/builds.ts';
import type { CompanionState } from '../../core/guard/companions.ts';
import { digestSettings } from '../../core/guard/settings-digest.ts';
import { durationMs } from '../../core/safety/time.ts';
import { buildValidatorStatus } from '../../core/view/status.ts';
import { amber, birch, v } from '../../test/support/core.ts';
import { never } from '../../test/support/deps.ts';
import { makeHealthyWorld } from '../../test/support/survey.ts';
import { readSnapshot } from '../queries/snapshot.ts';
import { survey } from './survey.ts';

const unit = 'feeder.service';
const running: CompanionState = { unit, shouldRun: true, isRunning: true, problem: null };
const stopped: CompanionState = { ...running, shouldRun: false, isRunning: false };
const down: CompanionState = { ...running, isRunning: false, problem: 'down' };

const createHarness = () => {
  const world = makeHealthyWorld();
  const deps = world.deps();
  const states = new Map<string, CompanionState | Error>([
    [amber, running],
    [birch, stopped],
  ]);
  const configure = (companions: string[]): void => {
    const { chain, custody, policy } = world.config;
    const digest = digestSettings({ chain, custody, ...policy, keyId: 'alias/k', companions });
    for (const [node, report] of world.reports) {
      world.reports.set(node, { ...report, build: appendProtocols('b1', digest) });
    }
  };
  configure([unit]);
  deps.records.readCompanions = async (_, node) => {
    const state = states.get(node);
    if (state instanceof Error) throw state;
    return state && [state];
  };
  deps.records.readWatcher = async () => ({
    ...{ owner: 'w', generation: 1, round: 1 },
    atMs: world.clock.epochMs(),
  });
  const runForMinutes = async (count: number): Promise<Notice[]> => {
    const sent: Notice[] = [];
    const notify = { send: async (notice: Notice) => sent.push(notice) > 0 };
    for (let minute = 0; minute < count; minute += 1) {
      const surveying = survey({}, { ...deps, notify }, never, () => 50_000);
      await world.clock.run(Promise.all([surveying, world.clock.sleep(durationMs(60_000))]));
    }
    return sent;
  };
  const readStatus = async () => buildValidatorStatus(await readSnapshot(deps, v, never));
  return { states, configure, runForMinutes, readStatus };
};

test("the holder's companion alerts once by unit and node, also while a standby's alert is open", async () => {
  const { states, runForMinutes } = createHarness();
  expect(await runForMinutes(3)).toEqual([]);
  states.set(birch, { ...stopped, problem: 'masked' });
  const [standby] = await runForMinutes(3);
  expect(standby?.message).toContain('Companion service feeder.service on birch is masked.');
  states.set(amber, down);
  const alerts = await runForMinutes(5);
  expect(alerts).toMatchObject([{ subject: 'Baton: hub-1 is missing a companion service' }]);
  expect(alerts[0]?.message).toContain(
    'Companion service feeder.service on amber is not running. Baton keeps trying to start it. ' +
      'This starts no failover. On amber:\nNext: systemctl status feeder.service',
  );
  states.set(amber, running);
  expect(await runForMinutes(2)).toMatchObject([{ page: alerts[0]?.page, over: true }]);
  states.set(birch, stopped);
  expect(await runForMinutes(2)).toMatchObject([{ page: standby?.page, over: true }]);
});

test('a failing companion changes neither the health nor the readiness of any node', async () => {
  const { states, runForMinutes, readStatus } = createHarness();
  await runForMinutes(2);
  const before = await readStatus();
  expect(before).toMatchObject({ level: 'calm', couldMove: { answer: 'yes' } });
  states.set(amber, down).set(birch, { ...stopped, isRunning: true, problem: 'not-stopping' });
  const { remarks, ...after } = await readStatus();
  expect({ ...after, remarks: [] }).toEqual({ ...before, level: 'act' });
  expect(remarks.map(({ level }) => level)).toEqual(['act', 'look']);
});

test('a failed read is a finding of its own, and a guard without companions is not read', async () => {
  const { states, configure, runForMinutes, readStatus } = createHarness();
  await runForMinutes(2);
  states.set(amber, new Error('throttled'));
  expect(await readStatus()).toMatchObject({
    health: 'healthy',
    remarks: [{ text: expect.stringContaining('on amber cannot be read') as string }],
  });
  configure([]);
  expect((await readStatus()).remarks).toEqual([]);
});
