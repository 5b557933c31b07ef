import { expect, test } from 'vitest';
import { parseFailureMessage } from './failure-cause.ts';

test.each([
  ['a function threw it', '{"errorType":"StaleTerm","errorMessage":" Too late.\\n"}', 'Too late.'],
  ['it is plain text', ' The task timed out.\n', 'The task timed out.'],
  ['it is other JSON', '{"message":"Denied."}', '{"message":"Denied."}'],
])('the message of a failure if %s', (_, cause, expected) => {
  expect(parseFailureMessage(cause)).toBe(expected);
});
