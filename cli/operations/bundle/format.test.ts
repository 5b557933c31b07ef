import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { canonicalJson, hashJson } from '../../../core/canonical.ts';
import {
  bundleFormat,
  formatBundle,
  checkBundle,
  maxBundleLength,
  withoutSecrets,
  type BundleRecord,
} from './format.ts';

const records: BundleRecord[] = [
  { kind: 'validator', content: { validator: 'hub-1', execution: 'hub-1.t1.a' } },
  { kind: 'event', content: { id: 1, type: 'ExecutionStarted' } },
  { kind: 'event', content: { id: 2, type: 'TaskStateEntered' } },
];
const splitLines = (text: string): string[] => text.slice(0, -1).split('\n');
const joinLines = (lines: readonly string[]): string => `${lines.join('\n')}\n`;
const { text, last } = formatBundle(records);
const lines = splitLines(text);
const findProblem = (changed: string): [number | null, string] | null => {
  const found = checkBundle(changed);
  return found.ok ? null : [found.line, found.why];
};
const expectProblem = (changed: string, line: number | null): void => {
  const [found, why] = findProblem(changed) ?? [];
  expect(found).toBe(line);
  expect(why).toMatchSnapshot();
};
/** Builds a file from altered links, each with a correct hash. */
const forgeBundle = (
  links: readonly Record<string, unknown>[],
  head: Record<string, unknown> = {},
): string => {
  const all = links.map((link) => ({ ...link, hash: link['hash'] ?? hashJson(link) }));
  const kinds: Record<string, number> = {};
  for (const { kind } of all as { kind?: string }[]) {
    kinds[String(kind)] = (kinds[String(kind)] ?? 0) + 1;
  }
  const first = {
    format: bundleFormat,
    records: all.length,
    kinds,
    last: all.at(-1)?.hash,
    ...head,
  };
  return joinLines([first, ...all].map((item) => canonicalJson(item)));
};

describe('a bundle', () => {
  test('has one line for the head and one for each record', () => {
    expect(lines.length).toBe(4);
    expect(JSON.parse(lines[0] ?? '')).toEqual({
      format: 'baton-bundle/1',
      records: 3,
      kinds: { validator: 1, event: 2 },
      last,
    });
    const before = hashJson('baton-bundle/1');
    const body = {
      record: 1,
      kind: 'validator',
      content: { validator: 'hub-1', execution: 'hub-1.t1.a' },
      before,
    };
    expect(JSON.parse(lines[1] ?? '')).toEqual({ ...body, hash: hashJson(body) });
    expect(JSON.parse(lines[2] ?? '')).toMatchObject({ record: 2, before: hashJson(body) });
    expect(last).toMatch(/^[a-f0-9]{64}$/);
  });
  test('returns the records that were written', () => {
    expect(checkBundle(text)).toEqual({
      ok: true,
      head: { format: 'baton-bundle/1', records: 3, kinds: { validator: 1, event: 2 }, last },
      records,
    });
  });
  test('without records is invalid', () => {
    expectProblem(formatBundle([]).text, 1);
  });
});

