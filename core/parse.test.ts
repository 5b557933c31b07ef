import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { cometbft } from '../chains/cometbft/index.ts';
import { registry } from '../chains/registry.ts';
import { systemd } from '../chains/systemd/index.ts';
import { systemdChain, yaml } from '../test/support/core.ts';
import { parseValidatorsFile } from './config/validators-file.ts';
import { BatonError } from './errors.ts';
import { describeValue, parseWith } from './parse.ts';
import { term } from './safety/ids.ts';

const refusal = (act: () => unknown): BatonError => {
  try {
    act();
  } catch (error) {
    if (error instanceof BatonError) return error;
    throw error;
  }
  throw new Error('nothing was refused');
};
type Fields = Record<string, unknown>;

test('the example is valid, with the defaults filled in', () => {
  const file = parseValidatorsFile(yaml(), registry);
  expect(file).toMatchObject({
    version: 1,
    validators: [{ id: 'hub-1', custody: 'release', timing: { leaseMs: 15_000, probeMs: 5_000 } }],
  });
});

test('a valid value is returned as the schema transforms it', () => {
  expect(
    parseWith(
      z.object({ a: z.number().prefault(1) }),
      { b: 2 },
      { what: 'input', code: 'InputInvalid' },
    ),
  ).toStrictEqual({ a: 1 });
});

describe('the error names the field, its value and what was expected', () => {
  const never = (path: (string | number)[]): z.ZodType =>
    z.unknown().superRefine((_, context) => {
      context.addIssue({ code: 'custom', path, message: 'no good' });
    });
  const at = (path: (string | number)[], value: unknown): string =>
    refusal(() => parseWith(never(path), value, { what: 'input', code: 'InputInvalid' })).message;
  test.each<[(string | number)[], unknown, string]>([
    [[], 3, 'input: is 3: no good'],
    [['input'], { input: 3 }, 'input: is 3: no good'],
    [['a'], { a: 'x' }, 'input: a is "x": no good'],
    [['a', 0, 'b'], { a: [{ b: true }] }, 'input: a.0.b is true: no good'],
    [['a'], {}, 'input: a is nothing: no good'],
    [['a', 'b', 'c'], { a: {} }, 'input: a.b.c is nothing: no good'],
    [['a', 'b'], { a: null }, 'input: a.b is nothing: no good'],
    [[], undefined, 'input: is nothing: no good'],
    [['a'], { a: null }, 'input: a is null: no good'],
    [['a'], { a: { b: 1 } }, 'input: a is an object: no good'],
    [['a'], { a: [1, 2] }, 'input: a is a list of 2: no good'],
    [['a'], { a: 12_345_678_901_234_567_890n }, 'input: a is 12345678901234567890: no good'],
    [['a'], { a: 10n ** 90n }, `input: a is 1${'0'.repeat(79)}: no good`],
    [['a'], { a: () => 1 }, 'input: a is function: no good'],
    [['a'], { a: 'x'.repeat(78) }, `input: a is "${'x'.repeat(78)}": no good`],
    [['a'], { a: 'x'.repeat(79) }, `input: a is "${'x'.repeat(79)}…: no good`],
    [['a', 'dataKey'], { a: { dataKey: 'hush' } }, 'input: a.dataKey is (not shown): no good'],
    [['token', 'a'], { token: { a: 'hush' } }, 'input: token.a is (not shown): no good'],
    [['Passwords', 0], { Passwords: ['hush'] }, 'input: Passwords.0 is (not shown): no good'],
    [['k', 'ey'], { k: { ey: 1 } }, 'input: k.ey is 1: no good'],
    [['grant', 'Token'], { grant: {} }, 'input: grant.Token is nothing: no good'],
  ])('%j', (path, value, expected) => {
    expect(at(path, value)).toBe(expected);
  });
  test('reports the first of several issues, with the code, the field and the fix', () => {
    const schema = z.strictObject({ a: z.number(), b: z.number() });
    const error = refusal(() =>
      parseWith(schema, { a: 'x', b: 'y' }, { what: 'input', code: 'LeaseInvalid' }),
    );
    expect(error.toJSON()).toStrictEqual({
      code: 'LeaseInvalid',
      message: 'input: a is "x": Invalid input: expected number, received string',
      field: 'a',
      fix: 'Correct a and run it again.',
    });
    expect(error.cause).toBe(undefined);
  });
  test("uses the caller's fix, and the whole value as the field", () => {
    const error = refusal(() =>
      parseWith(term, 0.5, { what: 'term', code: 'InputInvalid', fix: 'Read the lease again.' }),
    );
    expect(error.toJSON()).toMatchObject({ field: 'term', fix: 'Read the lease again.' });
  });
});

