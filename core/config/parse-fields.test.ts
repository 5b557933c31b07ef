import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { wording } from '../../test/support/message-matchers.ts';
import type { FieldError } from './field-error.ts';
import { parseFields, type FieldsOptions } from './parse-fields.ts';

const findError = (schema: z.ZodType, value: unknown, options: Partial<FieldsOptions> = {}) => {
  try {
    parseFields(schema, value, { code: 'ConfigInvalid', what: 'a.yaml', ...options });
  } catch (error) {
    const { message, fix, field, path } = error as FieldError;
    return { message, fix, field, path };
  }
  throw new Error('the value was accepted');
};
/** The error for a file with one field. */
const findFieldError = (schema: z.ZodType, value: unknown, name = 'x') =>
  findError(z.strictObject({ [name]: schema }), { [name]: value });

const kinds = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('redfish'), url: z.string() }),
  z.strictObject({ kind: z.literal('webhook') }),
]);

test.each<[z.ZodType, unknown, string]>([
  [z.string(), {}, wording()],
  [z.string(), null, wording()],
  [z.date(), [1], wording()],
  [z.boolean(), '1', wording('"1"')],
  [z.number().max(1), 2, wording()],
  [z.number().lt(1), 2, wording()],
  [z.number().min(3), 2, wording()],
  [z.number().gt(3), 2, wording()],
  [z.string().min(1), '', wording()],
  [z.array(z.number()).min(2), [1], wording()],
  [z.url(), 'a', wording('"a"')],
  [z.string().startsWith('/'), 'a', wording('"a"', '"/"')],
  [z.string().includes('.service'), 'a', wording('"a"', '".service"')],
  [z.enum(['stop', 'hold', 'ask']), 'never', wording('"never"')],
  [z.literal(1), 200, wording('200')],
  [kinds, { kind: 'other' }, wording('x.kind', '"other"')],
  [z.record(z.string().max(1), z.number()), { ab: 1 }, wording('x.ab')],
  [z.union([z.boolean(), z.object({}), z.record(z.string(), z.number())]), 2, wording()],
  [z.xor([z.number(), z.int()], 'expected one match'), 2, wording('expected one match')],
])('the message says what was expected (%#)', (schema, value, message) => {
  expect(findFieldError(schema, value)).toMatchObject({ message, fix: wording() });
});

test.each<[z.ZodType, unknown, string]>([
  [z.enum(['stop', 'hold']), 'Stopp', wording('stop')],
  [z.literal(1), '1', wording()],
  [z.array(z.string()), 'a', wording()],
  [z.string(), 1, wording()],
  [z.string().regex(/^[A-Z]+$/), ' HUB ', wording('HUB')],
  [z.string().regex(/^[a-z-]+$/), 'My _Hub.one.', wording('my-hub-one')],
  [z.string().regex(/^\w+\.service$/), 'gaiad', wording('gaiad.service')],
  [z.string().regex(/^\d+$/), 'hub', wording()],
  [z.string().lowercase(), 'Hub', wording()],
  [z.string(), undefined, wording()],
])('the fix is what was probably meant (%#)', (schema, value, fix) => {
  expect(findFieldError(schema, value).fix).toEqual(fix);
});

test.each([
  ['2', wording()],
  ['0.25', wording('0.25')],
  ['1_500,000', wording('1500000')],
  ['15s', wording('15000')],
  ['1.5 min', wording('90000')],
  ['1,5', wording()],
  ['1,5000', wording()],
  [',500', wording()],
  ['about 2', wording()],
  ['2 days', wording()],
])('the text %j in place of milliseconds has its own fix', (text, fix) => {
  const timing = z.object({ leaseMs: z.number() });
  expect(findFieldError(z.object({ timing }), { timing: { leaseMs: text } }).fix).toEqual(fix);
});

test.each([
  { code: 'invalid_format', format: 'regex' },
  { format: 'regex', pattern: '/^hub$/' },
  { expected: 'array' },
  { options: 'hub' },
])("a schema's own issue with %j keeps its message, and gets no guess", (fields: object) => {
  const message = 'the chain reports "Invalid string: must be known"';
  const schema = z.string().superRefine((_, context) => {
    context.addIssue({ code: 'custom', message, ...fields });
  });
  expect(findFieldError(schema, 'Hub')).toMatchObject({
    message: wording('"Hub"', message),
    fix: wording(),
  });
});

test('a unit is converted only for a field in milliseconds', () => {
  expect(findFieldError(z.number(), '15s', 'maxLag').fix).toEqual(wording());
});

test('a fix does not reveal a value that the message hides', () => {
  const { message, fix } = findFieldError(z.number(), '1234', 'token');
  expect([message, fix]).toEqual([wording('token'), wording()]);
  expect(message + fix).not.toContain('1234');
});

describe('in a union, the branch that got as far as a field explains the error', () => {
  const sections = [z.strictObject({ url: z.string().optional() }), z.strictObject({})];
  test.each<[z.ZodType[], unknown, string]>([
    [[kinds], { kind: 'redfish', url: 1 }, wording('x.url')],
    [[z.array(z.number()).min(2)], ['a'], wording('x.0', '"a"')],
    [sections, { uri: 'a' }, wording('"uri"')],
  ])('%#', (branches, value, message) => {
    expect(findFieldError(z.union([z.boolean(), ...branches]), value).message).toEqual(message);
  });
});

test('of several errors, the first is reported', () => {
  const schema = z.object({ power: z.union([z.boolean(), kinds]), url: z.string() });
  expect(findError(schema, { power: 1, url: 1 }).field).toBe('power');
});

describe('an unknown field', () => {
  const policy = z.strictObject({ mode: z.string(), quorum: z.number().optional() });

  test.each([
    [{ zebra: 1, mdoe: 'a' }, 'zebra', wording('"zebra"'), wording()],
    [{ mdoe: 'a' }, 'mdoe', wording('"mdoe"'), wording('mode')],
    [{ 'mode:SECRET': null }, 'mode:SECRET', wording('"mode"'), wording()],
  ])(
    'is reported instead of the missing field that it resembles: %j',
    (value, key, message, fix) => {
      expect(findFieldError(policy, value)).toEqual({ message, fix, field: 'x', path: ['x', key] });
    },
  );

  test.each([
    { zebra: 1, quorum: 'a' },
    { mode: 1, mdoe: 'a' },
  ])('does not hide an error that it did not cause: %j', (value) => {
    expect(findFieldError(policy, value).message).toEqual(wording('x.mode'));
  });

  test('finds the cause of a field that is missing at any depth', () => {
    const value = { policy: { mdoe: 'a' } };
    expect(findFieldError(z.object({ policy }), value).fix).toEqual(wording('mode'));
  });

  test('in a record comes without a list of fields', () => {
    const { message, fix } = findFieldError(z.record(z.enum(['a']), z.number()), {
      a: 1,
      zebra: 1,
    });
    expect(message).toEqual(wording('"zebra"'));
    expect(fix).toMatchSnapshot();
  });
});

test("an error about the whole value names the file, and the caller's fix comes first", () => {
  expect(findError(z.string(), 1, { findFix: () => 'Run baton init.' })).toEqual({
    message: wording(),
    fix: 'Run baton init.',
    field: 'a.yaml',
    path: [],
  });
});
