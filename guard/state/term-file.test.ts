import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { t } from '../../test/support/core.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { persistTerm } from './term-file.ts';

let dir = '';
const file = (): string => join(dir, 'term');
beforeEach(() => {
  dir = tempDirForTest('term-');
});

test.each([null, '1 fenced\n', '2 rejoined\n', '3 held\n', 'nonsense\n'])(
  'the opened term is recorded, after %j',
  (before) => {
    if (before !== null) writeFileSync(file(), before);
    persistTerm(dir, t(3));
    expect(readFileSync(file(), 'utf8')).toBe('3 held\n');
  },
);
test('a term does not open after a newer one has fenced the node', () => {
  writeFileSync(file(), '10 fenced\n');
  expect(() => persistTerm(dir, t(9))).toThrow(wording('GuardRefused', '10'));
  expect(readFileSync(file(), 'utf8')).toBe('10 fenced\n');
});
test('a term does not open if the disk write fails', () => {
  expect(() => persistTerm(join(dir, 'none'), t(9))).toThrow('ENOENT');
});
