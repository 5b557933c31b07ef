import { describe, expect, test } from 'vitest';
import { monotonicMs } from '../../core/safety/time.ts';
import { birch, makeLease, t } from '../../test/support/core.ts';
import { withGuard, type GuardHarness } from '../../test/support/guard/guard-harness.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { loopLimits, Watchdog, type Loop } from './watchdog.ts';

/** systemd's watchdog is fed only while all loops make progress. */

const limits = loopLimits({ pollMs: 1_000, readTimeoutMs: 2_000, stopMs: 3_000 });
const run = (
  rounds: readonly (readonly [atMs: number, loop: Loop])[],
): { fed: number[]; logs: string[] } => {
  let now = 0;
  const fed: number[] = [];
  const logs: string[] = [];
  const watchdog = new Watchdog({
    clock: { monotonicMs: () => monotonicMs(now) },
    limits,
    feed: () => fed.push(now),
    log: (message) => logs.push(message),
  });
  for (const [atMs, loop] of rounds) {
    now = atMs;
    watchdog.beat(loop);
  }
  return { fed, logs };
};
/** Each loop iterates once a second, except for one that stops at the given time. */
const seconds = (count: number, stops?: { loop: Loop; atS: number }): [number, Loop][] =>
  Array.from({ length: count }, (_, at) => at).flatMap((at) =>
    (['read', 'gate', 'report'] as const)
      .filter((loop) => loop !== stops?.loop || at < stops.atS)
      .map((loop): [number, Loop] => [at * 1_000, loop]),
  );

describe('the watchdog', () => {
  test('is fed every 3 s while all loops make progress', () => {
    expect(run(seconds(40))).toEqual({
      fed: Array.from({ length: 14 }, (_, at) => at * 3_000),
      logs: [],
    });
  });
  test("each loop's limit covers what an iteration may wait for", () => {
    expect(limits).toEqual({ read: 5_000, gate: 2_000, report: 21_000 });
  });
  test.each<[Loop, number]>([
    ['read', 5_000],
    ['gate', 2_000],
    ['report', 21_000],
  ])('is no longer fed when "%s" makes no progress', (loop, limitMs) => {
    const { fed, logs } = run(seconds(60, { loop, atS: 10 }));
    expect(fed.at(-1)).toBe(3_000 * Math.floor((9_000 + limitMs) / 3_000));
    expect(logs).toEqual([wording(loop)]);
  });
  test('a loop that never ran is late too', () => {
    expect(run(seconds(60, { loop: 'report', atS: 0 })).fed.at(-1)).toBe(21_000);
  });
  test('recovers after a pause of all loops', () => {
    const { fed } = run([
      ...seconds(3),
      [9_000, 'gate'],
      [9_010, 'read'],
      [9_020, 'gate'],
      [9_020, 'report'],
    ]);
    expect(fed.at(-1)).toBe(9_010);
  });
});

describe('the guard sends a heartbeat', () => {
  type Change = (harness: GuardHarness, until: Promise<void>) => void;
  const loopsAfter = async (change: Change, afterMs = 4_000): Promise<string[]> => {
    const seen = new Set<Loop>();
    await withGuard({ suspendCheckMs: 500 }, async (harness) => {
      await harness.during(500);
      let end = (): void => undefined;
      const until = new Promise<void>((resolve) => (end = resolve));
      change(harness, until);
      await harness.during(afterMs);
      harness.onCycle = (loop) => seen.add(loop);
      await harness.during(4_000);
      harness.onCycle = () => undefined;
      end();
    });
    return [...seen].sort();
  };
  test('for each loop, even while the table is unreachable', async () => {
    expect(await loopsAfter(() => undefined)).toEqual(['gate', 'read', 'report']);
    expect(await loopsAfter((harness) => (harness.reachable = false))).toEqual([
      'gate',
      'read',
      'report',
    ]);
  });
  test('for every loop but `report` if the health check hangs', async () => {
    expect(
      await loopsAfter(
        (harness, until) =>
          (harness.driver.health = () =>
            until.then(() => ({ synced: true, height: 1, distress: null }))),
      ),
    ).toEqual(['gate', 'read']);
  });
  test.each([
    [100_000, ['gate', 'read', 'report']],
    [5_000, ['read', 'report']],
  ])('after 80 s of an action whose step ends at %i ms: %j', async (busyUntilMs, loops) => {
    const slow: Change = (harness, until) => {
      Object.assign(harness.driver, { busyUntilMs, stalled: true, activate: () => until });
    };
    expect(await loopsAfter(slow, 80_000)).toEqual(loops);
  });
  test('for every loop but `gate` if an action hangs', async () => {
    const stuck: Change = (harness, until) => {
      harness.driver.demote = () => until;
      harness.lease = makeLease({ holder: birch, term: t(2) });
    };
    expect(await loopsAfter(stuck, 80_000)).toEqual(['read', 'report']);
  });
});
