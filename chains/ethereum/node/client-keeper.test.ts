import { expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { runDuring } from '../../../test/support/guard/guard-harness.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { ClientKeeper } from './client-keeper.ts';

class ClientUnit {
  state = 'active';
  loadState = 'loaded';
  /** Type=simple: the start succeeds, and the process then exits. */
  isBroken = false;
  starts = 0;
  async properties(): Promise<Map<string, string>> {
    return new Map(Object.entries({ ActiveState: this.state, LoadState: this.loadState }));
  }
  async start(): Promise<boolean> {
    this.starts += 1;
    this.state = this.isBroken ? 'failed' : 'active';
    return true;
  }
}

const runKeeper = async (
  systemctl: ClientUnit,
  lengthMs: number,
  stateDir = tempDirForTest('keeper-'),
): Promise<ClientKeeper> => {
  const clock = new VirtualClock();
  const keeper = new ClientKeeper({ unit: 'c.service', stateDir, clock, systemctl });
  await runDuring(clock, keeper, () => clock.sleep(durationMs(lengthMs)));
  return keeper;
};
const createUnit = (fields: Partial<ClientUnit>): ClientUnit =>
  Object.assign(new ClientUnit(), fields);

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
