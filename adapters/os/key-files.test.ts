import {
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { wipeFile, writeNew } from './key-files.ts';

let dir = '';
let keys = '';
beforeEach(() => {
  dir = tempDirForTest('keys-');
  keys = join(dir, 'keys');
  mkdirSync(keys, { mode: 0o700 });
});

test('a key file is readable only by its owner, and the caller’s buffer is left intact', () => {
  const key = Buffer.from('the key');
  writeNew(join(keys, 'key'), key);
  expect(statSync(join(keys, 'key')).mode & 0o777).toBe(0o400);
  expect(readFileSync(join(keys, 'key'), 'utf8')).toBe('the key');
  expect(key.toString()).toBe('the key');
});

test('an existing file or link is not written to', () => {
  symlinkSync(join(dir, 'elsewhere'), join(keys, 'key'));
  expect(() => {
    writeNew(join(keys, 'key'), 'the key');
  }).toThrow('EEXIST');
  expect(readdirSync(dir)).toEqual(['keys']);
});

test('wiping overwrites and deletes a large file', () => {
  writeNew(join(keys, 'key'), Buffer.alloc(200_000, 7));
  // A hard link shows what happened to the bytes.
  linkSync(join(keys, 'key'), join(dir, 'seen'));
  wipeFile(join(keys, 'key'));
  expect(readdirSync(keys)).toEqual([]);
  expect(readFileSync(join(dir, 'seen')).equals(Buffer.alloc(200_000))).toBe(true);
});

test('the target of a symbolic link is not wiped', () => {
  writeFileSync(join(dir, 'other'), 'not a key');
  symlinkSync(join(dir, 'other'), join(keys, 'link'));
  expect(() => wipeFile(join(keys, 'link'))).toThrow('ELOOP');
  expect(readFileSync(join(dir, 'other'), 'utf8')).toBe('not a key');
});
