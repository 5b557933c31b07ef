import {
  cpSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Watermark } from '../core/safety/watermark.ts';
import { SimDisk } from '../test/safety/sim/disk.ts';
import { Prng } from '../test/safety/sim/prng.ts';
import { dir, useFolder } from '../test/support/privval.ts';
import { realDisk, StateFile, type Disk, type SignState } from './watermark-file.ts';

/**
 * The watermark on the disk: what is called in which order, what a copy that is put back can do,
 * and what stops the guard.
 */

useFolder();

const mark = { watermark: { kind: 'slot', slot: 7 }, detail: null } as const;
const fileOf = (): string => join(dir, 'watermark.json');
const stateOf = (height: number, fill = 'a'): SignState => ({
  watermark: { kind: 'consensus', height, round: 0, step: 2 },
  detail: { content: fill.repeat(64), signature: 'AA==', seconds: '1', nanos: 0 },
});
const heightIn = (state: SignState | null): number | null =>
  state?.watermark.kind === 'consensus' ? state.watermark.height : null;
const tags = (): string[] => readdirSync(dir).filter((name) => name.includes('@'));

/** A guard that signs these heights, one after the other. */
const signed = (...heights: number[]): void => {
  const file = new StateFile(fileOf());
  for (const height of heights) file.save(stateOf(height));
};

describe('the watermark', () => {
  test('is on the disk, whole, before it takes the place of the old one, and its tag with it', () => {
    const called: string[] = [];
    const disk = new Proxy(realDisk, {
      get: (calls, name: keyof Disk) => {
        called.push(name);
        return calls[name];
      },
    });
    const file = new StateFile(fileOf(), disk);
    file.save(mark);
    called.length = 0;
    file.save({ watermark: { kind: 'slot', slot: 8 }, detail: null });
    // Its content, then its name in the folder: both outlive a power cut. The tag costs one rename
    // and no sync.
    expect(called).toEqual([
      'openSync',
      'writeSync',
      'fsyncSync',
      'closeSync',
      'renameSync',
      'renameSync',
      'openSync',
      'fsyncSync',
      'closeSync',
    ]);
    expect(new StateFile(fileOf()).load()).toEqual({
      watermark: { kind: 'slot', slot: 8 },
      detail: null,
    });
  });
  test('that cannot be read is not the same as none, and nobody is told to put a copy there', () => {
    const file = new StateFile(fileOf());
    expect(file.load()).toBe(null);
    mkdirSync(fileOf());
    expect(() => file.load()).toThrow('cannot be read');
    expect(() => file.load()).toThrow(
      expect.objectContaining({
        fix: expect.stringContaining('Do not put a copy there') as string,
      }),
    );
  });
  test('of a folder that somebody took away is none', () => {
    const file = new StateFile(fileOf());
    file.save(mark);
    rmSync(dir, { recursive: true });
    expect([file.load(), file.loadPossiblyStale()]).toEqual([null, null]);
  });
  test('reads for an earlier guard as it did', () => {
    signed(5);
    const [first = '', second = ''] = readFileSync(fileOf(), 'utf8').split('\n');
    expect([JSON.parse(first), JSON.parse(second)]).toEqual([
      stateOf(5).watermark,
      stateOf(5).detail,
    ]);
  });
});

describe('a copy that is put back', () => {
  /**
   * Each puts an earlier state back, the way somebody might; `copy` holds what the folder held at
   * height 5.
   */
  const ways: readonly [string, (copy: string) => void][] = [
    ['over the file', (copy) => cpSync(join(copy, 'watermark.json'), fileOf())],
    ['by mv', (copy) => renameSync(join(copy, 'watermark.json'), fileOf())],
    [
      'as a link to the copy',
      (copy) => {
        rmSync(fileOf());
        linkSync(join(copy, 'watermark.json'), fileOf());
      },
    ],
    ['with its tag beside it', (copy) => cpSync(copy, dir, { recursive: true, force: true })],
  ];
  test.each(ways)(
    '%s: what was signed since is known, and nothing of it is given again',
    (_, putBack) => {
      signed(5);
      const copy = `${dir}-copy`;
      cpSync(dir, copy, { recursive: true });
      signed(6, 7);
      putBack(copy);
      rmSync(copy, { recursive: true, force: true });
      expect(new StateFile(fileOf()).load()).toEqual({
        watermark: stateOf(7).watermark,
        detail: null,
      });
      // And it goes on from there, with one tag.
      signed(8);
      expect(new StateFile(fileOf()).load()).toEqual(stateOf(8));
      expect(tags()).toHaveLength(1);
    },
  );
  test('of the whole folder is no record of the last duty: its tag is a copy too', () => {
    signed(5);
    const copy = `${dir}-copy`;
    cpSync(dir, copy, { recursive: true });
    signed(6, 7);
    rmSync(dir, { recursive: true });
    renameSync(copy, dir);
    const file = new StateFile(fileOf());
    expect(file.load()).toBe(null);
    // In a new term it begins above the floor, from what is known.
    expect(heightIn(file.loadPossiblyStale())).toBe(5);
    file.save(stateOf(9));
    expect(new StateFile(fileOf()).load()).toEqual(stateOf(9));
  });
  test('without the tag that stood beside it: nobody knows whether it is the last', () => {
    signed(5);
    for (const tag of tags()) rmSync(join(dir, tag), { recursive: true });
    expect(new StateFile(fileOf()).load()).toBe(null);
    expect(heightIn(new StateFile(fileOf()).loadPossiblyStale())).toBe(5);
  });
  test('with the same mark and other content is not given again', () => {
    signed(5);
    const text = readFileSync(fileOf(), 'utf8');
    writeFileSync(fileOf(), text.replace('a'.repeat(64), 'b'.repeat(64)));
    expect(new StateFile(fileOf()).load()).toEqual({
      watermark: stateOf(5).watermark,
      detail: null,
    });
  });
});

