import { expect, test } from 'vitest';
import * as z from 'zod';
import { tryParseAnyJson, tryParseJson } from './parse.ts';

const schema = z.object({ a: z.number() });

test.each<[string, string | undefined, unknown]>([
  ['of the shape', '{"a":1,"b":2}', { a: 1 }],
  ['of another shape', '{"a":"1"}', undefined],
  ['no JSON', '{"a":', undefined],
  ['no text', undefined, undefined],
])('%s', (_, text, value) => {
  expect(tryParseJson(schema, text)).toEqual(value);
});

test.each<[string | undefined, unknown]>([
  ['{"a":1}', { a: 1 }],
  ['null', null],
  ['', undefined],
  ['{', undefined],
  [undefined, undefined],
])('parses the JSON in %j', (text, value) => {
  expect(tryParseAnyJson(text)).toEqual(value);
});

test("text that is no JSON does not get the schema's default", () => {
  expect(tryParseJson(z.number().default(1), '{')).toBeUndefined();
});