describe('checkBundle rejects', () => {
  test.each<[string, string, number | null]>([
    ['an empty file', '', 1],
    ['no JSON', joinLines(['baton', ...lines.slice(1)]), 1],
    ['another format', text.replace('baton-bundle/1', 'baton-bundle/2'), 1],
    ['a head with more in it', text.replace('{"format"', '{"about":1,"format"'), 1],
    ['a file that was cut off', text.slice(0, -1), null],
    [
      'a line that was cut off',
      joinLines([...lines.slice(0, 3), String(lines[3]).slice(0, -9)]),
      4,
    ],
    ['a line that is no record', joinLines([...lines, '{"a":1}']), 5],
    ['an empty line', `${text}\n`, 5],
    ['the same said otherwise', text.replace('{"before"', '{ "before"'), 2],
    ['a field that stands twice', text.replace('{"before"', '{"before":"a","before"'), 2],
    [
      'a line that is nested too deep',
      joinLines([...lines, '['.repeat(100_000) + ']'.repeat(100_000)]),
      5,
    ],
    ['another content', text.replace('ExecutionStarted', 'ExecutionStopped'), 3],
    ['another kind', text.replace('"kind":"event"', '"kind":"evens"'), 3],
    ['the last record gone', joinLines(lines.slice(0, 3)), 1],
    ['the records gone', joinLines(lines.slice(0, 1)), 1],
    ['a record gone', joinLines([...lines.slice(0, 2), ...lines.slice(3)]), 3],
    ['the first record gone', joinLines([String(lines[0]), ...lines.slice(2)]), 2],
    [
      'two records changed about',
      joinLines([String(lines[0]), String(lines[1]), String(lines[3]), String(lines[2])]),
      3,
    ],
    ['a record twice', joinLines([...lines, String(lines[3])]), 5],
    ['another count', text.replace('"records":3', '"records":4'), 1],
    ['another last hash', text.replace(`"last":"${last}"`, `"last":"${'0'.repeat(64)}"`), 1],
    ['other counts of kinds', text.replace('"event":2', '"event":3'), 1],
  ])('%s', (_, changed, line) => {
    expectProblem(changed, line);
  });
  test('a file that is too long, before parsing it', () => {
    expectProblem(`${'x'.repeat(maxBundleLength)}\n`, null);
    expectProblem('x'.repeat(maxBundleLength), 1);
  });
  test('a wrong record number, even if all hashes are correct', () => {
    const before = hashJson('baton-bundle/1');
    expectProblem(forgeBundle([{ record: 2, kind: 'event', content: {}, before }]), 2);
    expect(findProblem(forgeBundle([{ record: 1, kind: 'event', content: {}, before }]))).toBe(
      null,
    );
  });
  test.each<[string, Record<string, unknown>]>([
    ['content that is no object', { content: [] }],
    ['a kind that is no word', { kind: 'Event' }],
    ['a kind that is too long', { kind: 'e'.repeat(21) }],
    ['a kind that goes on', { kind: 'event 2' }],
    ['no kind', { kind: '' }],
    ['a number below one', { record: 0 }],
    ['a number that is too high', { record: 40_001 }],
    ['half a number', { record: 1.5 }],
    ['a field too many', { note: 'x' }],
    ['a hash before that is none', { before: 'A'.repeat(64) }],
    ['a hash before that is too long', { before: 'a'.repeat(65) }],
    ['a hash that is too long', { hash: 'a'.repeat(65) }],
    ['a hash that begins otherwise', { hash: ` ${'a'.repeat(64)}` }],
  ])('a record with %s', (_, change) => {
    const before = hashJson('baton-bundle/1');
    expect(
      findProblem(
        forgeBundle([{ record: 1, kind: 'event', content: {}, before, ...change }], {
          records: 1,
          kinds: { event: 1 },
          last,
        }),
      ),
    ).toEqual(findProblem(joinLines([String(lines[0]), '{"a":1}'])));
  });
  test('neither a kind of one or twenty letters, nor deeply nested content', () => {
    for (const kind of ['e', 'e'.repeat(20)]) {
      expect(findProblem(formatBundle([{ kind, content: { a: [{ b: null }] } }]).text)).toBe(null);
    }
  });
});

const word = fc.stringMatching(/^[a-z]{1,8}$/);
const someRecords = fc.array(
  fc.record({ kind: word, content: fc.dictionary(word, fc.jsonValue()) }),
  { minLength: 1, maxLength: 8 },
);

describe('every single change is detected', () => {
  test('a record that is changed, removed, moved, added or truncated', async () => {
    await fc.assert(
      fc.property(someRecords, fc.nat(), fc.nat(), word, (some, at, other, letters) => {
        const whole = formatBundle(some).text;
        expect(checkBundle(whole)).toMatchObject({ ok: true });
        const all = splitLines(whole);
        const item = at % all.length;
        const two = other % all.length;
        const removedLine = all.filter((_, index) => index !== item);
        expect(checkBundle(joinLines(removedLine)).ok).toBe(false);
        expect(
          checkBundle(joinLines([...all.slice(0, item), String(all[two]), ...all.slice(item)])).ok,
        ).toBe(false);
        const moved = all.with(item, String(all[two])).with(two, String(all[item]));
        expect(checkBundle(joinLines(moved)).ok).toBe(item === two);
        const cut = 1 + (at % (whole.length - 1));
        expect(checkBundle(whole.slice(0, cut)).ok).toBe(false);
        const place = at % whole.length;
        const swapped = whole.slice(0, place) + letters + whole.slice(place + letters.length);
        expect(checkBundle(swapped).ok).toBe(swapped === whole);
      }),
    );
  });
});

