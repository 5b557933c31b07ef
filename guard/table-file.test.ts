import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { realDisk } from '../chains/watermark-file.ts';
import type { TableFacts } from '../core/safety/table-identity.ts';
import { birch, leaseOf, reportOf, t } from '../test/support/core.ts';
import { withGuard, type Bench } from '../test/support/guard-bench.ts';
import { homeOf, type HomeTable } from './table-file.ts';

const plain: TableFacts = { id: 'table-a', restored: null };
const copy: TableFacts = { id: 'table-b', restored: { from: null, atMs: 0 } };

describe('which table a guard rests on', () => {
  const folder = (): string => mkdtempSync(join(tmpdir(), 'baton-home-'));
  const ask = async (
    stateDir: string,
    facts: TableFacts | null,
  ): Promise<{ home: HomeTable; said: string[]; told: string[] }> => {
    const [said, told]: [string[], string[]] = [[], []];
    const tell = async (id: string): Promise<void> => void told.push(id);
    return {
      home: await homeOf({
        stateDir,
        tell,
        identity: async () => facts,
        say: (sentence) => said.push(sentence),
      }),
      said,
      told,
    };
  };
  test('is kept once the table has taken a report, and is new to no guard after that', async () => {
    const dir = folder();
    for (const facts of [plain, copy]) {
      const { home, said, told } = await ask(dir, facts);
      expect(home.moved).toBe(facts === copy);
      expect(said).toEqual(
        facts === copy
          ? ['This guard uses table table-b; the previous guard on this disk used table-a.']
          : [],
      );
      expect((await ask(dir, facts)).home.moved).toBe(facts === copy);
      await home.settle();
      await home.settle();
      expect(told).toEqual([facts.id]);
      expect(readFileSync(join(dir, 'table'), 'utf8')).toBe(`${facts.id}\n`);
      expect((await ask(dir, facts)).home.moved).toBe(false);
    }
  });
  test('a disk that names none is new to a restored table, and to no other', async () => {
    expect((await ask(folder(), plain)).home.moved).toBe(false);
    expect((await ask(folder(), copy)).home.moved).toBe(true);
  });
  test('without an answer nothing is said of it, and nothing kept', async () => {
    const dir = folder();
    const { home, said, told } = await ask(dir, null);
    await home.settle();
    expect(home.moved).toBe(false);
    expect(told).toEqual([]);
    expect(said).toHaveLength(1);
    expect(() => readFileSync(join(dir, 'table'))).toThrow('ENOENT');
  });
  test('a disk or a table that takes nothing is asked again with the next report', async () => {
    const dir = folder();
    let full = true;
    const disk = {
      ...realDisk,
      openSync: ((file: string, flags: string) => {
        if (full) throw new Error('ENOSPC');
        return realDisk.openSync(file, flags);
      }) as typeof realDisk.openSync,
    };
    const told: string[] = [];
    const tell = async (id: string): Promise<void> => {
      if (full) throw new Error('AccessDeniedException');
      told.push(id);
    };
    const home = await homeOf({
      stateDir: dir,
      identity: async () => copy,
      tell,
      say: () => undefined,
      disk,
    });
    await home.settle();
    full = false;
    await home.settle();
    expect(told).toEqual(['table-b']);
    expect(readFileSync(join(dir, 'table'), 'utf8')).toBe('table-b\n');
  });
});

const signs = ({ driver, maySign }: Bench): boolean => driver.open && maySign();
const stored = reportOf({ writer: 'b'.repeat(32), sequence: 7, after: 6 });

describe('a guard in a table that its disk has not rested on', () => {
  test('never opens the term that the copy gives it, though its disk goes on from the copy; it opens the next one', async () => {
    const settled: unknown[] = [];
    const home = {
      moved: true,
      settle: async () => void settled.push(settledOn?.stored?.relinquished?.term),
    };
    let settledOn: Bench | undefined;
    await withGuard(
      async (bench) => {
        settledOn = bench;
        await bench.during(30_000);
        expect(signs(bench)).toBe(false);
        expect(bench.opens).toBe(0);
        expect(bench.stored?.relinquished).toEqual({ term: 1, watermark: null });
        expect(bench.driver.log).not.toContain('forget');
        // It names its table only when it has given up what the copy gives it.
        expect(settled[0]).toBe(1);
        bench.lease = leaseOf({ term: t(5), releasedTerm: t(5) });
        await bench.during(3_000);
        expect(signs(bench)).toBe(true);
      },
      { stored, home, termSeen: 4 },
    );
  });
  test('gives up what the lease gives it, where its own item says nothing of that', async () => {
    await withGuard(
      async (bench) => {
        await bench.during(5_000);
        expect(signs(bench)).toBe(false);
        expect(bench.stored?.relinquished?.term).toBe(1);
      },
      { home: { moved: true } },
    );
  });
  test('sends nobody to look for another guard of which the copy tells', async () => {
    const marked = { ...stored, rival: 'c'.repeat(32) };
    await withGuard(
      async (bench) => {
        await bench.during(30_000);
        expect(bench.stored?.writer).toBe('a'.repeat(32));
        expect(bench.stored?.distress).not.toContain('NodeCloned');
      },
      { stored: marked, home: { moved: true } },
    );
  });
});

test('a guard that starts under a lease older than what it has seen gives up its term', async () => {
  const newer = reportOf({ ...stored, armedTerm: t(3), floor: 3 });
  await withGuard(
    async (bench) => {
      await bench.during(3_000);
      expect(bench.stored?.relinquished).toEqual({ term: 3, watermark: null });
      bench.lease = leaseOf({ term: t(4), holder: birch });
      await bench.during(3_000);
      expect(signs(bench)).toBe(false);
    },
    { stored: newer },
  );
});

describe('a table that is put back under a guard', () => {
  test.each<[string, (bench: Bench) => Bench['stored']]>([
    ['to an older report', () => stored],
    ['to a time before its first report', () => undefined],
  ])('%s closes it, and ends it; nobody looks for a copied machine', async (_, put) => {
    await withGuard(
      async (bench) => {
        await bench.during(20_000);
        expect(signs(bench)).toBe(true);
        bench.stored = put(bench);
        await bench.during(20_000);
        expect(signs(bench)).toBe(false);
        expect(bench.wentBack).toBe(1);
        expect(bench.marked).toEqual([]);
        expect(bench.said.join(' ')).toContain(
          'TableReplaced: the table was put back to an earlier state',
        );
        expect(bench.said.join(' ')).not.toContain('NodeCloned');
      },
      { stored },
    );
  });
});
