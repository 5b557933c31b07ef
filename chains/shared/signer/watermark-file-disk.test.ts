import {
  cpSync,
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { fillReserve } from '../../../adapters/os/disk-reserve.ts';
import { SimDisk } from '../../../test/safety/sim/node/disk.ts';
import { Prng } from '../../../test/safety/sim/prng.ts';
import { dir, useFolder } from '../../../test/support/chains/privval.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { realDisk, StateFile, type Disk, type SignState } from './watermark-file.ts';

/**
 * The watermark on disk: the order of calls, the effect of a restored copy, and what stops the
 * guard.
 */

useFolder();

const slotState = { watermark: { kind: 'slot', slot: 7 }, detail: null } as const;
const filePath = (): string => join(dir, 'watermark.json');
const stateAt = (height: number, fill = 'a'): SignState => ({
  watermark: { kind: 'consensus', height, round: 0, step: 2 },
  detail: { content: fill.repeat(64), signature: 'AA==', seconds: '1', nanos: 0 },
});
const getHeight = (state: SignState | null): number | null =>
  state?.watermark.kind === 'consensus' ? state.watermark.height : null;
const tags = (): string[] => readdirSync(dir).filter((name) => name.includes('@'));

/** Signs these heights in order, as a guard would. */
const signHeights = (...heights: number[]): void => {
  const file = new StateFile(filePath());
  for (const height of heights) file.save(stateAt(height));
};

describe('the watermark', () => {
  test('is fully on disk, with its tag, before it replaces the old one', () => {
    const called: string[] = [];
    const disk = new Proxy(realDisk, {
      get: (calls, name: keyof Disk) => {
        called.push(name);
        return calls[name];
      },
    });
    const file = new StateFile(filePath(), disk);
    file.save(slotState);
    called.length = 0;
    file.save({ watermark: { kind: 'slot', slot: 8 }, detail: null });
    // First the content, then the directory entry, so that both survive a power cut. The tag costs
    // one rename and no sync.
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
    expect(new StateFile(filePath()).load()).toEqual({
      watermark: { kind: 'slot', slot: 8 },
      detail: null,
    });
  });
  test('that is unreadable is not treated as missing, and the error warns against restoring a copy', () => {
    const file = new StateFile(filePath());
    expect(file.load()).toBe(null);
    mkdirSync(filePath());
    expect(() => file.load()).toThrow(wording('GuardRefused'));
    expect(() => file.load()).toThrow(
      expect.objectContaining({
        fix: wording(),
      }),
    );
  });
  test('is missing if its folder was deleted', () => {
    const file = new StateFile(filePath());
    file.save(slotState);
    rmSync(dir, { recursive: true });
    expect([file.load(), file.loadPossiblyStale()]).toEqual([null, null]);
  });
  test('stays readable by an older guard', () => {
    signHeights(5);
    const [first = '', second = ''] = readFileSync(filePath(), 'utf8').split('\n');
    expect([JSON.parse(first), JSON.parse(second)]).toEqual([
      stateAt(5).watermark,
      stateAt(5).detail,
    ]);
  });
});

describe('a restored copy', () => {
  /**
   * Each entry restores an earlier state as an operator might. `copy` holds the folder's content at
   * height 5.
   */
  const ways: readonly [string, (copy: string) => void][] = [
    ['over the file', (copy) => cpSync(join(copy, 'watermark.json'), filePath())],
    ['by mv', (copy) => renameSync(join(copy, 'watermark.json'), filePath())],
    [
      'as a link to the copy',
      (copy) => {
        rmSync(filePath());
        linkSync(join(copy, 'watermark.json'), filePath());
      },
    ],
    ['with its tag beside it', (copy) => cpSync(copy, dir, { recursive: true, force: true })],
  ];
  test.each(ways)('%s: later signatures are still known, and none is repeated', (_, putBack) => {
    signHeights(5);
    const copy = `${dir}-copy`;
    cpSync(dir, copy, { recursive: true });
    signHeights(6, 7);
    putBack(copy);
    rmSync(copy, { recursive: true, force: true });
    expect(new StateFile(filePath()).load()).toEqual({
      watermark: stateAt(7).watermark,
      detail: null,
    });
    // Signing continues from there, with a single tag.
    signHeights(8);
    expect(new StateFile(filePath()).load()).toEqual(stateAt(8));
    expect(tags()).toHaveLength(1);
  });
  test('of the whole folder does not count as the last duty, because its tag is a copy too', () => {
    signHeights(5);
    const copy = `${dir}-copy`;
    cpSync(dir, copy, { recursive: true });
    signHeights(6, 7);
    rmSync(dir, { recursive: true });
    renameSync(copy, dir);
    const file = new StateFile(filePath());
    expect(file.load()).toBe(null);
    // In a new term, it starts from the known state and above the starting watermark.
    expect(getHeight(file.loadPossiblyStale())).toBe(5);
    file.save(stateAt(9));
    expect(new StateFile(filePath()).load()).toEqual(stateAt(9));
  });
  test('without its tag may be stale', () => {
    signHeights(5);
    for (const tag of tags()) rmSync(join(dir, tag), { recursive: true });
    expect(new StateFile(filePath()).load()).toBe(null);
    expect(getHeight(new StateFile(filePath()).loadPossiblyStale())).toBe(5);
  });
  test('with the same watermark but different content is not repeated', () => {
    signHeights(5);
    const text = readFileSync(filePath(), 'utf8');
    writeFileSync(filePath(), text.replace('a'.repeat(64), 'b'.repeat(64)));
    expect(new StateFile(filePath()).load()).toEqual({
      watermark: stateAt(5).watermark,
      detail: null,
    });
  });
});

describe('an older guard’s folder', () => {
  const asBefore = (height: number): void => {
    const { watermark, detail } = stateAt(height);
    writeFileSync(filePath(), `${JSON.stringify(watermark)}\n${JSON.stringify(detail)}\n`);
  };
  test('has no tag, and is adopted with its repeatable signature', () => {
    asBefore(5);
    expect(new StateFile(filePath()).load()).toEqual(stateAt(5));
    signHeights(6);
    expect(tags()).toHaveLength(1);
  });
  test('that kept signing after a rollback is ahead of its tag, and counts', () => {
    signHeights(5);
    asBefore(8);
    expect(new StateFile(filePath()).load()).toEqual(stateAt(8));
  });
});

describe('a tag', () => {
  test('that is deleted while the guard signs is recreated', () => {
    const file = new StateFile(filePath());
    file.save(stateAt(5));
    for (const tag of tags()) rmSync(join(dir, tag), { recursive: true });
    file.save(stateAt(6));
    expect(new StateFile(filePath()).load()).toEqual(stateAt(6));
  });
  test('that cannot be renamed, as in a lower overlay layer, is recreated', () => {
    signHeights(5);
    const renameSync = (from: string, to: string): void => {
      if (/@.*@/.test(from)) throw Object.assign(new Error('EXDEV'), { code: 'EXDEV' });
      realDisk.renameSync(from, to);
    };
    new StateFile(filePath(), { ...realDisk, renameSync: renameSync as Disk['renameSync'] }).save(
      stateAt(6),
    );
    expect(new StateFile(filePath()).load()).toEqual(stateAt(6));
    expect(tags()).toHaveLength(1);
  });
  test('is removed with its record', () => {
    signHeights(5);
    new StateFile(filePath()).remove();
    expect([existsSync(filePath()), ...tags()]).toEqual([false]);
    expect(new StateFile(filePath()).loadPossiblyStale()).toBe(null);
  });
  test.each<Watermark>([
    { kind: 'slot', slot: 7 },
    { kind: 'eip3076', slot: 70, source: 3, target: 4 },
  ])('encodes a watermark of kind $kind', (watermark) => {
    const file = new StateFile(filePath());
    file.save({ watermark, detail: null });
    rmSync(filePath());
    expect(new StateFile(filePath()).loadPossiblyStale()).toEqual({ watermark, detail: null });
  });
});

describe('a power cut', () => {
  const calls = Array.from({ length: 18 }, (_, at) => at + 1);
  const file = '/v/watermark.json';
  /** The initial state of the disk, and the height that had been signed. */
  const initialStates: readonly [string, number | null, (disk: SimDisk) => void][] = [
    ['of a first save', null, () => undefined],
    [
      'of a second one',
      5,
      (disk) => {
        new StateFile(file, disk.asDisk()).save(stateAt(5));
      },
    ],
    [
      'of one on a full disk',
      5,
      (disk) => {
        fillReserve('/v', disk.asDisk());
        new StateFile(file, disk.asDisk()).save(stateAt(4));
        disk.full = true;
        new StateFile(file, disk.asDisk()).save(stateAt(5));
      },
    ],
    [
      'of the first one in a folder of an earlier guard',
      5,
      (disk) => {
        disk.put(
          file,
          `${JSON.stringify(stateAt(5).watermark)}\n${JSON.stringify(stateAt(5).detail)}\n`,
        );
      },
    ],
  ];
  test.each(initialStates)(
    'at any call %s: nothing signed is forgotten, and the guard continues',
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
            new StateFile(file, disk.asDisk()).save(stateAt(7));
            last = 7;
          } catch {
            // Its signature was never released.
          }
          disk.crash();
          const found = new StateFile(file, disk.asDisk());
          expect(getHeight(found.loadPossiblyStale()) ?? 0).toBeGreaterThanOrEqual(last ?? 0);
          if (last !== null) expect(getHeight(found.load()) ?? 0).toBeGreaterThanOrEqual(last);
        }
      }
    },
  );
});

