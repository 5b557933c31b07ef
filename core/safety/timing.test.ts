import { describe, expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { testSchemaRows, type Row } from '../../test/support/schema.ts';
import {
  explainAskTiming,
  explainTiming,
  checkAskTiming,
  checkTiming,
} from '../config/check-timing.ts';
import { BatonError } from '../errors.ts';
import { durationMs } from './time.ts';
import { lapseMs, timing, usablePromiseMs, type Timing } from './timing.ts';

const defaults = (): Timing => timing.parse({});
const refusal = (options: Partial<Timing>): unknown => {
  try {
    return checkTiming({ ...defaults(), ...options });
  } catch (error) {
    return error instanceof BatonError ? { ...error.toJSON() } : error;
  }
};

test('has the documented defaults', () => {
  expect(defaults()).toStrictEqual({
    probeMs: 5_000,
    pollMs: 3_000,
    movingPollMs: 200,
    readTimeoutMs: 2_000,
    stopMs: 3_000,
    marginMs: 2_000,
    leaseMs: 15_000,
    promiseMs: 15_000,
    drift: 0.05,
    fencePollMs: 250,
    softFenceMs: 2_000,
    powerOffAfterMs: 10_000,
    fenceDeadlineMs: 120_000,
    verifyDeadlineMs: 120_000,
    quietWaitMs: 600_000,
    quarantineMs: 1_000,
    coolDownMs: 600_000,
  });
});

describe('limits', () => {
  const maxima = {
    probeMs: 60_000,
    pollMs: 60_000,
    movingPollMs: 60_000,
    readTimeoutMs: 60_000,
    stopMs: 120_000,
    marginMs: 60_000,
    leaseMs: 600_000,
    promiseMs: 60_000,
    fencePollMs: 10_000,
    softFenceMs: 60_000,
    powerOffAfterMs: 600_000,
    fenceDeadlineMs: 3_600_000,
    verifyDeadlineMs: 3_600_000,
    quarantineMs: 86_400_000,
    coolDownMs: 86_400_000,
  };
  testSchemaRows(timing, () => ({}), [
    ...Object.entries(maxima).map(([field, max]): Row => [field, [1, max], [0, max + 1, 1.5]]),
    ['drift', [0, 0.2], [-0.01, 0.21]],
    ['quietWaitMs', [0, 3_600_000], [-1, 3_600_001, 1.5]],
  ]);
  test('an unknown field is refused', () => {
    expect(timing.safeParse({ lease: 1 }).success).toBe(false);
  });
});

describe('checkTiming', () => {
  test('the defaults are safe', () => {
    expect(explainTiming(defaults())).toStrictEqual({
      usedMs: 10_000,
      safe: true,
      sentence: wording('3000', '2000', '10000 ms', '15000 ms', '18579 ms'),
    });
    const same = defaults();
    expect(checkTiming(same)).toBe(same);
  });
  test('a lease equal to the sum is refused; one millisecond more is not', () => {
    expect(refusal({ leaseMs: durationMs(10_000) })).toStrictEqual({
      code: 'TimingUnsafe',
      field: 'timing.leaseMs',
      message: wording('3000', '2000', '10000 ms', '13053 ms'),
      fix: wording('timing.leaseMs'),
    });
    expect(refusal({ leaseMs: durationMs(10_001) })).toMatchObject({ leaseMs: 10_001 });
  });
  test('movingPollMs is at most pollMs', () => {
    expect(refusal({ movingPollMs: durationMs(3_001) })).toStrictEqual({
      code: 'TimingUnsafe',
      field: 'timing.movingPollMs',
      message: wording('timing.movingPollMs', '3001', 'timing.pollMs', '3000'),
      fix: wording(),
    });
    expect(refusal({ movingPollMs: durationMs(3_000) })).toMatchObject({ movingPollMs: 3_000 });
  });
  test('a silent guard has stopped after lease × (1 + drift) + margin, rounded up', () => {
    expect(lapseMs(durationMs(15_000), { drift: 0.05, marginMs: durationMs(2_000) })).toBe(18_579);
    expect(lapseMs(durationMs(1), { drift: 0.05, marginMs: durationMs(0) })).toBe(2);
  });
});

describe('policy ask', () => {
  const makeTiming = (overrides: Partial<Timing> = {}): Timing => ({ ...defaults(), ...overrides });
  test('the usable time of a promise is shorter than the promise', () => {
    expect(usablePromiseMs(durationMs(15_000), makeTiming())).toBe(8_571);
    expect(usablePromiseMs(durationMs(5_000), makeTiming())).toBe(0);
    expect(
      usablePromiseMs(
        durationMs(4),
        makeTiming({ drift: 0.33, stopMs: durationMs(0), marginMs: durationMs(0) }),
      ),
    ).toBe(2);
  });
  test('the defaults leave time to request promises', () => {
    expect(explainAskTiming(makeTiming())).toEqual({
      safe: true,
      sentence: wording('3000', '2000', '7000 ms', '10000 ms', '15000 ms', '8571 ms'),
    });
    expect(checkAskTiming(makeTiming())).toEqual(makeTiming());
  });
  test.each<Partial<Timing>>([
    { leaseMs: durationMs(12_000) },
    { promiseMs: durationMs(13_264) },
    { pollMs: durationMs(4_571) },
  ])('timing that leaves no time is refused: %o', (overrides) => {
    expect(explainAskTiming(makeTiming(overrides)).safe).toBe(false);
    expect(explainAskTiming(makeTiming(overrides)).sentence).toEqual(wording());
    expect(() => checkAskTiming(makeTiming(overrides))).toThrow(
      expect.objectContaining({
        code: 'TimingUnsafe',
        field: 'timing.promiseMs',
        message: wording(),
        fix: wording('timing.promiseMs'),
      }) as Error,
    );
  });
  test('one millisecond more is enough', () => {
    expect(explainAskTiming(makeTiming({ leaseMs: durationMs(12_001) })).safe).toBe(true);
    expect(explainAskTiming(makeTiming({ promiseMs: durationMs(13_265) })).safe).toBe(true);
    expect(explainAskTiming(makeTiming({ pollMs: durationMs(4_570) })).safe).toBe(true);
  });
});
