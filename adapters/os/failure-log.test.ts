import { expect, test } from 'vitest';
import { monotonicMs } from '../../core/safety/time.ts';
import { captureFailures } from '../../test/support/failure-log.ts';
import {
  formatFailure,
  logAndReturn,
  logFailure,
  logUnlessMissing,
  throttleFailures,
} from './failure-log.ts';

test('a failure is logged with its cause, at most once a minute for each action', () => {
  const lines: string[] = [];
  let nowMs = 0;
  const log = throttleFailures({ monotonicMs: () => monotonicMs(nowMs) }, (failure) =>
    lines.push(formatFailure(failure)),
  );

  log({ action: 'Writing', error: 'Error: no response', cause: 'RangeError: timeout' });
  nowMs = 59_999;
  log({ action: 'Writing', error: 'Error: too soon' });
  log({ action: 'Reading', error: 'not an error' });
  nowMs = 60_000;
  log({ action: 'Writing', error: 'Error: again' });
  log({ action: 'Reading', error: 'too soon' });

  expect(lines).toEqual([
    'Writing failed: Error: no response (RangeError: timeout)',
    'Reading failed: not an error',
    'Writing failed: Error: again',
  ]);
});

test('a rejection is logged without its URL or a cause that is no error, and gives the fallback', async () => {
  const failures = captureFailures();
  const error = new Error('cannot reach https://rpc.example/token now', { cause: 'token' });

  expect(await Promise.reject(error).catch(logAndReturn('Reading', null))).toBe(null);
  expect(failures).toEqual([{ action: 'Reading', error: 'Error: cannot reach <url> now' }]);
});

test.each([
  ['cannot parse HTTPS://user:secret@rpc.example/secret', 'cannot parse <url>'],
  ['wss://rpc.example/?key=secret closed', '<url> closed'],
  ['"Bearer secret\nsecret" is invalid', '"Bearer <token>" is invalid'],
])('%j is redacted in the error and in its cause', (message, redacted) => {
  const failures = captureFailures();

  logFailure('Reading', new Error(message, { cause: new TypeError(message) }));

  expect(failures).toEqual([
    { action: 'Reading', error: `Error: ${redacted}`, cause: `TypeError: ${redacted}` },
  ]);
});

test('a missing file is not logged, but an unreadable one is', () => {
  const failures = captureFailures();

  logUnlessMissing('Reading', Object.assign(new Error('missing'), { code: 'ENOENT' }));
  logUnlessMissing('Reading', Object.assign(new Error('denied'), { code: 'EACCES' }));

  expect(failures).toEqual([{ action: 'Reading', error: 'Error: denied' }]);
});
