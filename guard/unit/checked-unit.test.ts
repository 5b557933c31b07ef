import { expect, test } from 'vitest';
import { getUnitPhase } from '../../chains/shared/node/unit-monitor.ts';
import { DistressError } from '../../core/guard/distress.ts';
import { durationMs } from '../../core/safety/time.ts';
import { MemoryHost } from '../../test/support/systemd/memory-host.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { CheckedUnit, type StartCheck } from './checked-unit.ts';

const name = 'client.service';

const createUnit = (check: StartCheck, settings = '') => {
  const clock = new VirtualClock();
  // No process ever ends, or reports that it is ready.
  const machine = new MemoryHost(() => ({ pid: 1, signal: () => undefined }), clock);
  machine.define(name, `[Service]\nExecStart=/bin/client\n${settings}`);
  machine.define('slow.service', '[Service]\nType=notify\nExecStart=/bin/slow');
  const starts: string[] = [];
  const run = async (argv: readonly string[]) => {
    starts.push(...argv.filter((word) => /^(start|try-restart)$/.test(word)));
    return machine.systemctl(...argv.slice(1));
  };
  const observation = { read: () => '', write: () => undefined };
  const host = { run, observation, hasProcess: () => false, readHead: async () => null };
  const limits = { stopMs: durationMs(1_000), timeoutMs: 1_000, clock };
  return {
    starts,
    clock,
    unit: new CheckedUnit({ unit: name, launches: 'processes', run, host, ...limits }, check),
  };
};

test('a client that passes the check is started and restarted', async () => {
  const { unit, starts } = createUnit(async () => undefined);
  expect([await unit.restart(name), await unit.start(name)]).toEqual([true, true]);
  expect(starts).toEqual(['try-restart', 'start']);
});

test.each([
  ['Type=notify', true, 'starting'],
  ['ExecStartPre=/bin/slow', true, 'starting'],
  ['Type=simple', true, null],
  // The start lock would make systemd skip it later.
  ['[Unit]\nWants=slow.service\nAfter=slow.service', false, 'stopped'],
])('the start of a unit with %j has begun: %s', async (settings, hasBegun, phase) => {
  const { unit, clock } = createUnit(async () => undefined, settings);
  expect(await clock.run(unit.start(name))).toBe(hasBegun);
  expect(getUnitPhase(await unit.readStatus())).toBe(phase);
});

test('a client that fails it is neither', async () => {
  const { unit, starts } = createUnit(() => Promise.reject(new DistressError('StartRefused', '')));
  await expect(unit.start(name)).rejects.toMatchObject({ code: 'StartRefused' });
  expect([await unit.restart(name), starts]).toEqual([false, []]);
});

test.each(['stop', 'kill'] as const)('a %s during the check cancels the start', async (order) => {
  const { unit, starts } = createUnit((): Promise<void> => unit[order](name));
  expect([await unit.start(name), starts]).toEqual([false, []]);
});
