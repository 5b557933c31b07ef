import { expect, test } from 'vitest';
import { wording } from '../../test/support/message-matchers.ts';
import { BatonError } from '../errors.ts';
import { describeCauses, explainError } from './explain-error.ts';

const makeError = (name: string, message: string, cause?: unknown): Error =>
  Object.assign(new Error(message, { cause }), { name });
const tryAgain = wording('baton doctor --self-test');

test.each(['AccessDenied', 'AccessDeniedException', 'AuthorizationErrorException'])(
  'the cause %s is a missing permission, quoted in AWS’s words',
  (name) => {
    const cause = makeError(name, 'Not allowed on kms.amazonaws.com.');
    const error = new BatonError('KeyServiceFailed', 'KMS refused', { fix: 'Retry.', cause });
    expect(explainError(error)).toEqual({
      state: 'failed',
      reason: 'AccessDenied',
      message: wording(
        'KeyServiceFailed',
        'KMS refused',
        name,
        'Not allowed on kms.amazonaws.com.',
      ),
      next: wording(),
    });
  },
);

test.each([
  [undefined, 'LeaseUnreachable'],
  ['WriteContention', 'WriteContention'],
] as const)('an error of Baton with the reason %s keeps its fix', (reason, expected) => {
  expect(explainError(new BatonError('LeaseUnreachable', 'no', { fix: 'Retry.', reason }))).toEqual(
    {
      state: 'failed',
      reason: expected,
      message: wording('LeaseUnreachable'),
      next: 'Retry.',
    },
  );
});

test('any other error is named after its deepest cause', () => {
  expect(explainError(makeError('A', 'a', makeError('B', 'b', makeError('C', 'c', 7))))).toEqual({
    state: 'failed',
    reason: 'C',
    message: wording(),
    next: tryAgain,
  });
});

test('a thrown value that is no error is quoted as it is', () => {
  expect(explainError('boom')).toEqual({
    state: 'failed',
    reason: 'Unknown',
    message: 'boom',
    next: tryAgain,
  });
});

test('at most five errors of a chain are quoted', () => {
  const error = [6, 5, 4, 3, 2, 1].reduce<unknown>(
    (cause, depth) => makeError('E', String(depth), cause),
    undefined,
  );
  expect(describeCauses(error).match(/\d/g)).toEqual(['1', '2', '3', '4', '5']);
});
