import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { realDisk } from '../../chains/shared/signer/watermark-file.ts';
import type { TableFacts } from '../../core/safety/table-identity.ts';
import { birch, makeLease, makeReport, t } from '../../test/support/core.ts';
import { withGuard, type GuardHarness } from '../../test/support/guard/guard-harness.ts';
import { tempDirForTest } from '../../test/support/temp-dir.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { identifyHomeTable, type HomeTable } from './table-file.ts';

const original: TableFacts = { id: 'table-a', restored: null };
const copy: TableFacts = { id: 'table-b', restored: { from: null, atMs: 0 } };

describe('the table that a guard uses', () => {
  const folder = (): string => tempDirForTest('baton-home-');
  const identify = async (
    stateDir: string,
    facts: TableFacts | null,
  ): Promise<{ home: HomeTable; logs: string[]; published: string[] }> => {
    const logs: string[] = [];
    const published: string[] = [];
    const publishClaim = async (id: string): Promise<void> => void published.push(id);
    return {
      home: await identifyHomeTable({
        stateDir,
        publishClaim,
        identity: async () => facts,
        log: (message) => logs.push(message),
      }),
      logs,
      published,
    };
  };
  test('is recorded once a report is acknowledged, and later guards do not count as moved', async () => {
    const dir = folder();
    for (const facts of [original, copy]) {
      const { home, logs, published } = await identify(dir, facts);
      expect(home.moved).toBe(facts === copy);
      expect(logs).toEqual(facts === copy ? [wording()] : []);
      expect((await identify(dir, facts)).home.moved).toBe(facts === copy);
      await home.commit();
      await home.commit();
      expect(published).toEqual([facts.id]);
      expect(readFileSync(join(dir, 'table'), 'utf8')).toBe(`${facts.id}\n`);
      expect((await identify(dir, facts)).home.moved).toBe(false);
    }
  });
  test('a disk that names no table counts as moved only in a restored table', async () => {
    expect((await identify(folder(), original)).home.moved).toBe(false);
    expect((await identify(folder(), copy)).home.moved).toBe(true);
  });
  test('is neither published nor recorded if DynamoDB does not respond', async () => {
    const dir = folder();
    const { home, logs, published } = await identify(dir, null);
    await home.commit();
    expect(home.moved).toBe(false);
    expect(published).toEqual([]);
    expect(logs).toHaveLength(1);
    expect(() => readFileSync(join(dir, 'table'))).toThrow('ENOENT');
  });
  test('a failed write to the disk or the table is retried with the next report', async () => {
    const dir = folder();
    let full = true;
    const disk = {
      ...realDisk,
      openSync: ((file: string, flags: string) => {
        if (full) throw new Error('ENOSPC');
        return realDisk.openSync(file, flags);
      }) as typeof realDisk.openSync,
    };
    const published: string[] = [];
    const publishClaim = async (id: string): Promise<void> => {
      if (full) throw new Error('AccessDeniedException');
      published.push(id);
    };
    const home = await identifyHomeTable({
      stateDir: dir,
      identity: async () => copy,
      publishClaim,
      log: () => undefined,
      disk,
    });
    await home.commit();
    full = false;
    await home.commit();
    expect(published).toEqual(['table-b']);
    expect(readFileSync(join(dir, 'table'), 'utf8')).toBe('table-b\n');
  });
});

const signs = ({ driver, maySign }: GuardHarness): boolean => driver.open && maySign();
const stored = makeReport({ writer: 'b'.repeat(32), sequence: 7, after: 6 });

describe('a guard in a table that its disk has not used', () => {
  test('never opens the restored term, even if its disk matches the report, but opens the next one', async () => {
    const settled: unknown[] = [];
    const home = {
      moved: true,
      commit: async () => void settled.push(settledOn?.stored?.relinquished?.term),
    };
    let settledOn: GuardHarness | undefined;
    await withGuard({ stored, home, highestTermSeen: 4 }, async (harness) => {
      settledOn = harness;
      await harness.during(30_000);
      expect(signs(harness)).toBe(false);
      expect(harness.opens).toBe(0);
      expect(harness.stored?.relinquished).toEqual({ term: 1, watermark: null });
      expect(harness.driver.log).not.toContain('forget');
      // It publishes its table only after it has given up the restored term.
      expect(settled[0]).toBe(1);
      harness.lease = makeLease({ term: t(5), releasedTerm: t(5) });
      await harness.during(3_000);
      expect(signs(harness)).toBe(true);
    });
  });
  test("gives up the lease's term even if its own report does not mention it", async () => {
    await withGuard({ home: { moved: true } }, async (harness) => {
      await harness.during(5_000);
      expect(signs(harness)).toBe(false);
      expect(harness.stored?.relinquished?.term).toBe(1);
    });
  });
  test('does not report a rival that the restored table names', async () => {
    const marked = { ...stored, rival: 'c'.repeat(32) };
    await withGuard({ stored: marked, home: { moved: true } }, async (harness) => {
      await harness.during(30_000);
      expect(harness.stored?.writer).toBe('a'.repeat(32));
      expect(harness.stored?.distress).not.toContain('NodeCloned');
    });
  });
});

test('a guard that starts under a lease older than what it has seen gives up its term', async () => {
  const newer = makeReport({ ...stored, armedTerm: t(3), floor: 3 });
  await withGuard({ stored: newer }, async (harness) => {
    await harness.during(3_000);
    expect(harness.stored?.relinquished).toEqual({ term: 3, watermark: null });
    harness.lease = makeLease({ term: t(4), holder: birch });
    await harness.during(3_000);
    expect(signs(harness)).toBe(false);
  });
});

describe('a table that is restored while a guard runs', () => {
  test.each<[string, (harness: GuardHarness) => GuardHarness['stored']]>([
    ['to an older report', () => stored],
    ['to a time before its first report', () => undefined],
  ])(
    '%s closes the gate and makes the guard exit, without reporting a clone',
    async (_, rollBack) => {
      await withGuard({ stored }, async (harness) => {
        await harness.during(20_000);
        expect(signs(harness)).toBe(true);
        harness.stored = rollBack(harness);
        await harness.during(20_000);
        expect(signs(harness)).toBe(false);
        expect(harness.rollbackExits).toBe(1);
        expect(harness.rivalMarks).toEqual([]);
        expect(harness.logLines.join(' ')).toEqual(wording('TableReplaced'));
        expect(harness.logLines.join(' ')).not.toContain('NodeCloned');
      });
    },
  );
});