describe('a folder of an earlier guard', () => {
  const asBefore = (height: number): void => {
    const { watermark, detail } = stateOf(height);
    writeFileSync(fileOf(), `${JSON.stringify(watermark)}\n${JSON.stringify(detail)}\n`);
  };
  test('has no tag and is taken over, with what it can give again', () => {
    asBefore(5);
    expect(new StateFile(fileOf()).load()).toEqual(stateOf(5));
    signed(6);
    expect(tags()).toHaveLength(1);
  });
  test('that signed on after a rollback is ahead of its tag, and counts', () => {
    signed(5);
    asBefore(8);
    expect(new StateFile(fileOf()).load()).toEqual(stateOf(8));
  });
});

describe('a tag', () => {
  test('that somebody removes while the guard signs is made again', () => {
    const file = new StateFile(fileOf());
    file.save(stateOf(5));
    for (const tag of tags()) rmSync(join(dir, tag), { recursive: true });
    file.save(stateOf(6));
    expect(new StateFile(fileOf()).load()).toEqual(stateOf(6));
  });
  test('that cannot be renamed, as in a lower layer of an overlay, is made anew', () => {
    signed(5);
    const renameSync = (from: string, to: string): void => {
      if (/@.*@/.test(from)) throw Object.assign(new Error('EXDEV'), { code: 'EXDEV' });
      realDisk.renameSync(from, to);
    };
    new StateFile(fileOf(), { ...realDisk, renameSync: renameSync as Disk['renameSync'] }).save(
      stateOf(6),
    );
    expect(new StateFile(fileOf()).load()).toEqual(stateOf(6));
    expect(tags()).toHaveLength(1);
  });
  test('goes with a record that is taken away', () => {
    signed(5);
    new StateFile(fileOf()).remove();
    expect([existsSync(fileOf()), ...tags()]).toEqual([false]);
    expect(new StateFile(fileOf()).loadPossiblyStale()).toBe(null);
  });
  test.each<Watermark>([
    { kind: 'slot', slot: 7 },
    { kind: 'eip3076', slot: 70, source: 3, target: 4 },
  ])('tells a mark of kind $kind', (watermark) => {
    const file = new StateFile(fileOf());
    file.save({ watermark, detail: null });
    rmSync(fileOf());
    expect(new StateFile(fileOf()).loadPossiblyStale()).toEqual({ watermark, detail: null });
  });
});

describe('the power goes', () => {
  const calls = Array.from({ length: 18 }, (_, at) => at + 1);
  const file = '/v/watermark.json';
  /** What stood there before, and the height that had been signed. */
  const befores: readonly [string, number | null, (disk: SimDisk) => void][] = [
    ['of a first save', null, () => undefined],
    [
      'of a second one',
      5,
      (disk) => {
        new StateFile(file, disk.asDisk()).save(stateOf(5));
      },
    ],
    [
      'of the first one in a folder of an earlier guard',
      5,
      (disk) => {
        disk.put(
          file,
          `${JSON.stringify(stateOf(5).watermark)}\n${JSON.stringify(stateOf(5).detail)}\n`,
        );
      },
    ],
  ];
  test.each(befores)(
    'at any call %s: nothing that was signed is forgotten, and the guard goes on',
    (_, signedBefore, prepare) => {
      for (const at of calls) {
        for (let seed = 0; seed < 30; seed += 1) {
          const disk = new SimDisk({
            random: new Prng(at * 100 + seed),
            onTear: () => undefined,
            onDurable: () => undefined,
          });
          prepare(disk);
          disk.tearAfter = at;
          let last = signedBefore;
          try {
            new StateFile(file, disk.asDisk()).save(stateOf(7));
            last = 7;
          } catch {
            // Its signature never left.
          }
          disk.crash();
          const found = new StateFile(file, disk.asDisk());
          expect(heightIn(found.loadPossiblyStale()) ?? 0).toBeGreaterThanOrEqual(last ?? 0);
          if (last !== null) expect(heightIn(found.load()) ?? 0).toBeGreaterThanOrEqual(last);
        }
      }
    },
  );
});
