import { describe, expect, test, vi } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { runDuring } from '../../../test/support/guard/guard-harness.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { ClientKeeper } from './client-keeper.ts';
import type { ServedKeys } from './key-reload.ts';
import { toPlainLaunch } from '../../../test/support/guard/plain-launch.ts';
import { IdleClient, type NodeUnits } from '../../../test/support/systemd/node-units.ts';

const runKeeper = async (
  systemctl: NodeUnits,
  lengthMs: number,
  stateDir = tempDirForTest('keeper-'),
  signer: ServedKeys = { publicKeys: ['a', 'b'], isServing: true, isLoaded: true },
  command = 'teku vc',
): Promise<ClientKeeper> => {
  const clock = new VirtualClock();
  const readLaunch = async () => toPlainLaunch(command);
  const keeper = new ClientKeeper({ unit: 'c.service', stateDir, clock, systemctl, readLaunch });
  await runDuring(clock, { run: (signal: AbortSignal) => keeper.run(signal, signer) }, () =>
    clock.sleep(durationMs(lengthMs)),
  );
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

describe('a guard that starts with', () => {
  const added = { publicKeys: ['a', 'b', 'c'], isServing: true, isLoaded: true };
  const runFirstGuard = async () => {
    const stateDir = tempDirForTest('keeper-');
    const client = new IdleClient('c.service');
    await runKeeper(client.units, 3_000, stateDir);
    return { stateDir, client };
  };

  test.each([
    ['an added key restarts its client once', added, ['stop', 'start']],
    ['a removed key does too', { ...added, publicKeys: ['a'] }, ['stop', 'start']],
    ['an added key does so on a standby', { ...added, isLoaded: false }, ['stop', 'start']],
    ['the same keys does not', { ...added, publicKeys: ['b', 'a'] }, []],
    ['an added key waits for its signer', { ...added, isServing: false }, []],
  ])('%s', async (_, signer, log) => {
    const { stateDir, client } = await runFirstGuard();
    await runKeeper(client.units, 70_000, stateDir, signer);
    await runKeeper(client.units, 70_000, stateDir, signer);
    expect(client.log).toEqual(log);
  });

  test.each([
    ['an added key restarts Lighthouse with its flag', added, ' --init-slashing-protection'],
    ['a removed key restarts Lighthouse without it', { ...added, publicKeys: ['a'] }, ''],
  ])('%s', async (_, signer, flag) => {
    const { stateDir, client } = await runFirstGuard();
    await runKeeper(client.units, 70_000, stateDir, signer, `lighthouse vc${flag}`);
    expect(client.log).toEqual(['stop', 'start']);
  });

  test.each([true, false])(
    'an added key spares Lighthouse without its flag (holder: %s)',
    async (isLoaded) => {
      const { stateDir, client } = await runFirstGuard();
      const runGuard = () =>
        runKeeper(client.units, 70_000, stateDir, { ...added, isLoaded }, 'lighthouse vc');
      await runGuard();
      const { distress, pendingRestart } = await runGuard();
      expect([client.log, distress, pendingRestart?.code]).toEqual([[], null, 'RestartPending']);
      await client.units.restart('c.service');
      expect((await runGuard()).pendingRestart).toBeNull();
      expect(client.log).toEqual(['stop', 'start']);
    },
  );

  test('an added key leaves a stopped client down', async () => {
    const { stateDir, client } = await runFirstGuard();
    await client.units.stop('c.service');
    await runKeeper(client.units, 70_000, stateDir, added);
    expect(client.log).toEqual(['stop']);
  });

  test('an added key starts its client once after a boot', async () => {
    const { stateDir } = await runFirstGuard();
    const client = new IdleClient('c.service');
    client.up = false;
    client.units.settings['InactiveExitTimestampMonotonic'] = '0';
    await runKeeper(client.units, 70_000, stateDir, added);
    expect(client.log).toEqual(['start']);
  });

  test.each([
    ['is refused at first', false],
    ['outlasts its command', true],
  ])('an added key restarts its client once if that %s', async (_, hasEffect) => {
    const { stateDir, client } = await runFirstGuard();
    vi.spyOn(client.units, 'restart').mockImplementationOnce(async (unit) => {
      if (hasEffect) await client.units.restart(unit);
      return false;
    });
    await runKeeper(client.units, 100_000, stateDir, added);
    expect(client.log).toEqual(['stop', 'start']);
  });
});
