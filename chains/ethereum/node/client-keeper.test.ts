import { expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { runDuring } from '../../../test/support/guard/guard-harness.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { ClientKeeper } from './client-keeper.ts';
import { IdleClient, type NodeUnits } from '../../../test/support/systemd/node-units.ts';

const runKeeper = async (
  systemctl: NodeUnits,
  lengthMs: number,
  stateDir = tempDirForTest('keeper-'),
): Promise<ClientKeeper> => {
  const clock = new VirtualClock();
  const keeper = new ClientKeeper({ unit: 'c.service', stateDir, clock, systemctl });
  await runDuring(clock, keeper, () => clock.sleep(durationMs(lengthMs)));
  return keeper;
};

const createUnit = ({ state = 'active', loadState = 'loaded', isBroken = false }): NodeUnits => {
  const client = new IdleClient('c.service');
  client.isBroken = isBroken;
  if (state === 'failed') client.crash();
  if (state === 'inactive') client.up = false;
  if (loadState === 'masked') client.units.mask();
  return client.units;
};

test.each([
  ['restarts a crashed client', { state: 'failed' }, 1],
  ['leaves a stopped client down', { state: 'inactive' }, 0],
  ['leaves a masked client down', { state: 'failed', loadState: 'masked' }, 0],
])('%s', async (_, fields, starts) => {
  const unit = createUnit(fields);
  expect((await runKeeper(unit, 10_000)).distress?.code).toBe(
    starts === 0 ? 'ValidatorDown' : undefined,
  );
  expect(unit.starts).toBe(starts);
});

test('reports a unit that is still activating as starting', async () => {
  const unit = createUnit({});
  Object.assign(unit.settings, { ActiveState: 'activating', SubState: 'start-pre' });
  expect((await runKeeper(unit, 10_000)).distress?.code).toBe('Starting');
  expect(unit.starts).toBe(0);
});

test('backs off from a client that keeps crashing, and reports it', async () => {
  const unit = createUnit({ state: 'failed', isBroken: true });
  expect((await runKeeper(unit, 61_000)).distress?.code).toBe('ValidatorDown');
  expect(unit.starts).toBe(8);
});

test.each([
  ['starts a client that ran before', 'active', 'loaded', 1],
  ['does not start a client that never ran', 'inactive', 'loaded', 0],
  ['does not start a masked client', 'active', 'masked', 0],
])('the next guard %s', async (_, before, loadState, starts) => {
  const stateDir = tempDirForTest('keeper-');
  await runKeeper(createUnit({ state: before }), 3_000, stateDir);
  const unit = createUnit({ state: 'inactive', loadState });
  await runKeeper(unit, 10_000, stateDir);
  expect(unit.starts).toBe(starts);
});
