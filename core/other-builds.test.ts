import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { errorNamed, wording } from '../test/support/message-matchers.ts';
import { parseCompatible, listUnknownFields, restoreUnknownFields } from './other-builds.ts';

const entry = z.strictObject({ by: z.string() });
const schema = z.strictObject({
  term: z.number(),
  phase: z.enum(['HELD', 'FENCED']).optional(),
  entries: z.array(entry).optional(),
  mark: z
    .discriminatedUnion('kind', [z.strictObject({ kind: z.literal('slot'), slot: z.number() })])
    .optional(),
  power: z.union([z.boolean(), entry]).optional(),
  custody: z.literal('release').optional(),
});
const read = (value: unknown): z.output<typeof schema> =>
  parseCompatible(schema, value, { what: 'lease#v', code: 'LeaseInvalid', fix: 'By hand.' });

describe('an item from another build', () => {
  test.each<[string, object, object]>([
    ['at the top', { term: 2, colour: 'red' }, { term: 2 }],
    [
      'in a list',
      { term: 2, entries: [{ by: 'a', colour: 'red' }, { by: 'b' }] },
      { term: 2, entries: [{ by: 'a' }, { by: 'b' }] },
    ],
    [
      'in one of several shapes',
      { term: 2, mark: { kind: 'slot', slot: 1, colour: 'red' } },
      { term: 2, mark: { kind: 'slot', slot: 1 } },
    ],
    ['in a union', { term: 2, power: { by: 'a', colour: 'red' } }, { term: 2, power: { by: 'a' } }],
    [
      'at several depths',
      { term: 2, a: { b: 1 }, power: { by: 'a', c: [1] }, entries: [{ by: 'a', d: null }] },
      { term: 2, power: { by: 'a' }, entries: [{ by: 'a' }] },
    ],
  ])('is read without an unknown field, %s', (_, written, expected) => {
    const before = structuredClone(written);
    expect(() => read(written)).not.toThrow();
    expect(JSON.parse(JSON.stringify(read(written)))).toEqual(expected);
    expect(written).toEqual(before);
  });

  test.each<[string, unknown, string]>([
    ['a wrong value', { term: 'two' }, wording('"two"')],
    ['a wrong value beside an unknown field', { term: 'two', colour: 'red' }, wording('"two"')],
    [
      'an unknown enum value',
      { term: 2, phase: 'PARKED' },
      wording('"PARKED"', '"HELD"', '"FENCED"'),
    ],
    [
      'a shape that is not known',
      { term: 2, mark: { kind: 'era', era: 1 } },
      wording('mark.kind', '"era"'),
    ],
    ['nothing', null, wording()],
  ])('is refused with %s', (_, written, message) => {
    expect(() => read(written)).toThrow(
      expect.objectContaining({
        code: 'LeaseInvalid',
        message,
        fix: 'By hand.',
      }),
    );
  });

  test.each<[string, object]>([
    ['a field that is known', { term: 2, needs: ['term'] }],
    ['a known enum value', { term: 2, phase: 'HELD', colour: 'red', needs: ['HELD'] }],
    ['nothing', { term: 2, needs: [] }],
    ['a field that is known and not there', { term: 2, needs: ['phase', 'slot'] }],
    ['known enum values that are absent', { term: 2, needs: ['FENCED', 'release'] }],
  ])('is read when it needs %s', (_, written) => {
    expect(read(written).term).toBe(2);
  });

  test.each<[string, object, string]>([
    ['a field that is not known', { term: 2, colour: 'red', needs: ['term', 'colour'] }, 'colour'],
    [
      'a field in a list that is not known',
      { term: 2, entries: [{ by: 'a', colour: 'red' }], needs: ['colour'] },
      'colour',
    ],
    ['an unknown enum value', { term: 2, phase: 'PARKED', needs: ['PARKED'] }, 'PARKED'],
    ['a field whose name is known elsewhere', { term: 2, by: 'a', needs: ['by'] }, 'by'],
    [
      'a name that occurs only as a value',
      { term: 2, entries: [{ by: 'colour' }], needs: ['colour'] },
      'colour',
    ],
    [
      'two things that are not known',
      { term: 2, needs: ['colour', 'term', 'size'] },
      'colour, size',
    ],
    ['more than fits into a message', { term: 2, needs: ['x'.repeat(400)] }, 'x'.repeat(300)],
    ['a list index', { term: 2, entries: [{ by: 'a' }], needs: ['0'] }, '0'],
    ['a name that occurs nowhere', { term: 2, needs: ['quorum of regions'] }, 'quorum of regions'],
    ['something that is not a list', { term: 2, needs: 'term' }, wording()],
    ['something that is not a name', { term: 2, needs: ['term', 1] }, wording()],
  ])('is refused with a request to upgrade when it needs %s', (_, written, names) => {
    expect(() => read(written)).toThrow(
      expect.objectContaining({
        code: 'LeaseInvalid',
        reason: 'UpgradeRequired',
        field: 'needs',
        message: wording(names),
        fix: wording(),
      }),
    );
  });
});

