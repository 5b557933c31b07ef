import { expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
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
    message: wording('The key is disabled.'),
    next: wording(),
  });
});
