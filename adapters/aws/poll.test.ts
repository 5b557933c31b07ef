import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { BatonError, type ErrorCode } from '../../core/errors.ts';
import { durationMs, epochMs, monotonicMs, type Clock } from '../../core/safety/time.ts';
import { someSignal } from '../../test/support/chains/wire.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { setFailureLog } from '../os/failure-log.ts';
import { findRefusal, isRefusal, poll, retry, withRetries } from './poll.ts';

const named = (name: string): Error => Object.assign(new Error('scripted'), { name });
const wrap = (code: ErrorCode, cause: Error) =>
  new BatonError(code, 'it failed', { fix: 'Run it again.', cause });
const throttled = named('ThrottlingException');
const denied = named('AccessDeniedException');

/** A wait of three pauses. Each advances the clock by `stepMs`, and throws if no result is left. */
const waitFor = (results: readonly (string | Error)[], stepMs = 0) => {
  const left = [...results];
  const pauses: unknown[] = [];
  const clock: Clock = {
    epochMs: () => epochMs(0),
    monotonicMs: () => monotonicMs(5_000 + pauses.length * stepMs),
    sleep: async (length, signal) => {
      if (pauses.push([length, signal]) >= results.length) throw new Error('no result left');
    },
    timeout: someSignal,
  };
  const read = async () => {
    const result = left.shift();
    if (result instanceof Error) throw result;
    return result;
  };
  return {
    pauses,
    read,
    wait: { clock, limitMs: 30, everyMs: durationMs(10), signal: someSignal() },
  };
};
const isDone = (value: unknown): boolean => value === 'done';

describe('the refusal', () => {
  test.each([
    ['AuthFailure', 'credentials'],
    ['ExpiredTokenException', 'credentials'],
    ['InvalidClientTokenId', 'credentials'],
    ['UnrecognizedClientException', 'credentials'],
    ['CredentialsProviderError', 'credentials'],
    ['AccessDeniedException', 'permission'],
    ['UnauthorizedOperation', 'permission'],
    ['ValidationError', 'request'],
    ['ValidationException', 'request'],
    ['InvalidInstanceId', 'request'],
    ['InvalidDocument', 'request'],
    ['InvalidParameters', 'request'],
    ['ThrottlingException', null],
    ['NotAValidationError', null],
    ['ValidationErrorLookalike', null],
  ])('in %s is %s', (name, refusal) => {
    expect(findRefusal(named(name))).toBe(refusal);
    expect(isRefusal(named(name))).toBe(refusal !== null);
  });
  test.each(['LeaseUnreachable', 'WorkflowFailed', 'CommandFailed', 'KeyServiceFailed'] as const)(
    'in %s is that of its cause',
    (code) => {
      expect(findRefusal(wrap(code, denied))).toBe('permission');
      expect(findRefusal(wrap(code, throttled))).toBeNull();
    },
  );
  test("in one of Baton's own conclusions does not depend on its cause", () => {
    expect(findRefusal(wrap('LeaseInvalid', throttled))).toBe('request');
  });
  test('is found only in an error', () => {
    expect(findRefusal({ name: 'AccessDeniedException' })).toBeNull();
  });
});

describe('polling', () => {
  test.each([
    ['a value that is done at once', ['done'], 0],
    ['the first value that is done', ['a', 'done'], 10],
    ['the last value when the time is up', ['a', 'b', 'c'], 15],
    ['the last value even if the clock stands still', ['a', 'b', 'c', 'd'], 0],
  ])('returns %s', async (_, results, stepMs) => {
    const { wait, read, pauses } = waitFor(results, stepMs);
    expect(await poll(wait, read, isDone)).toBe(results.at(-1));
    expect(pauses).toEqual(results.slice(1).map(() => [10, wait.signal]));
  });
  test.each([
    ['a refusal at once', [denied]],
    ['the failure of the last read', [throttled, 'a', 'b', named('TimeoutError')]],
  ])('throws %s', async (_, results) => {
    const { wait, read } = waitFor(results);
    await expect(poll(wait, read, isDone)).rejects.toBe(results.at(-1));
  });
  test('logs a failed read, and goes on', async () => {
    const log = vi.fn();
    setFailureLog(log);
    onTestFinished(() => setFailureLog(undefined));
    const { wait, read } = waitFor([throttled, 'done']);
    expect(await poll(wait, read, isDone)).toBe('done');
    expect(log.mock.calls).toEqual([
      [{ action: wording(), error: 'ThrottlingException: scripted' }],
    ]);
  });
});

describe('a request is repeated', () => {
  test('until it returns anything', async () => {
    const { wait, read } = waitFor([throttled, '']);
    expect(await retry(wait, read)).toBe('');
  });
  test('until a failure that the caller considers final', async () => {
    const { wait, read } = waitFor([denied, throttled]);
    await expect(retry(wait, read, (error) => error === throttled)).rejects.toBe(throttled);
  });
  test('every second for a minute by default', async () => {
    const { wait, read, pauses } = waitFor(Array.from({ length: 61 }, () => throttled));
    await expect(withRetries(wait, read, wait.signal)).rejects.toBe(throttled);
    expect(pauses).toEqual(Array.from({ length: 60 }, () => [1_000, wait.signal]));
  });
});
