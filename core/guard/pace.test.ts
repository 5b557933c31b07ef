import { describe, expect, test } from 'vitest';
import { amber, birch, makeLease } from '../../test/support/core.ts';
import { durationMs, monotonicMs } from '../safety/time.ts';
import {
  alertMs,
  isAlert,
  isPeekUnchanged,
  maxReportIntervalMs,
  mayPeek,
  initialPace,
  onLocalWake,
  onWakeSignal,
  getReadDelayMs,
  getReportIntervalMs,
  type Pace,
} from './pace.ts';

const call = '0123456789abcdef';
const other = 'fedcba9876543210';

describe('a wake-up signal', () => {
  const seen = onWakeSignal(initialPace, makeLease({ call }), monotonicMs(5));
  test('makes the guard alert for thirty seconds, as does the first read of a lease', () => {
    expect(seen).toEqual({ call, alertUntilMs: 30_005 });
    expect(onWakeSignal(initialPace, makeLease(), monotonicMs(1))).toEqual({
      call: '',
      alertUntilMs: 30_001,
    });
    expect(alertMs).toBe(30_000);
  });
  test('counts once', () => {
    expect(onWakeSignal(seen, makeLease({ call }), monotonicMs(9))).toBe(seen);
    const uncalled: Pace = { call: '', alertUntilMs: monotonicMs(0) };
    expect(onWakeSignal(uncalled, makeLease(), monotonicMs(9))).toBe(uncalled);
  });
  test('counts again if it changes or is removed', () => {
    expect(onWakeSignal(seen, makeLease({ call: other }), monotonicMs(9))).toEqual({
      call: other,
      alertUntilMs: 30_009,
    });
    expect(onWakeSignal(seen, makeLease(), monotonicMs(9))).toEqual({
      call: '',
      alertUntilMs: 30_009,
    });
  });
  test('is not implied by a missing lease', () => {
    expect(onWakeSignal(seen, undefined, monotonicMs(9))).toBe(seen);
  });
});

describe('alert', () => {
  const quiet: Pace = { call, alertUntilMs: monotonicMs(0) };
  const called: Pace = { call, alertUntilMs: monotonicMs(100) };
  test.each<[string, Pace, ReturnType<typeof makeLease> | undefined, number, boolean]>([
    ['is off before the first lease', initialPace, undefined, 0, false],
    ['is off in a quiet HELD', quiet, makeLease(), 0, false],
    ['is on after a wake-up signal', called, makeLease(), 99, true],
    ['is on after a wake-up signal, even without a lease', called, undefined, 99, true],
    ['is off once the signal is old', called, makeLease(), 100, false],
    ['is on in FENCING', quiet, makeLease({ phase: 'FENCING' }), 0, true],
    ['is on in RELEASED', quiet, makeLease({ phase: 'RELEASED' }), 0, true],
  ])('%s', (_, pace, lease, nowMs, alert) => {
    expect(isAlert(pace, lease, monotonicMs(nowMs))).toBe(alert);
  });
});

test.each([
  [false, false, 3_000],
  [false, true, 1_000],
  [true, false, 200],
  [true, true, 200],
])('the next read, alert %o, after a failure %o: in %i ms', (alert, failed, ms) => {
  expect(
    getReadDelayMs({ alert, failed }, { pollMs: durationMs(3_000), movingPollMs: durationMs(200) }),
  ).toBe(ms);
});
test('a failure never delays the next read', () => {
  expect(
    getReadDelayMs(
      { alert: false, failed: true },
      { pollMs: durationMs(400), movingPollMs: durationMs(200) },
    ),
  ).toBe(400);
});

describe('a peek', () => {
  const may = {
    alert: false,
    holds: false,
    lease: makeLease({ holder: amber }),
    node: birch,
    peeks: 0,
  };
  test('is for a quiet standby that knows the lease', () => {
    expect(mayPeek(may)).toBe(true);
    expect(mayPeek({ ...may, peeks: 8 })).toBe(true);
  });
  test.each<[string, Partial<Parameters<typeof mayPeek>[0]>]>([
    ['is alert', { alert: true }],
    ['holds', { holds: true }],
    ['knows no lease', { lease: undefined }],
    ['is the holder', { node: amber }],
    ['has peeked nine times in a row', { peeks: 9 }],
  ])('is not for a guard that %s', (_, overrides) => {
    expect(mayPeek({ ...may, ...overrides })).toBe(false);
  });
  test('is unchanged unless the version or the wake-up signal changes', () => {
    expect(isPeekUnchanged(makeLease({ version: 3, call }), makeLease({ version: 3, call }))).toBe(
      true,
    );
    expect(isPeekUnchanged(makeLease({ version: 4, call }), makeLease({ version: 3, call }))).toBe(
      false,
    );
    expect(
      isPeekUnchanged(makeLease({ version: 3, call: other }), makeLease({ version: 3, call })),
    ).toBe(false);
    expect(isPeekUnchanged(undefined, makeLease())).toBe(false);
    expect(isPeekUnchanged(undefined, undefined)).toBe(true);
  });
});

describe('the report interval', () => {
  const timing = {
    leaseMs: durationMs(15_000),
    stopMs: durationMs(3_000),
    marginMs: durationMs(2_000),
  };
  test.each([
    [false, false, false, 30_000],
    [false, true, false, 5_000],
    [true, false, false, 2_000],
    [true, true, false, 2_000],
    [false, false, true, 1_000],
    [false, true, true, 1_000],
    [true, true, true, 1_000],
  ])('alert %o, holds %o, failed %o: every %i ms', (alert, holds, failed, ms) => {
    expect(getReportIntervalMs({ alert, holds, failed }, timing)).toBe(ms);
  });
  test('of a holder or an alert standby leaves time for a retry under a short lease', () => {
    const short = {
      leaseMs: durationMs(2_000),
      stopMs: durationMs(500),
      marginMs: durationMs(300),
    };
    expect(getReportIntervalMs({ alert: false, holds: true, failed: false }, short)).toBe(600);
    expect(getReportIntervalMs({ alert: true, holds: true, failed: true }, short)).toBe(600);
    expect(getReportIntervalMs({ alert: true, holds: false, failed: false }, short)).toBe(600);
    expect(getReportIntervalMs({ alert: false, holds: false, failed: false }, short)).toBe(30_000);
  });
  test('never exceeds what a liveness check waits for', () => {
    expect(maxReportIntervalMs).toBe(30_000);
  });
});

test('a guard that wakes Watch is alert for thirty seconds, and remembers the last signal', () => {
  expect(onLocalWake({ call, alertUntilMs: monotonicMs(0) }, monotonicMs(5))).toEqual({
    call,
    alertUntilMs: 30_005,
  });
});
