import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { cometbft } from '../chains/cometbft/index.ts';
import { registry } from '../chains/registries/chains.ts';
import { systemd } from '../chains/systemd/index.ts';
import { systemdChain, yaml } from '../test/support/core.ts';
import { errorNamed, wording } from '../test/support/message-matchers.ts';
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
const hiding = (secret: string): Error =>
  expect.objectContaining({ message: expect.not.stringContaining(secret) as string }) as Error;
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
    [[], 3, wording()],
    [['input'], { input: 3 }, wording()],
    [['a'], { a: 'x' }, wording('"x"')],
    [['a', 0, 'b'], { a: [{ b: true }] }, wording('a.0.b')],
    [['a'], {}, wording()],
    [['a', 'b', 'c'], { a: {} }, wording('a.b.c')],
    [['a', 'b'], { a: null }, wording('a.b')],
    [[], undefined, wording()],
    [['a'], { a: null }, wording()],
    [['a'], { a: { b: 1 } }, wording()],
    [['a'], { a: [1, 2] }, wording()],
    [['a'], { a: 12_345_678_901_234_567_890n }, wording('12345678901234567890')],
    [['a'], { a: 10n ** 90n }, wording('0'.repeat(79))],
    [['a'], { a: () => 1 }, wording()],
    [['a'], { a: 'x'.repeat(78) }, wording('x'.repeat(78))],
    [['a'], { a: 'x'.repeat(79) }, wording('x'.repeat(79))],
    [['a', 'dataKey'], { a: { dataKey: 'hush' } }, wording('a.dataKey')],
    [['token', 'a'], { token: { a: 'hush' } }, wording('token.a')],
    [['Passwords', 0], { Passwords: ['hush'] }, wording('Passwords.0')],
    [['k', 'ey'], { k: { ey: 1 } }, wording('k.ey')],
    [['grant', 'Token'], { grant: {} }, wording('grant.Token')],
  ])('%j (case %#)', (path, value, expected) => {
    expect(at(path, value)).toEqual(expected);
    expect(at(path, value)).not.toContain('hush');
  });
  test('reports the first of several issues, with the code, the field and the fix', () => {
    const schema = z.strictObject({ a: z.number(), b: z.number() });
    const error = refusal(() =>
      parseWith(schema, { a: 'x', b: 'y' }, { what: 'input', code: 'LeaseInvalid' }),
    );
    expect(error.toJSON()).toStrictEqual({
      code: 'LeaseInvalid',
      message: wording('"x"'),
      field: 'a',
      fix: wording(),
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
      message: wording('validators.1.chain.kind', '"dogecoin"'),
      field: 'validators.1.chain.kind',
      fix: wording(),
    });
    expect(
      refusal(() => parseValidatorsFile(fileWith(item({ chain: { kind: 'x'.repeat(81) } })), two))
        .message,
    ).toEqual(wording('hub-1', 'chain.kind', 'x'.repeat(80)));
  });
  test.each<[unknown, string]>([
    [null, wording()],
    [3, wording()],
    [[], wording()],
    [{ version: 1 }, wording()],
    [{ version: 1, validators: 'x' }, wording('"x"')],
    [{ version: 2, validators: [item()] }, wording()],
    [fileWith(null), wording('validators.0')],
    [fileWith(item({ chain: null })), wording('hub-1')],
    [fileWith(item({ chain: undefined })), wording('hub-1')],
    [fileWith(item({ primary: 'amber' })), wording('hub-1', '"primary"')],
    [fileWith(item({ id: 'Hub' })), wording('validators.0.id', '"Hub"', '40')],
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
      message: wording('hub-1'),
      field: 'validators',
      fix: wording(),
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
      message: wording(
        'hub-1',
        'hub-2',
        'cometbft hub',
        'YqYRtHLYmw5fyTwGm59wC0xVLVW8Doe1YAjvF7ayvr4',
      ),
      field: 'hub-2.chain',
      fix: wording(),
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
      expect(withField(field, value)).toThrow(errorNamed('InputInvalid', value.slice(0, 70)));
    }
  });
  test.each(['a'.repeat(64), `0x${'a'.repeat(64)}`, `${'Z'.repeat(86)}==`])(
    'a private key pasted in its place is hidden: %s',
    (value) => {
      expect(withField('publicKey', value)).toThrow(hiding(value.slice(0, 20)));
      expect(withField('hash', value)).toThrow(value.slice(0, 60));
    },
  );
  test('a field that only looks public is hidden', () => {
    for (const field of ['publicKeySeed', 'secretpublicKey']) {
      expect(withField(field, 'abc')).toThrow(hiding('abc'));
    }
    expect(
      refusing(z.object({ publicKey: z.object({ seed: z.never() }) }), {
        publicKey: { seed: 'abc' },
      }),
    ).toThrow(hiding('abc'));
  });
  const notShown = describeValue({ token: 'hush' }, ['token']);
  test.each<[string, unknown, string]>([
    ['vantages.0.url', 'a.example/token', notShown],
    ['vantages.0.url', 'a.example?token', notShown],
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
    expect(refusing(schema, { power: { uuid: 1 } })).toThrow(
      errorNamed('InputInvalid', 'power.uuid'),
    );
  });
});
