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
import { wipe, writeNew } from './key-files.ts';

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

test('wiping overwrites and deletes everything, including subfolders and large files', () => {
  mkdirSync(join(keys, 'store', 'deep'), { recursive: true });
  const [item, two] = [join(keys, 'key'), join(keys, 'store', 'deep', 'key')];
  writeFileSync(item, Buffer.alloc(200_000, 7), { mode: 0o400 });
  writeFileSync(two, 'secret');
  // A hard link shows what happened to the bytes.
  linkSync(item, join(dir, 'seen-one'));
  linkSync(two, join(dir, 'seen-two'));
  wipe(keys);
  expect(readdirSync(keys)).toEqual([]);
  expect(readFileSync(join(dir, 'seen-one')).equals(Buffer.alloc(200_000))).toBe(true);
  expect(readFileSync(join(dir, 'seen-two')).equals(Buffer.alloc(6))).toBe(true);
});

test('the target of a symbolic link is left unchanged', () => {
  writeFileSync(join(dir, 'other'), 'not a key');
  symlinkSync(join(dir, 'other'), join(keys, 'link'));
  wipe(keys);
  expect(readdirSync(keys)).toEqual([]);
  expect(readFileSync(join(dir, 'other'), 'utf8')).toBe('not a key');
});

test('wiping a missing folder throws', () => {
  expect(() => {
    wipe(join(dir, 'nothing'));
  }).toThrow('ENOENT');
});