describe('a signer that reuses the space of its watermark', () => {
  /** The text grows and shrinks with the timestamp. */
  const voteAt = (height: number): SignState => {
    const { watermark, detail } = stateAt(height);
    return { watermark, detail: detail && { ...detail, nanos: 10 ** (height % 9) } };
  };

  test('alternates between two files, and leaves no more behind with each restart', () => {
    for (const first of [1, 21, 42]) {
      const file = new StateFile(filePath());
      const inodes = new Set<number>();
      for (let height = first; height < first + 15; height += 1) {
        file.save(voteAt(height));
        inodes.add(statSync(filePath()).ino);
        expect(new StateFile(filePath()).load()).toEqual(voteAt(height));
        expect(readFileSync(filePath(), 'utf8').split('\n').slice(2)).toEqual(['tagged', '']);
      }
      expect(inodes.size).toBe(2);
      expect(readdirSync(dir)).toHaveLength(3);
    }
  });

  test('leaves a backup that is a hard link as it was', () => {
    const file = new StateFile(filePath());
    for (const height of [1, 2, 3]) file.save(voteAt(height));
    const backup = join(dir, 'backup');
    linkSync(filePath(), backup);
    for (const height of [4, 5, 6]) file.save(voteAt(height));
    expect(new StateFile(backup).loadPossiblyStale()).toEqual(voteAt(3));
  });

  test('can repeat its last signature after any series of crashes, power cuts and full disks', () => {
    const path = '/v/watermark.json';
    for (let seed = 0; seed < 1_000; seed += 1) {
      const random = new Prng(seed);
      const disk = new SimDisk({ random, onTear: () => undefined, onDurable: () => undefined });
      fillReserve('/v', disk.asDisk());
      new StateFile(path, disk.asDisk()).save(voteAt(1));
      let released = 1;
      let height = 1;
      for (let run = 0; run < 12; run += 1) {
        const file = new StateFile(path, disk.asDisk());
        // Often at once, while it could still harm what its predecessor has left unsynced.
        disk.tearAfter = 1 + random.int(random.pick([4, 30]));
        expect(() => {
          for (;;) {
            height += 1;
            disk.full = random.chance(0.1);
            file.save(voteAt(height));
            released = height;
          }
        }).toThrow('EIO');
        // Otherwise only the process has ended, and its last changes are still unsynced.
        if (random.chance(0.5)) disk.crash();
        const found = new StateFile(path, disk.asDisk()).load();
        expect(getHeight(found), `seed ${seed}`).toBeGreaterThanOrEqual(released);
        if (getHeight(found) === released) expect(found).toEqual(voteAt(released));
      }
    }
  });
});
