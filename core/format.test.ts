import { expect, test } from 'vitest';
import { endWithPeriod, formatDuration, formatList, replaceIdsWithNames } from './format.ts';

test.each([
  [-5_000, '0 s'],
  [499, '0 s'],
  [500, '1 s'],
  [80_000, '1 min 20 s'],
  [3_601_000, '1 h'],
  [11_107_000, '3 h 5 min'],
  [93_780_000, '1 d 2 h'],
])('%i ms is %s', (ms, text) => {
  expect(formatDuration(ms)).toBe(text);
});

test.each([
  ['Is it down?', 'Is it down?'],
  ['It runs 1.2', 'It runs 1.2.'],
])('%j ends as %j', (text, expected) => {
  expect(endWithPeriod(text)).toBe(expected);
});

test('a list names twenty entries, and counts the rest', () => {
  const twenty = `${'a, '.repeat(19)}a`;
  expect(formatList(Array<string>(20).fill('a'))).toBe(twenty);
  expect(formatList(Array<string>(23).fill('a'))).toBe(`${twenty} and 3 more`);
});

test("a node's id is replaced with its name, except inside a longer word or a path", () => {
  const config = { nodes: [{ id: 'i-0a', name: 'amber' }] };
  expect(replaceIdsWithNames({ config }, 'amber (i-0a), i-0a, i-0a, i-0ab, node/i-0a')).toBe(
    'amber, amber, amber, i-0ab, node/i-0a',
  );
});

test('without a configuration, no text is replaced', () => {
  const text = 'i-0a returned undefined (undefined)';
  expect(replaceIdsWithNames({ config: undefined }, text)).toBe(text);
});
