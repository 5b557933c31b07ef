import { expect, test } from 'vitest';
import { isAboutKey, logKeyDenied } from './log-key.ts';

test.each([
  ['The specified KMS key does not exist', true],
  ['not authorized to perform kms:Decrypt', true],
  ['no such log group: /bookkms/kmsx', false],
])('"%s" is about the key: %s', (message, expected) => {
  expect(isAboutKey(message)).toBe(expected);
});

test('a refused key is reported with AWS’s message and what its policy must allow', () => {
  expect(logKeyDenied('The key is disabled.')).toEqual({
    state: 'failed',
    reason: 'LogKeyDenied',
    message:
      'CloudWatch Logs may not use the key of the log groups (TableKey). AWS reports: The key is disabled.',
    next: 'Check that TableKey is enabled, and that its policy allows both the service principal of CloudWatch Logs and the caller’s role through kms:ViaService logs.REGION.amazonaws.com.',
  });
});
