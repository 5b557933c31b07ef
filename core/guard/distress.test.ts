import { expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { formatDistress, validatorDown } from './distress.ts';

test('a node that does not respond is reported with the start of the error', () => {
  expect(formatDistress(validatorDown('http://node:8899', new Error('x'.repeat(201))))).toEqual(
    wording('ValidatorDown', 'http://node:8899', 'x'.repeat(200)),
  );
});
