import { expect, onTestFinished, test, vi } from 'vitest';
import { monotonicMs } from '../../core/safety/time.ts';
import { createFailureLog, logAndReturn, logUnlessMissing, setFailureLog } from './failure-log.ts';

test('a failure is logged with its cause, at most once a minute for each action', () => {
  const logs: string[] = [];
  let nowMs = 0;
  const logFailure = createFailureLog({ monotonicMs: () => monotonicMs(nowMs) }, (line) =>
    logs.push(line),
  );

  logFailure('Writing', new Error('no response', { cause: new RangeError('timeout') }));
  nowMs = 59_999;
  logFailure('Writing', new Error('too soon'));
  logFailure('Reading', 'not an error');
  nowMs = 60_000;
  logFailure('Writing', new Error('again'));

  expect(logs).toEqual([
    'Writing failed: Error: no response (RangeError: timeout)',
    'Reading failed: not an error',
    'Writing failed: Error: again',
  ]);
});

const captureLog = () => {
  const log = vi.fn();
  setFailureLog(log);
  onTestFinished(() => {
    setFailureLog(undefined);
  });
  return log;
};

test('a rejection is logged without its URL or cause, and gives the fallback', async () => {
  const log = captureLog();
  const error = new Error('cannot reach https://rpc.example/token now', { cause: 'token' });

  expect(await Promise.reject(error).catch(logAndReturn('Reading', null))).toBe(null);
  expect(log.mock.calls).toEqual([['Reading', 'Error: cannot reach <url> now']]);
});

test('a missing file is not logged, but an unreadable one is', () => {
  const log = captureLog();

  logUnlessMissing('Reading', Object.assign(new Error('missing'), { code: 'ENOENT' }));
  logUnlessMissing('Reading', Object.assign(new Error('denied'), { code: 'EACCES' }));

  expect(log.mock.calls).toEqual([['Reading', 'Error: denied']]);
});
