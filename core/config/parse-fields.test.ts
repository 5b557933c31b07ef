import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import type { FieldError } from './field-error.ts';
import { parseFields, type FieldsOptions } from './parse-fields.ts';

const defaultFix = 'Fix the value, and run the command again.';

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
  [z.string(), {}, 'x is a section: expected text'],
  [z.string(), null, 'x is empty: expected text'],
  [z.date(), [1], 'x is a list of 1: expected date'],
  [z.boolean(), '1', 'x is "1": expected true or false'],
  [z.number().max(1), 2, 'x is 2: expected at most 1'],
  [z.number().lt(1), 2, 'x is 2: expected less than 1'],
  [z.number().min(3), 2, 'x is 2: expected at least 3'],
  [z.number().gt(3), 2, 'x is 2: expected more than 3'],
  [z.string().min(1), '', 'x is "": expected at least 1 character'],
  [z.array(z.number()).min(2), [1], 'x is a list of 1: expected at least 2 items'],
  [z.url(), 'a', 'x is "a": expected a URL with its scheme, such as https://'],
  [z.string().startsWith('/'), 'a', 'x is "a": expected it to start with "/"'],
  [z.string().includes('.service'), 'a', 'x is "a": expected it to include ".service"'],
  [z.enum(['stop', 'hold', 'ask']), 'never', 'x is "never": expected stop, hold or ask'],
  [z.literal(1), 200, 'x is 200: expected 1'],
  [kinds, { kind: 'other' }, 'x.kind is "other": expected redfish or webhook'],
  [z.record(z.string().max(1), z.number()), { ab: 1 }, 'x.ab is 1: expected at most 1 character'],
  [
    z.union([z.boolean(), z.object({}), z.record(z.string(), z.number())]),
    2,
    'x is 2: expected true or false, or a section with fields',
  ],
  [z.xor([z.number(), z.int()], 'expected one match'), 2, 'x is 2: expected one match'],
])('the message says what was expected (%#)', (schema, value, message) => {
  expect(findFieldError(schema, value)).toMatchObject({ message, fix: defaultFix });
});

test.each<[z.ZodType, unknown, string]>([
  [z.enum(['stop', 'hold']), 'Stopp', 'Did you mean stop?'],
  [z.literal(1), '1', 'Write 1, without quotes.'],
  [z.array(z.string()), 'a', 'Write it as a list, in square brackets.'],
  [z.string(), 1, 'Put it in quotes.'],
  [z.string().regex(/^[A-Z]+$/), ' HUB ', 'Did you mean HUB?'],
  [z.string().regex(/^[a-z-]+$/), 'My _Hub.one.', 'Did you mean my-hub-one?'],
  [z.string().regex(/^\w+\.service$/), 'gaiad', 'Did you mean gaiad.service?'],
  [z.string().regex(/^\d+$/), 'hub', defaultFix],
  [z.string().lowercase(), 'Hub', defaultFix],
  [z.string(), undefined, 'Add it: expected text.'],
])('the fix is what was probably meant (%#)', (schema, value, fix) => {
  expect(findFieldError(schema, value).fix).toBe(fix);
});

test.each([
  ['2', 'Write 2, without quotes.'],
  ['0.25', 'Write 0.25, without quotes.'],
  ['1_500,000', 'Write 1500000, without quotes.'],
  ['15s', 'Write 15000: the field is in milliseconds.'],
  ['1.5 min', 'Write 90000: the field is in milliseconds.'],
  ['1,5', defaultFix],
  ['1,5000', defaultFix],
  [',500', defaultFix],
  ['about 2', defaultFix],
  ['2 days', defaultFix],
])('the text %j in place of milliseconds has the fix: %s', (text, fix) => {
  const timing = z.object({ leaseMs: z.number() });
  expect(findFieldError(z.object({ timing }), { timing: { leaseMs: text } }).fix).toBe(fix);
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
    message: `x is "Hub": ${message}`,
    fix: defaultFix,
  });
});

test('a unit is converted only for a field in milliseconds', () => {
  expect(findFieldError(z.number(), '15s', 'maxLag').fix).toBe(defaultFix);
});

test('a fix does not reveal a value that the message hides', () => {
  expect(findFieldError(z.number(), '1234', 'token')).toMatchObject({
    message: 'token is (not shown): expected a number',
    fix: defaultFix,
  });
});

describe('in a union, the branch that got as far as a field explains the error', () => {
  const sections = [z.strictObject({ url: z.string().optional() }), z.strictObject({})];
  test.each<[z.ZodType[], unknown, string]>([
    [[kinds], { kind: 'redfish', url: 1 }, 'x.url is 1: expected text'],
    [[z.array(z.number()).min(2)], ['a'], 'x.0 is "a": expected a number'],
    [sections, { uri: 'a' }, 'x has no field "uri"'],
  ])('%#', (branches, value, message) => {
    expect(findFieldError(z.union([z.boolean(), ...branches]), value).message).toBe(message);
  });
});

test('of several errors, the first is reported', () => {
  const schema = z.object({ power: z.union([z.boolean(), kinds]), url: z.string() });
  expect(findError(schema, { power: 1, url: 1 }).field).toBe('power');
});

describe('an unknown field', () => {
  const policy = z.strictObject({ mode: z.string(), quorum: z.number().optional() });
  const colonFix = 'Write a colon and a space between the field and its value.';

  test.each([
    [
      { zebra: 1, mdoe: 'a' },
      'zebra',
      'x has no field "zebra"',
      'Remove it, or check its indentation. The fields here are mode, quorum.',
    ],
    [{ mdoe: 'a' }, 'mdoe', 'x has no field "mdoe"', 'Did you mean mode?'],
    [{ 'mode:SECRET': null }, 'mode:SECRET', 'x has no space after the colon of "mode"', colonFix],
  ])(
    'is reported instead of the missing field that it resembles: %j',
    (value, key, message, fix) => {
      expect(findFieldError(policy, value)).toEqual({ message, fix, field: 'x', path: ['x', key] });
    },
  );

  test.each([
    [{ zebra: 1, quorum: 'a' }, 'x.mode is missing'],
    [{ mode: 1, mdoe: 'a' }, 'x.mode is 1: expected text'],
  ])('does not hide an error that it did not cause: %j', (value, message) => {
    expect(findFieldError(policy, value).message).toBe(message);
  });

  test('finds the cause of a field that is missing at any depth', () => {
    const value = { policy: { mdoe: 'a' } };
    expect(findFieldError(z.object({ policy }), value).fix).toBe('Did you mean mode?');
  });

  test('in a record comes without a list of fields', () => {
    const { message, fix } = findFieldError(z.record(z.enum(['a']), z.number()), {
      a: 1,
      zebra: 1,
    });
    expect(message).toBe('x has no field "zebra"');
    expect(fix).not.toMatch(/fields here are \w/);
  });
});

test("an error about the whole value names the file, and the caller's fix comes first", () => {
  expect(findError(z.string(), 1, { findFix: () => 'Run baton init.' })).toEqual({
    message: 'the file is 1: expected text',
    fix: 'Run baton init.',
    field: 'a.yaml',
    path: [],
  });
});
