import fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod';
import { readJson } from './json-text.ts';
import { parseFields } from './parse-fields.ts';

const schema = z.strictObject({ unit: z.string(), ports: z.array(z.number()).optional() });
const read = (text: string) =>
  readJson({ file: 'g.json', text, code: 'InputInvalid' }, (value) =>
    parseFields(schema, value, { code: 'ConfigInvalid', what: 'g.json' }),
  );

test.each([
  ['{\n  "unit": "a",\n}', '2:14: invalid JSON: JSON allows no comma before }'],
  ['{"ports": [1,]}', '1:13: invalid JSON: JSON allows no comma before ]'],
  ['{\n  // mine\n  "unit": "a"\n}', '2:3: invalid JSON: JSON has no comments'],
  ["{'unit': 'a'}", '1:2: invalid JSON: JSON has no single quotes'],
  ['{"unit": “a”}', '1:10: invalid JSON: this is a typographic quote'],
  ['{\n\u00A0"unit": "a"}', '2:1: invalid JSON: this is a no-break space'],
  ['```json\n{}', '1:1: invalid JSON: this is a Markdown code fence'],
  ['{unit: "a"}', '1:2: invalid JSON: expected the name of a field in double quotes'],
  ['{"unit": SECRET}', '1:10: invalid JSON: expected a value; text needs quotes'],
  ['{"unit": "a"\n "ports": []}', '2:2: invalid JSON: expected a comma or }'],
  ['{"unit": "C:\\keys"}', '1:13: invalid JSON: this backslash does not start a valid escape'],
  ['{"unit": "a\n}', '1:12: invalid JSON: a string has no closing quote'],
  ['{"unit": "a"', '1:13: invalid JSON: the file ends too early'],
  ['{"unit": "a"}}', '1:14: invalid JSON: expected the end of the file'],
  ['{\n  "unti": "a"\n}', '2:3: the file has no field "unti"'],
  ['{"unit": "a",\n "ports": [1,\n  "2"]}', '3:3: ports.1 is "2": expected a number'],
  ['{"unit": "a",\n "unit": 2}', '2:2: unit is 2: expected text'],
  ['\n{}', '1:1: unit is missing'],
  ['{"unit": "a", "ports": [ "2"]}', '1:26: ports.0 is "2"'],
  ['{"ports": ["2", 1], "unit": "a"}', '1:12: ports.0 is "2"'],
  ['{"unit": "a", "ports": [1, [[]]]}', '1:28: ports.1 is a list of 1'],
])('%j: %s', (text, expected) => {
  expect(() => read(text)).toThrow(`g.json:${expected}`);
});

test.each(['['.repeat(100_000), `${'['.repeat(100_000)}${']'.repeat(100_000)}`])(
  'deep nesting meets the stated limit (%#)',
  (text) => {
    expect(() => read(text)).toThrow('nested more than 64 levels deep');
  },
);

test('the scanner finds a position for exactly the texts that JSON.parse refuses', () => {
  const edits = fc.constantFrom(...'{}[]",:\\\n0-.eut '.split(''), '');
  fc.assert(
    fc.property(fc.json({ maxDepth: 3 }), fc.nat(), edits, (json, at, edit) => {
      const index = at % json.length;
      const text = `${json.slice(0, index)}${edit}${json.slice(index + 1)}`;
      let expected = /^g\.json:\d+:\d+: (?!invalid JSON)/;
      try {
        JSON.parse(text);
      } catch {
        expected = /^g\.json:\d+:\d+: invalid JSON/;
      }
      expect(() => read(text)).toThrow(expected);
    }),
    { numRuns: 1_000 },
  );
});

test.each([
  ['{"unit" "a"}', '1:9', 'expected a colon', 'Fix the value, and run the command again.'],
  ['["\\k"]', '1:3', 'this backslash does not start a valid escape', 'Write it twice.'],
  ['["\t"]', '1:3', 'a string contains a tab', 'Keep it on one line, in straight quotes.'],
  ['[1,]', '1:3', 'JSON allows no comma before ]', 'Remove the comma.'],
  [
    '['.repeat(65),
    '1:66',
    'it is nested more than 64 levels deep',
    'Check that this is the right file.',
  ],
])('the syntax error in %j comes with its fix', (text, position, cause, fix) => {
  expect(() =>
    readJson({ file: 'g.json', text, code: 'InputInvalid', field: '--file' }, String),
  ).toThrow(
    expect.objectContaining({
      code: 'InputInvalid',
      field: '--file',
      message: `g.json:${position}: invalid JSON: ${cause}`,
      fix,
    }),
  );
});

test('a value may be nested 64 levels deep', () => {
  expect(() => read(`${'['.repeat(64)}1${']'.repeat(64)}`)).toThrow('the file is a list of 1');
});

test('a failure of the parser itself is not reported as a mistake at some position', () => {
  const parse = vi.spyOn(JSON, 'parse').mockImplementation(() => {
    throw new RangeError('out of memory');
  });
  onTestFinished(() => parse.mockRestore());
  expect(() => read('[1]')).toThrow(
    expect.objectContaining({
      code: 'InputInvalid',
      message: 'g.json is not JSON',
      fix: 'Check that this is the right file.',
    }),
  );
  expect(() => read('["a"]')).toThrow(RangeError);
});
