import { statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Prng } from '../../../../test/safety/sim/prng.ts';
import {
  chainRoot,
  folder,
  startingWatermark as floor,
  useEthereumFolder,
} from '../../../../test/support/chains/ethereum.ts';
import { HistoryDisk } from '../../../../test/support/chains/history-disk.ts';
import { makeKeys, votedIn } from '../../../../test/support/chains/long-history.ts';
import { getAppendLimit, HistoryStore, storeDisk } from './store.ts';

/** The history is compacted while keys sign, whatever happens to the disk. */

useEthereumFolder();

const keys = makeKeys(5);
const [first = '', second = ''] = keys;

const createStore = (disk: HistoryDisk): HistoryStore =>
  new HistoryStore({
    file: join(HistoryDisk.folder, 'signed.jsonl'),
    chain: chainRoot,
    disk: disk.asDisk(),
  });

const getTarget = (store: HistoryStore, key: string): number => store.get(key)?.vote?.target ?? 0;

const vote = (store: HistoryStore, key: string, times = 1): void => {
  for (let count = 0; count < times; count += 1)
    store.advance(key, votedIn(getTarget(store, key) + 1));
};

/** A store that compacts with the next vote. */
const openFullStore = (disk: HistoryDisk): HistoryStore => {
  const store = createStore(disk);
  store.open({ keys, floor, unknown: floor });
  vote(store, first, getAppendLimit(keys.length) - 1);
  return store;
};

test('the size of the file depends on the number of keys alone', () => {
  const file = join(folder, 'signed.jsonl');
  const store = new HistoryStore({
    file,
    chain: chainRoot,
    disk: { ...storeDisk, fsyncSync: () => undefined },
  });
  store.open({ keys, floor, unknown: floor });
  for (let epoch = 0; epoch < 100; epoch += 1) {
    for (const key of keys) vote(store, key);
    expect(statSync(file).size).toBeLessThan((5 * keys.length + 65) * 300);
  }
  store.close();
  expect(store.load()).toEqual(new Map(keys.map((key) => [key, votedIn(floor.target + 100)])));
});

describe.each([true, false])('on a file system with a journal: %s', (hasJournal) => {
  test('a power cut at each step of a compaction loses no vote', () => {
    const appendCalls = 3;
    let wasCut = true;
    for (let step = 0; wasCut; step += 1) {
      for (let seed = 1; seed <= 10; seed += 1) {
        const disk = new HistoryDisk(new Prng(seed), { hasJournal });
        const store = openFullStore(disk);
        const target = getTarget(store, first) + 1;
        disk.callsUntilPowerCut = appendCalls + step;
        try {
          vote(store, first);
          wasCut = false;
        } catch (error) {
          expect(error).toMatchObject({ code: 'EIO' });
        }
        expect(wasCut || step > 5).toBe(true);
        disk.reboot();
        const next = createStore(disk);
        expect(next.load()?.get(first), `step ${step}, seed ${seed}`).toEqual(votedIn(target));
        // The file still counts as current, so a key that has yet to vote may do so.
        next.open({ keys, floor, unknown: { ...floor, target } });
        if (hasJournal) expect(getTarget(next, second)).toBe(floor.target);
      }
    }
  });

  test.each(Array.from({ length: 25 }, (_, index) => index + 1))(
    'every saved vote survives the power cuts and full disks of seed %i',
    (seed) => {
      const random = new Prng(seed);
      const disk = new HistoryDisk(random, { hasJournal });
      const saved = new Map<string, number>();
      for (let boot = 0; boot < 15; boot += 1) {
        const store = createStore(disk);
        const listed = keys.slice(random.int(keys.length));
        disk.capacityBytes = random.chance(0.3) ? random.int(28_000) : Infinity;
        // While it opens, around its first compaction, or at any time.
        const compaction = 3 * getAppendLimit(keys.length);
        disk.callsUntilPowerCut = random.pick([0, compaction, random.int(700)]) + random.int(45);
        try {
          // The watermark over all keys is left low, because it would hide a lost line.
          store.open({ keys: listed, floor, unknown: floor });
          for (;;) {
            const key = random.pick(listed);
            vote(store, key);
            saved.set(key, getTarget(store, key));
          }
        } catch (error) {
          const { code } = ((error as Error).cause ?? error) as NodeJS.ErrnoException;
          expect(['EIO', 'ENOSPC']).toContain(code);
        }
        disk.reboot();
        const found = createStore(disk).load();
        for (const [key, target] of saved) {
          expect(found?.get(key)?.vote?.target).toBeGreaterThanOrEqual(target);
        }
      }
      expect(saved.size).toBeGreaterThan(0);
    },
  );
});

test('a disk with room for votes, but not for a compaction, refuses no vote', () => {
  const disk = new HistoryDisk(new Prng(1), { hasJournal: true });
  const store = openFullStore(disk);
  const fullBytes = disk.usedBytes;
  disk.capacityBytes = fullBytes + 900;
  vote(store, first, 3);
  expect(disk.usedBytes).toBeGreaterThan(fullBytes);

  disk.capacityBytes = Infinity;
  vote(store, first, getAppendLimit(keys.length));
  expect(disk.usedBytes).toBeLessThan(fullBytes / 4);
  expect(store.load()?.get(first)).toEqual(store.get(first));
  expect(disk.openFiles).toBe(1);
});

test('with a pause after each slot, no vote waits for a compaction', () => {
  const disk = new HistoryDisk(new Prng(1), { hasJournal: true });
  const store = createStore(disk);
  store.open({ keys, floor, unknown: floor });
  for (let slot = 0; slot < getAppendLimit(keys.length); slot += 1) {
    for (const key of keys) {
      const { usedBytes } = disk;
      vote(store, key);
      store.compactIfQuiet();
      expect(disk.usedBytes).toBeGreaterThan(usedBytes);
    }
    store.compactIfQuiet();
  }
  disk.reboot();
  expect(createStore(disk).load()?.get(second)).toEqual(store.get(second));
});

test('a pause does not open a closed store', () => {
  const store = openFullStore(new HistoryDisk(new Prng(1), { hasJournal: true }));
  store.close();
  store.compactIfQuiet();
  store.compactIfQuiet();
  expect(store.get(first)).toBeUndefined();
});
