import { expect, test } from 'vitest';
import { wording } from '../../../test/support/message-matchers.ts';
import { parseSettings, withShutdownAt } from './config-file.ts';

const text = `# {"ours"}
{
  // "expected_shutdown": 1,
  "url": "https://a/#b\\"/*", /* it's "all
  of it" */ "limit": 18446744073709551615
}`;

test('comments are skipped, but not inside strings', () => {
  expect(parseSettings(text)).toEqual({ url: 'https://a/#b"/*', limit: 2 ** 64 });
});

test('a shutdown height changes nothing else in the file', () => {
  const set = withShutdownAt(text, 70);
  expect(set.replace('\n  "expected_shutdown": 70,', '')).toBe(text);
  expect(withShutdownAt(set, null)).toBe(set.replace(': 70,', ': null,'));
  expect(() => withShutdownAt('{"expected_shutdown": "7"}', 8)).toThrow(wording());
});
