import { expect, test } from 'vitest';
import { isAboutKey } from './log-key.ts';

test.each([
  ['The specified KMS key does not exist', true],
  ['not authorized to perform kms:Decrypt', true],
  ['no such log group: /bookkms/kmsx', false],
])('"%s" is about the key: %s', (message, expected) => {
  expect(isAboutKey(message)).toBe(expected);
});