describe('secrets', () => {
  test('are removed by field name, whatever the value', () => {
    const held = {
      token: 'abc',
      taskToken: 'abc',
      TaskToken: 'abc',
      grantToken: 'abc',
      sealed: { node: 'i-1' },
      box: 'abc',
      dataKey: 'abc',
      privateKey: 'abc',
      priv_key: 'abc',
      Plaintext: 'abc',
      secret: 7,
    };
    expect(withoutSecrets(held)).toEqual(
      Object.fromEntries(Object.keys(held).map((name) => [name, '(removed)'])),
    );
    expect(
      withoutSecrets({
        token: null,
        tokens: 'abc',
        nested: [{ Payload: { token: 'abc', term: 2 } }],
      }),
    ).toEqual({
      token: null,
      tokens: 'abc',
      nested: [{ Payload: { token: '(removed)', term: 2 } }],
    });
  });
  test('are removed from JSON strings, also nested ones', () => {
    const inner = JSON.stringify({ token: 'abc', term: 2 });
    expect(withoutSecrets({ input: ` ${inner}` })).toEqual({
      input: '{"token":"(removed)","term":2}',
    });
    expect(withoutSecrets(JSON.stringify([{ cause: inner }]))).toBe(
      JSON.stringify([{ cause: '{"token":"(removed)","term":2}' }]),
    );
    for (const other of ['1e3', ' 7', '"\\u0041["']) expect(withoutSecrets(other)).toBe(other);
    expect(withoutSecrets('{ no JSON')).toBe('{ no JSON');
    expect(withoutSecrets('say {"token":"abc"}')).toBe('say {"token":"abc"}');
  });
  test('are removed by length, from values and from field names', () => {
    const long = 'aZ09_+/=-'.repeat(23);
    expect(long.length).toBe(207);
    expect(withoutSecrets([`It is ${long}.`, `${long} and ${long}`, { [long]: 1 }])).toEqual([
      'It is (removed).',
      '(removed) and (removed)',
      { '(removed)': 1 },
    ]);
    expect(withoutSecrets('a'.repeat(200))).toBe('(removed)');
    expect(withoutSecrets('a'.repeat(199))).toBe('a'.repeat(199));
    expect(withoutSecrets(`{${long}`)).toBe('{(removed)');
  });
  test('are the only thing that is removed', () => {
    const value = { a: [1, true, null, 'word', { b: 'x' }], planHash: 'f'.repeat(64) };
    expect(withoutSecrets(value)).toEqual(value);
  });
  test('content beyond the depth limit is removed', () => {
    const deep = (depth: number): unknown => (depth === 0 ? 'x' : [deep(depth - 1)]);
    expect(JSON.stringify(withoutSecrets(deep(40)))).toContain('"x"');
    expect(JSON.stringify(withoutSecrets(deep(41)))).toContain('"(removed)"');
    const fields = (depth: number): unknown => (depth === 0 ? 'x' : { a: fields(depth - 1) });
    expect(JSON.stringify(withoutSecrets(fields(40)))).toContain('"x"');
    expect(JSON.stringify(withoutSecrets(fields(41)))).toContain('"(removed)"');
    const texts = (depth: number): unknown =>
      depth === 0 ? 'x' : JSON.stringify([texts(depth - 1)]);
    expect(withoutSecrets(texts(5))).toBe(texts(5));
  });
  test('JSON inside strings counts towards the depth limit', () => {
    let text = '"x"';
    for (let depth = 0; depth < 41; depth += 1) {
      text = `[${depth === 20 ? JSON.stringify(`[${text}]`) : text}]`;
    }
    expect(JSON.stringify(withoutSecrets(text))).toContain('(removed)');
  });
});