describe('validators.yaml', () => {
  const fileWith = (...validators: unknown[]): unknown => ({ version: 1, validators });
  const item = (fields: Fields = {}): unknown => ({
    ...(yaml() as { validators: Fields[] }).validators[0],
    ...fields,
  });
  const two = { cometbft, systemd };
  test('an unknown chain is reported before anything else', () => {
    const error = refusal(() =>
      parseValidatorsFile(
        fileWith(item({ chain: systemdChain }), item({ id: 'Hub', chain: { kind: 'dogecoin' } })),
        two,
      ),
    );
    expect(error.toJSON()).toStrictEqual({
      code: 'ChainUnknown',
      message: 'validators.1.chain.kind is "dogecoin": expected cometbft, systemd',
      field: 'validators.1.chain.kind',
      fix: 'Cosmos chains have the kind cometbft. Use systemd for any other daemon that has a unit and shows its progress over HTTP.',
    });
    expect(
      refusal(() => parseValidatorsFile(fileWith(item({ chain: { kind: 'x'.repeat(81) } })), two))
        .message,
    ).toBe(`hub-1: chain.kind is "${'x'.repeat(80)}": expected cometbft, systemd`);
  });
  test.each<[unknown, string]>([
    [null, 'the file is empty: expected a section with fields'],
    [3, 'the file is 3: expected a section with fields'],
    [[], 'the file is a list of 0: expected a section with fields'],
    [{ version: 1 }, 'validators is missing'],
    [{ version: 1, validators: 'x' }, 'validators is "x": expected a list'],
    [{ version: 2, validators: [item()] }, 'version is 2: expected 1'],
    [fileWith(null), 'validators.0 is empty: expected a section with fields'],
    [fileWith(item({ chain: null })), 'hub-1: chain is empty: expected a section with fields'],
    [fileWith(item({ chain: undefined })), 'hub-1: chain is missing'],
    [fileWith(item({ primary: 'amber' })), 'hub-1 has no field "primary"'],
    [fileWith(item({ id: 'Hub' })), 'validators.0.id is "Hub": expected 1–40 of a–z, 0–9 and -'],
  ])('%j is refused', (value, expected) => {
    const error = refusal(() => parseValidatorsFile(value, registry));
    expect([error.code, error.message]).toEqual(['ConfigInvalid', expected]);
  });
  test('a chain whose kind is not a string is left to the schema', () => {
    expect(
      refusal(() => parseValidatorsFile(fileWith(item({ chain: { kind: 3 } })), registry)).code,
    ).toBe('ConfigInvalid');
  });
  test('a duplicate id is refused', () => {
    expect(
      refusal(() => parseValidatorsFile(fileWith(item(), item()), registry)).toJSON(),
    ).toStrictEqual({
      code: 'ConfigInvalid',
      message: 'validator hub-1 is listed twice',
      field: 'validators',
      fix: 'Remove one of them, or give it another id.',
    });
  });
  test('one key in two validators is refused', () => {
    const other = (fields: Fields = {}): unknown =>
      item({
        id: 'hub-2',
        chain: { kind: 'cometbft', chainId: 'hub', publicKey: `${'A'.repeat(43)}=`, ...fields },
      });
    expect(parseValidatorsFile(fileWith(item(), other()), registry).validators).toHaveLength(2);
    const same = (item() as { chain: Fields }).chain;
    expect(
      refusal(() => parseValidatorsFile(fileWith(item(), other(same)), registry)).toJSON(),
    ).toStrictEqual({
      code: 'ConfigInvalid',
      message:
        'hub-1 and hub-2 have the same key, cometbft hub YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4=',
      field: 'hub-2.chain',
      fix: 'Keep one of the two: each key is one validator, with all of its nodes.',
    });
    expect(
      parseValidatorsFile(fileWith(item(), other({ ...same, chainId: 'zone' })), registry)
        .validators,
    ).toHaveLength(2);
    expect(
      parseValidatorsFile(
        fileWith(item({ chain: systemdChain }), item({ id: 'hub-2', chain: systemdChain })),
        registry,
      ).validators,
    ).toHaveLength(2);
  });
  test('cross-field rules are checked for every validator', () => {
    const error = refusal(() =>
      parseValidatorsFile(fileWith(item(), item({ id: 'hub-2', holder: 'zebra' })), registry),
    );
    expect([error.code, error.field]).toEqual(['HolderUnknown', 'hub-2.holder']);
  });
});