describe('an update of an item from another build', () => {
  const written = {
    term: 2,
    colour: 'red',
    needs: ['term'],
    entries: [{ by: 'a', size: 1 }, { by: 'b' }],
    power: { by: 'c', size: 3 },
  };
  test('is stored with all unknown fields', () => {
    const found = read(written);
    const next = { ...found, term: 3, entries: [...(found.entries ?? []), { by: 'new' }] };
    expect(schema.safeParse(next).success).toBe(true);
    expect(restoreUnknownFields(next)).toEqual({
      ...written,
      term: 3,
      entries: [...written.entries, { by: 'new' }],
    });
  });
  test('keeps nothing of a removed entry or a replaced value', () => {
    const found = read(written);
    expect(restoreUnknownFields({ ...found, entries: [], power: false })).toEqual({
      ...written,
      entries: [],
      power: false,
    });
  });
  test('that is a new object keeps nothing of the previous one', () => {
    read(written);
    expect(restoreUnknownFields({ term: 3 })).toEqual({ term: 3 });
  });
  test('lists the unknown fields by name', () => {
    expect(listUnknownFields(read(written))).toEqual(['needs', 'colour', 'size', 'size']);
    expect(listUnknownFields(read({ term: 2 }))).toEqual([]);
  });
  test('leaves values that are not plain objects unchanged', () => {
    const bytes = new Uint8Array([1]);
    expect(restoreUnknownFields({ bytes, none: null, list: [1, 'a'] })).toEqual({
      bytes,
      none: null,
      list: [1, 'a'],
    });
  });
});

describe('a value that matches two branches of a union except for unknown fields', () => {
  const dated = z.strictObject({ by: z.string(), at: z.number().optional() });
  const count = z.strictObject({ count: z.number() });
  const either = z.union([count, entry, dated]);
  const parseOptions = { what: 'lease#v', code: 'LeaseInvalid' } as const;
  test('is read without those fields', () => {
    expect(parseCompatible(either, { by: 'a', colour: 'red' }, parseOptions)).toMatchObject({
      by: 'a',
    });
    expect(
      listUnknownFields(parseCompatible(either, { by: 'a', colour: 'red' }, parseOptions)),
    ).toEqual(['colour']);
  });
  test('is read by the branch that knows the most fields, in any order', () => {
    for (const options of [[entry, dated] as const, [dated, entry] as const]) {
      const found = parseCompatible(
        z.union(options),
        { by: 'a', at: 1, colour: 'red' },
        parseOptions,
      );
      expect(JSON.parse(JSON.stringify(found))).toEqual({ by: 'a', at: 1 });
      expect(listUnknownFields(found)).toEqual(['colour']);
    }
  });
  test('is read inside another union too', () => {
    const outer = z.union([z.boolean(), z.strictObject({ who: either })]);
    const found = parseCompatible(outer, { who: { by: 'a', colour: 'red' } }, parseOptions);
    expect(JSON.parse(JSON.stringify(found))).toEqual({ who: { by: 'a' } });
  });
  test('is not read by a branch whose own fields are invalid', () => {
    const painted = z.strictObject({ by: z.string(), colour: z.string().optional() });
    const sized = painted.extend({ size: z.number().optional() });
    const found = parseCompatible(
      z.union([dated, painted, sized]),
      { by: 'a', at: 'noon', colour: 'red', weight: 1 },
      parseOptions,
    );
    expect(JSON.parse(JSON.stringify(found))).toEqual({ by: 'a', colour: 'red' });
  });
  test('is refused if it is invalid for every branch', () => {
    for (const wrong of [{ by: 1, colour: 'red' }, { count: 'a', colour: 'red' }, 7]) {
      expect(() => parseCompatible(either, wrong, parseOptions)).toThrow(
        expect.objectContaining({ code: 'LeaseInvalid' }),
      );
    }
  });
});

