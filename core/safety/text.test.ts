import { expect, test } from 'vitest';
import { toOneLine, toPrintable, toPrintableJson } from './text.ts';

test.each([
  ['an escape sequence', 'a\u001b[2Kb', 'a [2Kb'],
  ['a carriage return', 'a\rb', 'a b'],
  ['a change of direction', 'a\u202Eb', 'a b'],
  ['a lone surrogate', 'a\uD800b', 'a b'],
  ['separators of lines and paragraphs', 'a\u2028b\u2029c', 'a b c'],
])('%s cannot hide text in a message or a value', (_, text, printed) => {
  expect(toPrintable(text)).toBe(printed);
  expect(toOneLine(text)).toBe(printed);
});

test('a message keeps its tabs, line breaks and joiners', () => {
  const message = 'a\tb\nc\u200Cd\u200De';
  expect(toPrintable(message)).toBe(message);
});

test.each([
  ['a\tb\nc', 'a b c'],
  ['a   b', 'a   b'],
  ['a    b', 'a b'],
  ['a \n \r\t  b', 'a b'],
])('the value %j becomes %j', (text, line) => {
  expect(toOneLine(text)).toBe(line);
});

test.each([
  ['plain é', '{"text":"plain é"}'],
  ['a\u009Bb', '{"text":"a\\u009bb"}'],
  ['a\u202Eb\u2028', '{"text":"a\\u202eb\\u2028"}'],
  ['\u{E0041}', '{"text":"\\udb40\\udc41"}'],
])('JSON escapes what a terminal would interpret, and loses nothing (%#)', (text, json) => {
  expect(toPrintableJson({ text })).toBe(json);
  expect(JSON.parse(json)).toEqual({ text });
});
