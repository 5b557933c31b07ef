import { expect, test } from 'vitest';
import { BatonError } from '../errors.ts';
import { checkPart, FieldError, withPositions, type FieldPath } from './field-error.ts';

const parts = { fix: 'Lower it.', reason: 'NoNodes' } as const;
const fail = (error: Error) => (): never => {
  throw error;
};

test.each<[{ id?: string }, string | undefined, string, FieldPath, string]>([
  [{ id: 'hub-1' }, 'hub-1.policy.quorum', 'hub-1: bad', ['policy', 'quorum'], 'hub-1: bad'],
  [{ id: 'hub-1' }, 'timing.leaseMs', 'bad', ['timing', 'leaseMs'], 'hub-1: bad'],
  [{ id: 'hub-1' }, undefined, 'bad', [], 'hub-1: bad'],
  [{}, 'timing', 'bad', ['timing'], 'bad'],
])(
  'in the part %j, an error about %s gets its path in the file',
  (part, field, text, path, message) => {
    const cause = new Error('underneath');
    const error = new BatonError('TimingUnsafe', text, { ...parts, field, cause });
    expect(() => checkPart({ path: ['validators', 2], ...part }, fail(error))).toThrow(
      expect.objectContaining({
        ...parts,
        code: 'TimingUnsafe',
        message,
        field,
        cause,
        path: ['validators', 2, ...path],
      }),
    );
  },
);

test('an error that has its path already, or is a bug, passes through a part', () => {
  const located = new FieldError('ConfigInvalid', 'bad', { ...parts, path: ['groups'] });
  for (const error of [located, new TypeError('bad')]) {
    expect(() => checkPart({ path: ['validators', 2], id: 'hub-1' }, fail(error))).toThrow(/^bad$/);
  }
});

test('only an error with a path gets a position, and it keeps its parts', () => {
  const source = { file: 'v.yaml', text: 'a:\n  b: 1\n' };
  const located = new FieldError('TimingUnsafe', 'bad', { ...parts, field: 'b', path: ['a', 'b'] });
  expect(() => withPositions(source, () => 5, fail(located))).toThrow(
    expect.objectContaining({
      ...parts,
      code: 'TimingUnsafe',
      field: 'b',
      message: 'v.yaml:2:3: bad',
    }),
  );
  expect(() => withPositions(source, () => 5, fail(new TypeError('bad')))).toThrow(/^bad$/);
});
