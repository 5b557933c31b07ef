import { expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import type { Notice } from '../../core/approvals/notice.ts';
import { appendProtocols } from '../../core/guard/builds.ts';
import type { CompanionState } from '../../core/guard/companions.ts';
import { digestSettings } from '../../core/guard/settings-digest.ts';
import { durationMs } from '../../core/safety/time.ts';
import { buildValidatorStatus } from '../../core/view/status.ts';
import { amber, birch, v } from '../../test/support/core.ts';
import { never } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { makeHealthyWorld } from '../../test/support/survey.ts';
import { readSnapshot } from '../queries/snapshot.ts';
import { survey } from './survey.ts';

const unit = 'feeder.service';
const running: CompanionState = { unit, shouldRun: true, isRunning: true, problem: null };
const stopped: CompanionState = { ...running, shouldRun: false, isRunning: false };
const down: CompanionState = { ...running, isRunning: false, problem: 'down' };

const createHarness = async () => {
  const world = makeHealthyWorld();
  const deps = world.deps();
  const setState = (node: typeof amber, state: CompanionState): Promise<void> =>
    world.records.writeCompanions({ validator: v, node }, [state]);
  await setState(amber, running);
  await setState(birch, stopped);
  const configure = (companions: string[]): void => {
    const { chain, custody, policy } = world.config;
    const digest = digestSettings({ chain, custody, ...policy, keyId: 'alias/k', companions });
    for (const [node, report] of world.reports.entries()) {
      world.reports.set(node, { ...report, build: appendProtocols('b1', digest) });
    }
  };
  configure([unit]);
  const runForMinutes = async (count: number): Promise<Notice[]> => {
    const sent: Notice[] = [];
    const notify = { send: async (notice: Notice) => sent.push(notice) > 0 };
    for (let minute = 0; minute < count; minute += 1) {
      await world.recordRound();
      const surveying = survey({}, { ...deps, notify }, never, () => 50_000);
      await world.clock.run(Promise.all([surveying, world.clock.sleep(durationMs(60_000))]));
    }
    return sent;
  };
  const readStatus = async () => {
    await world.recordRound();
    return buildValidatorStatus(await readSnapshot(deps, v, never));
  };
  return { world, setState, configure, runForMinutes, readStatus };
};

test("the holder's companion alerts once by unit and node, also while a standby's alert is open", async () => {
  const { setState, runForMinutes } = await createHarness();
  expect(await runForMinutes(3)).toEqual([]);
  await setState(birch, { ...stopped, problem: 'masked' });
  const [standby] = await runForMinutes(3);
  expect(standby?.message).toEqual(wording('feeder.service', 'birch'));
  await setState(amber, down);
  const alerts = await runForMinutes(5);
  expect(alerts).toMatchObject([{ subject: wording('hub-1') }]);
  expect(alerts[0]?.message).toEqual(
    wording('feeder.service', 'amber', 'systemctl status feeder.service'),
  );
  await setState(amber, running);
  expect(await runForMinutes(2)).toMatchObject([{ page: alerts[0]?.page, over: true }]);
  await setState(birch, stopped);
  expect(await runForMinutes(2)).toMatchObject([{ page: standby?.page, over: true }]);
});

test('a failing companion changes neither the health nor the readiness of any node', async () => {
  const { setState, runForMinutes, readStatus } = await createHarness();
  await runForMinutes(2);
  const before = await readStatus();
  expect(before).toMatchObject({ level: 'calm', couldMove: { answer: 'yes' } });
  await setState(amber, down);
  await setState(birch, { ...stopped, isRunning: true, problem: 'not-stopping' });
  const { remarks, ...after } = await readStatus();
  expect({ ...after, problems: [], remarks: [] }).toEqual({ ...before, level: 'act' });
  expect(remarks.map(({ level }) => level)).toEqual(['act', 'look']);
});

test('a failed read is a finding of its own, and a guard without companions is not read', async () => {
  const { world, configure, runForMinutes, readStatus } = await createHarness();
  await runForMinutes(2);
  world.down.add(`${itemKeys.node(v, amber)}#companions`);
  expect(await readStatus()).toMatchObject({
    health: 'healthy',
    remarks: [{ text: wording('amber') }],
  });
  configure([]);
  expect((await readStatus()).remarks).toEqual([]);
});
