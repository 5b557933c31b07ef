import { describe, expect, test } from 'vitest';
import { amber, birch, fencing, makeLease, t } from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { Lease } from './lease.ts';
import {
  maySign,
  createHoldState,
  onDeadline,
  onRead,
  onRelinquished,
  onUnproven,
  type HoldState,
  type HoldStep,
} from './right-to-sign.ts';
import { durationMs, monotonicMs } from './time.ts';

/**
 * The complete result of each step: the next state, the action on the gate, the term to relinquish,
 * and the log message.
 */

const timing = { leaseMs: durationMs(15_000), stopMs: durationMs(3_000) };
const idle: HoldState = {
  node: amber,
  highestTermSeen: 2,
  relinquished: 1,
  term: null,
  deadlineMs: null,
};
const holding: HoldState = {
  node: amber,
  highestTermSeen: 2,
  relinquished: 1,
  term: t(2),
  deadlineMs: monotonicMs(13_000),
};
const read = (state: HoldState, lease: Lease | undefined, sentMs = 5_000): HoldStep =>
  onRead(state, { sentMs: monotonicMs(sentMs), lease }, timing);
/** A step that relinquishes no term. */
const step = (state: HoldState, action: HoldStep['action'], message: string): HoldStep => ({
  state,
  action,
  relinquish: null,
  message,
});

describe('the initial state', () => {
  test('holds no term and keeps the highest term seen', () => {
    expect(createHoldState(amber, { relinquished: 1, highestTermSeen: 2 })).toStrictEqual(idle);
  });
  test('counts a relinquished term as seen', () => {
    expect(createHoldState(amber, { relinquished: 5, highestTermSeen: 2 })).toStrictEqual({
      ...idle,
      relinquished: 5,
      highestTermSeen: 5,
    });
  });
});

describe('onRead', () => {
  test.each<[string, HoldState, Lease | undefined, HoldStep]>([
    ['no lease, while holding: closes', holding, undefined, step(idle, 'close', wording())],
    [
      'no lease, while holding nothing: stays closed',
      idle,
      undefined,
      step(idle, 'stay-closed', wording()),
    ],
    [
      'an older term: ignored',
      holding,
      makeLease({ term: t(1) }),
      step(holding, 'ignore', wording('term 1', 'term 2')),
    ],
    [
      'the term it holds: continues, with a later deadline',
      holding,
      makeLease({ term: t(2) }),
      step({ ...holding, deadlineMs: monotonicMs(17_000) }, 'keep', wording('term 2')),
    ],
    [
      'a later term of its own: closes first and opens at the next read',
      holding,
      makeLease({ term: t(3), phase: 'RELEASED' }),
      step({ ...idle, highestTermSeen: 3 }, 'close', wording()),
    ],
    [
      'a term of its own, while holding nothing: opens',
      idle,
      makeLease({ term: t(3), phase: 'RELEASED' }),
      step(
        { ...holding, highestTermSeen: 3, term: t(3), deadlineMs: monotonicMs(17_000) },
        'open',
        wording('term 3'),
      ),
    ],
    [
      'FENCING, while holding: closes and must relinquish the term',
      holding,
      fencing({ term: t(3) }),
      {
        state: { ...idle, highestTermSeen: 3 },
        action: 'close',
        relinquish: t(3),
        message: wording('term 3'),
      },
    ],
    [
      'FENCED, while holding nothing: must relinquish the term',
      idle,
      fencing({ term: t(3), phase: 'FENCED' }),
      {
        state: { ...idle, highestTermSeen: 3 },
        action: 'stay-closed',
        relinquish: t(3),
        message: wording('term 3'),
      },
    ],
    [
      'FENCING of the term it gave up already: relinquishes nothing',
      { ...idle, relinquished: 3 },
      fencing({ term: t(3) }),
      step(
        { ...idle, relinquished: 3, highestTermSeen: 3 },
        'stay-closed',
        wording(amber, 'term 3', 'FENCING'),
      ),
    ],
    [
      'FENCING of another node: relinquishes nothing',
      idle,
      fencing({ term: t(3), holder: birch }),
      step({ ...idle, highestTermSeen: 3 }, 'stay-closed', wording(birch, 'term 3', 'FENCING')),
    ],
    [
      'another holder, while holding: closes',
      holding,
      makeLease({ term: t(2), holder: birch }),
      step(idle, 'close', wording(birch, 'term 2', 'HELD')),
    ],
    [
      'its own term, given up: stays closed and relinquishes nothing',
      { ...idle, relinquished: 2 },
      makeLease({ term: t(2) }),
      step({ ...idle, relinquished: 2 }, 'stay-closed', wording(amber, 'term 2', 'HELD')),
    ],
  ])('%s', (_, state, lease, expected) => {
    expect(read(state, lease)).toStrictEqual(expected);
  });
  test('the deadline never moves backwards', () => {
    expect(read(holding, makeLease({ term: t(2) }), 500).state.deadlineMs).toBe(13_000);
  });
});

describe('maySign', () => {
  test('is true before the deadline and false at it', () => {
    expect(maySign(holding, monotonicMs(12_999))).toBe(true);
    expect(maySign(holding, monotonicMs(13_000))).toBe(false);
  });
  test('is false without a term or a deadline, at any time', () => {
    expect(maySign({ ...holding, term: null }, monotonicMs(0))).toBe(false);
    expect(maySign({ ...holding, deadlineMs: null }, monotonicMs(-1))).toBe(false);
  });
});

describe('onDeadline', () => {
  test('stays closed without a term', () => {
    expect(onDeadline(idle, monotonicMs(0))).toStrictEqual(step(idle, 'stay-closed', wording()));
  });
  test('keeps the term before the deadline', () => {
    expect(onDeadline(holding, monotonicMs(12_999))).toStrictEqual(
      step(holding, 'keep', wording('term 2')),
    );
  });
  test('closes after the deadline and relinquishes nothing, because no later term was seen', () => {
    expect(onDeadline(holding, monotonicMs(13_000))).toStrictEqual(
      step(idle, 'close', wording('term 2')),
    );
  });
});

test('a guard that is not the proven writer closes and relinquishes nothing', () => {
  const reason = 'No report was acknowledged in time.';
  expect(onUnproven(holding, reason)).toStrictEqual(step(idle, 'close', reason));
  expect(onUnproven(idle, reason)).toStrictEqual(step(idle, 'stay-closed', reason));
});

test('a relinquish raises the highest term seen and the relinquished term, and never lowers either', () => {
  expect(onRelinquished(idle, t(3))).toStrictEqual({
    ...idle,
    relinquished: 3,
    highestTermSeen: 3,
  });
  expect(onRelinquished({ ...idle, relinquished: 5, highestTermSeen: 6 }, t(3))).toStrictEqual({
    ...idle,
    relinquished: 5,
    highestTermSeen: 6,
  });
});
