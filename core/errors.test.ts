import { expect, test } from 'vitest';
import { t, v } from '../test/support/core.ts';
import { errorNamed, wording } from '../test/support/message-matchers.ts';
import { BatonError } from './errors.ts';
import { drillName, failoverName, isDrill } from './failover/execution-names.ts';

test('an error is named by its code, and has a message, cause, field and fix', () => {
  const cause = new Error('refused');
  const error = new BatonError('StaleTerm', 'term 2 is over', {
    fix: 'Run baton status hub-1.',
    field: 'term',
    cause,
  });
  expect(error).toBeInstanceOf(Error);
  expect([error.name, error.code, error.message, error.fix, error.field, error.cause]).toEqual([
    'StaleTerm',
    'StaleTerm',
    'term 2 is over',
    'Run baton status hub-1.',
    'term',
    cause,
  ]);
  expect(error.toJSON()).toStrictEqual({
    code: 'StaleTerm',
    message: 'term 2 is over',
    fix: 'Run baton status hub-1.',
    field: 'term',
  });
});

test('a reason refines the code without replacing it', () => {
  const error = new BatonError('ApprovalInvalid', 'declined', {
    reason: 'NotConfirmed',
    fix: '--yes',
  });
  expect(error.name).toBe('ApprovalInvalid');
  expect(error.toJSON()).toMatchObject({ code: 'ApprovalInvalid', reason: 'NotConfirmed' });
});

test('an error without cause and field has neither', () => {
  const error = new BatonError('Paused', 'hub-1 is paused', { fix: 'Run baton resume hub-1.' });
  expect('cause' in error).toBe(false);
  expect(error.toJSON()).toStrictEqual({
    code: 'Paused',
    message: 'hub-1 is paused',
    fix: 'Run baton resume hub-1.',
  });
});

test('an execution’s name is deterministic and bounded', () => {
  expect(failoverName({ validator: v, term: t(3), episode: 'ab12' })).toBe('hub-1.t3.ab12');
  let found: unknown;
  try {
    failoverName({ validator: v, term: t(3), episode: 'a b' });
  } catch (error) {
    found = error;
  }
  expect((found as BatonError).toJSON()).toStrictEqual({
    code: 'InputInvalid',
    message: wording('hub-1.t3.a', '80'),
    field: 'episode',
    fix: wording(),
  });
  expect(() => failoverName({ validator: v, term: t(3), episode: 'x'.repeat(80) })).toThrow(
    errorNamed('InputInvalid'),
  );
});

test("a drill's name identifies it as a drill, and its leg", () => {
  expect(drillName({ validator: v, term: t(3), way: 'back', suffix: '20260304' })).toBe(
    'hub-1.t3.drill-back-20260304',
  );
  for (const way of ['there', 'back', 'real'] as const) {
    const name = drillName({ validator: v, term: t(12), way, suffix: 'ab' });
    expect(isDrill(name)).toBe(true);
    for (const other of ['there', 'back', 'real'] as const) {
      expect(isDrill(name, other)).toBe(other === way);
    }
  }
  const others = [
    'enrol',
    'hub-1.t3.by-hand-ab',
    'hub-1.t3.drill-ab',
    'drill-there-1',
    'hub-1.tx.drill-there-1',
    'a.hub-1.t3.drill-there-1',
    'hub-1.t3.drill-there',
  ];
  for (const other of others) expect(isDrill(other)).toBe(false);
});
