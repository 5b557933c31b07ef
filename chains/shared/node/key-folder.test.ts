import {
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { KeyFolder } from './key-folder.ts';

let root = '';
let paths = { keyDir: '', stateDir: '' };
let folder: KeyFolder;
beforeEach(() => {
  root = tempDirForTest('key-folder-');
  paths = { keyDir: join(root, 'run'), stateDir: join(root, 'state') };
  mkdirSync(paths.stateDir);
  folder = new KeyFolder(paths);
});

const inFolder = (name: string): string => join(paths.keyDir, name);
const aside = (name: string, version = 1): string =>
  join(paths.stateDir, 'set-aside', String(version), inFolder(name));
const read = (file: string): string => readFileSync(file, 'utf8');

test.each<[string, () => unknown]>([
  ['that it wrote', () => undefined],
  ['that the previous guard wrote', () => (folder = new KeyFolder(paths))],
  ['that the client has copied', () => writeFileSync(inFolder('copy'), 'released')],
  ['that the client wrote for it', () => writeFileSync(folder.claim('babe'), 'inserted')],
])('the guard leaves no trace of a key %s', (_, arrange) => {
  folder.write('key', 'released');
  arrange();
  folder.preserveForeign();
  folder.empty();
  expect([readdirSync(paths.keyDir), readdirSync(paths.stateDir)]).toEqual([[], []]);
});

test('a key that replaces its file between two guards is set aside', () => {
  folder.write('key', 'released');
  writeFileSync(inFolder('new'), 'foreign');
  renameSync(inFolder('new'), inFolder('key'));
  new KeyFolder(paths).empty();
  expect(read(aside('key'))).toBe('foreign');
});

test.each(['key', 'rotated', 'deep/key'])(
  'a foreign file %s is set aside, each version',
  (name) => {
    for (const text of ['first', 'second']) {
      folder.write('key', 'released');
      mkdirSync(inFolder('deep'));
      rmSync(inFolder(name), { force: true });
      writeFileSync(inFolder(name), text);
      folder.empty();
      expect(readdirSync(paths.keyDir)).toEqual([]);
    }
    expect([read(aside(name)), read(aside(name, 2))]).toEqual(['first', 'second']);
    expect(statSync(aside(name)).mode & 0o777).toBe(0o600);
  },
);

test.each<[string, () => unknown]>([
  ['a new guard demotes', () => new KeyFolder(paths).empty()],
  ['the guard needs its name', () => folder.write('key', 'released')],
  ['the guard checks its health', () => folder.preserveForeign()],
])("an operator's key is kept when %s", (_, act) => {
  writeFileSync(inFolder('key'), 'theirs');
  act();
  expect(read(aside('key'))).toBe('theirs');
});

test.each([
  ['hard', 'theirs', linkSync],
  ['hard', 'released', linkSync],
  ['symbolic', 'theirs', symlinkSync],
])('the file behind a %s link keeps its content: %s', (_, text, link) => {
  folder.write('key', 'released');
  writeFileSync(join(root, 'original'), text);
  link(join(root, 'original'), inFolder('link'));
  folder.empty();
  expect([readdirSync(paths.keyDir), read(join(root, 'original'))]).toEqual([[], text]);
});

test("a file that cannot be set aside stays, and the guard's key still goes", () => {
  writeFileSync(join(paths.stateDir, 'set-aside'), '');
  folder.write('key', 'released');
  writeFileSync(inFolder('another'), 'theirs');
  expect(() => folder.empty()).toThrow('ENOTDIR');
  expect([existsSync(inFolder('key')), read(inFolder('another'))]).toEqual([false, 'theirs']);
});
