import { expect, test } from 'vitest';
import { DistressError } from '../../core/guard/distress.ts';
import { durationMs } from '../../core/safety/time.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { CheckedUnit, type StartCheck } from './checked-unit.ts';

const name = 'client.service';

const createUnit = (check: StartCheck) => {
  const starts: string[] = [];
  const run = async (argv: readonly string[]) => {
    starts.push(...argv.filter((word) => /^(start|try-restart)$/.test(word)));
    return { exitCode: 0, stdout: '' };
  };
  const observation = { read: () => '', write: () => undefined };
  const host = { run, observation, hasProcess: () => false, readHead: async () => null };
  const limits = { stopMs: durationMs(1_000), timeoutMs: 1_000, clock: new VirtualClock() };
  return {
    starts,
    unit: new CheckedUnit({ unit: name, launches: 'processes', run, host, ...limits }, check),
  };
};

test('a client that passes the check is started and restarted', async () => {
  const { unit, starts } = createUnit(async () => undefined);
  expect([await unit.start(name), await unit.restart(name)]).toEqual([true, true]);
  expect(starts).toEqual(['start', 'try-restart']);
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
