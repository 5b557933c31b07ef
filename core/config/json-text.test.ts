import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod';
import { errorNamed, wording } from '../../test/support/message-matchers.ts';
import { readJson } from './json-text.ts';
import { parseFields } from './parse-fields.ts';

const schema = z.strictObject({ unit: z.string(), ports: z.array(z.number()).optional() });
const read = (text: string) =>
  readJson({ file: 'g.json', text, code: 'InputInvalid' }, (value) =>
    parseFields(schema, value, { code: 'ConfigInvalid', what: 'g.json' }),
  );

test.each([
  ['{\n  "unit": "a",\n}', wording('2:14')],
  ['{"ports": [1,]}', wording('1:13')],
  ['{\n  // mine\n  "unit": "a"\n}', wording('2:3')],
  ["{'unit': 'a'}", wording('1:2')],
  ['{"unit": “a”}', wording('1:10')],
  ['{\n\u00A0"unit": "a"}', wording('2:1')],
  ['```json\n{}', wording('1:1')],
  ['{unit: "a"}', wording('1:2')],
  ['{"unit": SECRET}', wording('1:10')],
  ['{"unit": "a"\n "ports": []}', wording('2:2')],
  ['{"unit": "C:\\keys"}', wording('1:13')],
  ['{"unit": "a\n}', wording('1:12')],
  ['{"unit": "a"', wording('1:13')],
  ['{"unit": "a"}}', wording('1:14')],
  ['{\n  "unti": "a"\n}', wording('2:3', '"unti"')],
  ['{"unit": "a",\n "ports": [1,\n  "2"]}', wording('3:3', 'ports.1', '"2"')],
  ['{"unit": "a",\n "unit": 2}', wording('2:2')],
  ['\n{}', wording('1:1')],
  ['{"unit": "a", "ports": [ "2"]}', wording('1:26', 'ports.0', '"2"')],
  ['{"ports": ["2", 1], "unit": "a"}', wording('1:12', 'ports.0', '"2"')],
  ['{"unit": "a", "ports": [1, [[]]]}', wording('1:28', 'ports.1')],
])('the error in %j has its position', (text, expected) => {
  expect(() => read(text)).toThrow(
    expect.objectContaining({ message: wording('g.json', expected) }),
  );
});

test.each(['['.repeat(100_000), `${'['.repeat(100_000)}${']'.repeat(100_000)}`])(
  'deep nesting meets the stated limit (%#)',
  (text) => {
    expect(() => read(text)).toThrow(errorNamed('InputInvalid', '64'));
  },
);

test('the scanner finds a position for exactly the texts that JSON.parse refuses', async () => {
  const edits = fc.constantFrom(...'{}[]",:\\\n0-.eut '.split(''), '');
  await fc.assert(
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
  ['{"unit" "a"}', '1:9', wording()],
  ['["\\k"]', '1:3', wording()],
  ['["\t"]', '1:3', wording()],
  ['[1,]', '1:3', wording()],
  ['['.repeat(65), '1:66', wording('64')],
])('the syntax error in %j comes with its fix', (text, position, cause) => {
  expect(() =>
    readJson({ file: 'g.json', text, code: 'InputInvalid', field: '--file' }, String),
  ).toThrow(
    expect.objectContaining({
      code: 'InputInvalid',
      field: '--file',
      message: wording('g.json', position, cause),
      fix: wording(),
    }),
  );
});

test('a value may be nested 64 levels deep', () => {
  expect(() => read(`${'['.repeat(64)}1${']'.repeat(64)}`)).toThrow(errorNamed('ConfigInvalid'));
});

test('a failure of the parser itself is not reported as a mistake at some position', () => {
  const parse = vi.spyOn(JSON, 'parse').mockImplementation(() => {
    throw new RangeError('out of memory');
  });
  onTestFinished(() => parse.mockRestore());
  expect(() => read('[1]')).toThrow(
    expect.objectContaining({
      code: 'InputInvalid',
      message: wording('g.json'),
      fix: wording(),
    }),
  );
  expect(() => read('["a"]')).toThrow(RangeError);
});
