import { linkSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { diskReserve } from './disk-reserve.ts';
import { durableDisk, replaceDurably } from './durable.ts';

/** test/system/rig/full-disk.rig.test.ts fills real file systems. */

const failWith = (code: string) => (): never => {
  throw Object.assign(new Error(code), { code });
};
const fullDisk = { ...durableDisk, writeSync: failWith('ENOSPC') };

const setUp = () => {
  const folder = tempDirForTest('reserve-');
  diskReserve.fill(folder);
  const write = (name: string, text: string, disk: typeof durableDisk = fullDisk): void => {
    const file = join(folder, name);
    replaceDurably({ file, temporary: `${file}.tmp`, text, description: name }, disk);
  };
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const spares = readdirSync(folder).length;
  const cycle = (name: string): void => {
    for (let left = spares + 2; left >= 0; left -= 1) write(name, String(left));
  };
  return { folder, write, read, cycle };
};

test('a file is replaced more often than there are spares, and stays private', () => {
  const { folder, read, cycle } = setUp();
  cycle('a');
  expect(read('a')).toBe('0');
  expect(statSync(join(folder, 'a')).mode & 0o777).toBe(0o600);
});

test('neither a file whose replacement was interrupted nor a linked backup is overwritten', () => {
  const { folder, write, read, cycle } = setUp();
  write('a', 'old');
  expect(() => write('a', 'new', { ...fullDisk, renameSync: failWith('EIO') })).toThrow('EIO');
  write('b', 'saved');
  linkSync(join(folder, 'b'), join(folder, 'backup'));
  cycle('b');
  diskReserve.fill(folder);
  expect([read('a'), read('backup')]).toEqual(['old', 'saved']);
});

test('a text that fits no spare fails, as does any other error', () => {
  const { write, read } = setUp();
  write('a', 'old');
  expect(() => write('a', 'x'.repeat(4_097))).toThrow('ENOSPC');
  expect(() => write('a', 'new', { ...durableDisk, writeSync: failWith('EIO') })).toThrow('EIO');
  expect(read('a')).toBe('old');
});
