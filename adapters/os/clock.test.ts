import { describe, expect, test } from 'vitest';
import { durationMs } from '../../core/safety/time.ts';
import {
  randomHex,
  createMonotonicClock,
  findClockFault,
  sampleClocks,
  systemClock,
} from './clock.ts';

test('the monotonic clock never goes backwards', () => {
  let last = systemClock.monotonicMs();
  for (let i = 0; i < 2_000; i += 1) {
    const now = systemClock.monotonicMs();
    expect(now).toBeGreaterThanOrEqual(last);
    last = now;
  }
});

test('sleep lasts at least as long as requested', async () => {
  const start = systemClock.monotonicMs();
  await systemClock.sleep(durationMs(30));
  expect(systemClock.monotonicMs() - start).toBeGreaterThanOrEqual(28);
});

test('sleep ends early with the abort reason', async () => {
  const controller = new AbortController();
  const asleep = systemClock.sleep(durationMs(10_000), controller.signal);
  controller.abort(new Error('superseded'));
  await expect(asleep).rejects.toThrow('aborted');
});

test('a timeout aborts after its duration', async () => {
  const start = systemClock.monotonicMs();
  const signal = systemClock.timeout(durationMs(20.5));
  expect(signal.aborted).toBe(false);
  // The signal alone does not keep the event loop alive.
  await systemClock.sleep(durationMs(5_000), signal).catch(() => undefined);
  expect(signal.aborted).toBe(true);
  expect(systemClock.monotonicMs() - start).toBeGreaterThanOrEqual(18);
});

test('randomHex has the requested length', () => {
  expect(randomHex(16)).toMatch(/^[a-f0-9]{32}$/);
  expect(randomHex(16)).not.toBe(randomHex(16));
});

describe('combining two monotonic clocks', () => {
  const at = { fine: 1_000, boot: 5_000 as number | undefined };
  const fresh = (): (() => number) => {
    Object.assign(at, { fine: 1_000, boot: 5_000 });
    return createMonotonicClock({ fineMs: () => at.fine, bootMs: () => at.boot });
  };
  test.each<[string, number, number, number]>([
    ['the fine one counts while they agree', 100, 110, 100],
    ['the coarse one counts after a suspend, which the fine one did not see', 100, 60_100, 60_100],
    ['the fine one is believed when the coarse one lags', 100, 40, 100],
  ])('%s', (_, fine, boot, expected) => {
    const now = fresh();
    Object.assign(at, { fine: 1_000 + fine, boot: 5_000 + boot });
    expect(now()).toBe(expected);
    Object.assign(at, { fine: 1_000, boot: 5_000 });
    expect(now()).toBe(expected);
  });
  test.each([undefined, Number.NaN])(
    'throws if the suspend-aware clock stops working (%s)',
    (gone) => {
      const now = fresh();
      at.boot = gone;
      expect(now).toThrow('ClockLost');
    },
  );
  test('uses the fine clock on a machine without the coarse one', () => {
    at.boot = undefined;
    at.fine = 1_000;
    const now = createMonotonicClock({ fineMs: () => at.fine, bootMs: () => at.boot });
    at.fine = 1_200;
    expect(now()).toBe(200);
  });
});

describe('on a busy machine', () => {
  /** Correct clocks. The process is interrupted for 300 ms before the given reading. */
  const interruptAt = (reading: number) => {
    const time = { awakeMs: 0, suspendedMs: 0, readings: 0 };
    const fineMs = (): number => {
      time.readings += 1;
      time.awakeMs += time.readings === reading ? 300 : 1;
      return time.awakeMs;
    };
    return { time, fineMs, bootMs: () => fineMs() + time.suspendedMs };
  };

  test.each([2, 3, 10])('an interruption at reading %i is no clock fault', async (reading) => {
    expect(findClockFault(await sampleClocks(interruptAt(reading)))).toBeNull();
  });

  test('an interruption at the start does not hide part of a later suspend', () => {
    const clocks = interruptAt(2);
    const now = createMonotonicClock(clocks);
    const beforeMs = now();
    clocks.time.suspendedMs = 1_000;
    expect(now() - beforeMs).toBeGreaterThanOrEqual(1_000);
  });
});
