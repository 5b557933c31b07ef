import { fstatSync, linkSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SimDisk } from '../../test/safety/sim/node/disk.ts';
import { Prng } from '../../test/safety/sim/prng.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { fillReserve } from './disk-reserve.ts';
import type { DurableDisk } from './disk.ts';
import { durableDisk, replaceDurably } from './durable.ts';

/** test/system/rig/full-disk.rig.test.ts fills real file systems. */

const failWith = (code: string) => (): never => {
  throw Object.assign(new Error(code), { code });
};
const fullDisk: DurableDisk = {
  ...durableDisk,
  writeSync: (fd, text) =>
    fstatSync(fd).size > 0 ? durableDisk.writeSync(fd, text) : failWith('ENOSPC')(),
};

const setUp = () => {
  const folder = tempDirForTest('reserve-');
  fillReserve(folder, durableDisk);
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
  const renameSync: DurableDisk['renameSync'] = (from, to) =>
    to === join(folder, 'a') ? failWith('EIO')() : durableDisk.renameSync(from, to);
  expect(() => write('a', 'new', { ...fullDisk, renameSync })).toThrow('EIO');
  write('b', 'saved');
  linkSync(join(folder, 'b'), join(folder, 'backup'));
  cycle('b');
  fillReserve(folder, durableDisk);
  expect([read('a'), read('backup')]).toEqual(['old', 'saved']);
});

test('a text that fits no spare fails, as does any other error', () => {
  const { write, read } = setUp();
  write('a', 'old');
  expect(() => write('a', 'x'.repeat(4_097))).toThrow('ENOSPC');
  expect(() => write('a', 'new', { ...durableDisk, writeSync: failWith('EIO') })).toThrow('EIO');
  expect(read('a')).toBe('old');
});

const simulate = (seed: number) => {
  const disk = new SimDisk({
    random: new Prng(seed),
    onTear: () => undefined,
    onDurable: () => undefined,
  });
  fillReserve('/v', disk.asDisk());
  /** @returns false if the write failed, as it does if the process ends at call number `endAt`. */
  const write = (file: string, text: string, endAt: number | null = null): boolean => {
    disk.tearAfter = endAt;
    try {
      replaceDurably({ file, temporary: `${file}.tmp`, text, description: file }, disk.asDisk());
      return true;
    } catch {
      return false;
    }
  };
  return { disk, write };
};

test('a new reserve outlasts a power cut', () => {
  const { disk, write } = simulate(1);
  disk.crash();
  disk.full = true;
  const results = Array.from({ length: 40 }, (_, index) => write(`/v/${index}`, 'text'));
  expect(results.filter(Boolean)).toHaveLength(32);
});

test('a kill and then a power cut, at any calls, mix up no files that share the last spare', () => {
  const calls = Array.from({ length: 15 }, (_, index) => index + 1);
  for (const killAt of calls) {
    for (const cutAt of calls) {
      const { disk, write } = simulate(killAt * 100 + cutAt);
      for (let slot = 1; slot < 32; slot += 1) disk.asDisk().rmSync(`/v/.spare-${slot}`);
      write('/v/a', 'the old a');
      write('/v/b', 'the old b');
      disk.full = true;
      const isSaved = { a: write('/v/a', 'a', killAt), b: write('/v/b', 'b', cutAt) };
      disk.crash();
      if (killAt === calls.length && cutAt === calls.length)
        expect(isSaved).toEqual({ a: true, b: true });
      for (const name of ['a', 'b'] as const) {
        expect(isSaved[name] ? [name] : [name, `the old ${name}`]).toContain(
          disk.read(`/v/${name}`),
        );
      }
    }
  }
});
