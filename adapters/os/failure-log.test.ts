import { expect, test } from 'vitest';
import { steadyMs } from '../../core/safety/time.ts';
import { createFailureLog } from './failure-log.ts';

test('a failure is logged with its cause, at most once a minute for each action', () => {
  const logs: string[] = [];
  let nowMs = 0;
  const logFailure = createFailureLog({ steadyMs: () => steadyMs(nowMs) }, (line) =>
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