test('an unknown key of any length gives a short message', () => {
  const error = refusal(() =>
    parseValidatorsFile({ ...(yaml() as object), ['k'.repeat(50_000)]: 1 }, registry),
  );
  expect(error.message.length).toBeLessThan(1_500);
  const deep = yaml({ policy: { ['p'.repeat(50_000)]: { x: 1 } } });
  expect(refusal(() => parseValidatorsFile(deep, registry)).field?.length).toBeLessThan(400);
});

describe('values in error messages', () => {
  const refusing = (schema: z.ZodType, value: unknown) => () =>
    parseWith(schema, value, { what: 'f', code: 'InputInvalid' });
  const withField = (field: string, value: unknown) =>
    refusing(z.object({ [field]: z.never() }), { [field]: value });
  test.each(['publicKey', 'publicKeys', 'kmsKey'])('%s is not a secret', (field) => {
    for (const value of ['abc', `0x${'a'.repeat(96)}`]) {
      expect(withField(field, value)).toThrow(`is "${value.slice(0, 70)}`);
    }
  });
  test.each(['a'.repeat(64), `0x${'a'.repeat(64)}`, `${'Z'.repeat(86)}==`])(
    'a private key pasted in its place is hidden: %s',
    (value) => {
      expect(withField('publicKey', value)).toThrow('is (not shown)');
      expect(withField('hash', value)).toThrow(value.slice(0, 60));
    },
  );
  test('a field that only looks public is hidden', () => {
    for (const field of ['publicKeySeed', 'secretpublicKey']) {
      expect(withField(field, 'abc')).toThrow('is (not shown)');
    }
    expect(
      refusing(z.object({ publicKey: z.object({ seed: z.never() }) }), {
        publicKey: { seed: 'abc' },
      }),
    ).toThrow('is (not shown)');
  });
  test.each<[string, unknown, string]>([
    ['vantages.0.url', 'a.example/token', '(not shown)'],
    ['vantages.0.url', 'a.example?token', '(not shown)'],
    ['vantages.0.url', 'wss://a.example/', '"wss://a.example/"'],
    ['vantages.0.url', () => 1, 'function'],
    ['vantages.0.name', 'east/1', '"east/1"'],
    ['policy.verdict.vantages', '2/3', '"2/3"'],
    ['chain.headPath', 'status/head', '"status/head"'],
  ])(
    "only what follows the host of a vantage's URL is a secret: %s is %s",
    (field, value, shown) => {
      const path = field.split('.');
      expect(
        describeValue(
          path.reduceRight((inner, key) => ({ [key]: inner }), value),
          path,
        ),
      ).toBe(shown);
    },
  );
  test('a union reports the invalid field', () => {
    const schema = z.object({ power: z.union([z.boolean(), z.object({ uuid: z.string() })]) });
    expect(refusing(schema, { power: { uuid: 1 } })).toThrow('f: power.uuid is 1: ');
  });
});
