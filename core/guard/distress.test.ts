import { expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import type { DistressCode } from './distress-codes.ts';
import { pickDistress, formatDistress, validatorDown } from './distress.ts';

test('a node that does not respond is reported with the start of the error', () => {
  expect(formatDistress(validatorDown('http://node:8899', new Error('x'.repeat(201))))).toEqual(
    wording('ValidatorDown', 'http://node:8899', 'x'.repeat(200)),
  );
});

test.each<[DistressCode, DistressCode]>([
  ['IdentityUnasked', 'IdentityUnasked'],
  ['KeysPresent', 'KeysPresent'],
  ['KeysActive', 'OpenFailed'],
  ['ValidatorDown', 'OpenFailed'],
])('after a failed opening, a health check with %s is reported as %s', (code, expected) => {
  const picked = pickDistress({ code: 'OpenFailed', message: 'x' }, { code, message: 'x' });
  expect(picked?.code).toBe(expected);
});