test('a schema for part of an item passes the rest through, even fields listed in `needs`', () => {
  const part = z.object({ term: z.number() });
  const loose = z.looseObject({ kind: z.string() });
  const parseOptions = { what: 'config', code: 'LeaseInvalid' } as const;
  expect(
    parseCompatible(part, { term: 2, colour: 'red', needs: ['colour'] }, parseOptions).term,
  ).toBe(2);
  expect(
    parseCompatible(loose, { kind: 'slot', colour: 'red', needs: ['colour'] }, parseOptions),
  ).toMatchObject({ kind: 'slot', colour: 'red' });
  expect(
    parseCompatible(
      loose,
      { kind: 'slot', more: [{ colour: 'red' }], needs: ['colour'] },
      parseOptions,
    ),
  ).toMatchObject({ kind: 'slot' });
  expect(() => parseCompatible(part, { term: 2, needs: ['colour'] }, parseOptions)).toThrow(
    errorNamed('LeaseInvalid', 'colour'),
  );
});

test('a recursive schema works too', () => {
  const tree = z.strictObject({
    by: z.string(),
    get inner() {
      return tree.optional();
    },
  });
  const parseOptions = { what: 'config', code: 'LeaseInvalid' } as const;
  expect(parseCompatible(tree, { by: 'a', needs: ['inner'] }, parseOptions).by).toBe('a');
  expect(() => parseCompatible(tree, { by: 'a', needs: ['colour'] }, parseOptions)).toThrow(
    errorNamed('LeaseInvalid', 'colour'),
  );
});

test('an item that this build could have written is parsed only once', () => {
  let parsed = 0;
  const counted = z.strictObject({ by: z.string().refine(() => (parsed += 1) > 0) });
  expect(parseCompatible(counted, { by: 'a' }, { what: 'config', code: 'LeaseInvalid' })).toEqual({
    by: 'a',
  });
  expect(parsed).toBe(1);
});

test('a schema that transforms an object into a string cannot keep unknown fields', () => {
  const toName = entry.transform(({ by }) => by);
  expect(
    parseCompatible(toName, { by: 'a', colour: 'red' }, { what: 'config', code: 'LeaseInvalid' }),
  ).toBe('a');
});

test('an item full of unknown fields is read, and keeps them all', () => {
  const names = ['__proto__', ...Array.from({ length: 30_000 }, (_, index) => `f${index}`)];
  const fields = Object.fromEntries(names.map((name) => [name, 1]));
  expect(listUnknownFields(read({ term: 2, ...fields }))).toEqual(
    expect.arrayContaining(['f0', 'f29999']),
  );
});

test('binary data in place of an object is refused', () => {
  expect(() => read({ term: 2, entries: [new Uint8Array(3)] })).toThrow('entries.0');
});

test('an unknown field may be nested as deeply as DynamoDB allows, and no deeper', () => {
  const nested = (levels: number): unknown =>
    JSON.parse(`${'['.repeat(levels)}1${']'.repeat(levels)}`);
  expect(read({ term: 2, deep: nested(31) }).term).toBe(2);
  for (const levels of [32, 50_000]) {
    expect(() => read({ term: 2, deep: nested(levels) })).toThrow(
      expect.objectContaining({
        message: wording('32'),
        fix: wording(),
      }),
    );
  }
});
