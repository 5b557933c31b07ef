import { describe, expect, test } from 'vitest';
import { epochMs } from '../../../core/safety/time.ts';
import { run } from '../../../test/support/core.ts';
import { Limits } from './hourly-limit.ts';
import { MemoryTable } from '../../../test/support/memory-table.ts';

const nowMs = epochMs(1_700_000_000_000);
const names = (from: number, count: number) =>
  Array.from({ length: count }, (_, index) => run(`run-${from + index}`));

/** The store of one process. Its requests yield, so that those of others can interleave. */
const createLimits = (table: MemoryTable, onRequest?: () => unknown): Limits =>
  new Limits(
    table.connect(async (_, serve) => {
      await onRequest?.();
      return serve();
    }),
    5,
  );

describe('the count of a chain', () => {
  test('grants no more slots to concurrent processes than to a single one', async () => {
    const table = new MemoryTable();
    const processes = Array.from({ length: 20 }, () => createLimits(table));
    const places = await Promise.all(
      processes.flatMap((limits, index) =>
        names(10 * index, 10).map((execution) => limits.count('hub', { execution, nowMs })),
      ),
    );
    expect(places.filter((place) => place !== null)).toHaveLength(5);
  });
  test("handles one process's concurrent requests with one read", async () => {
    const table = new MemoryTable();
    let calls = 0;
    const limits = createLimits(table, () => (calls += 1));
    await Promise.all(names(0, 300).map((execution) => limits.count('hub', { execution, nowMs })));
    expect(calls).toBe(2);
    await Promise.all(
      names(300, 300).map((execution) => limits.count('hub', { execution, nowMs })),
    );
    expect(calls).toBe(3);
  });
  test('recovers after the table was unreachable', async () => {
    const table = new MemoryTable();
    let down = true;
    const limits = createLimits(table, () => {
      if (down) throw new Error('no answer');
    });
    await expect(limits.count('hub', { execution: run('one'), nowMs })).rejects.toMatchObject({
      code: 'LeaseUnreachable',
    });
    down = false;
    expect(await limits.count('hub', { execution: run('one'), nowMs })).toMatchObject({
      isNew: true,
    });
  });
  test('gives up under constant contention, and counts nothing', async () => {
    const table = new MemoryTable();
    let version = 1;
    const limits = createLimits(table, () => {
      version += 1;
      table.set(
        {
          pk: { S: 'breaker#starts#hub' },
          version: { N: String(version) },
          most: { N: '5' },
          started: { L: [] },
        },
        'another',
      );
    });
    await expect(limits.count('hub', { execution: run('one'), nowMs })).rejects.toMatchObject({
      code: 'LeaseUnreachable',
    });
  });
});

test('records a notification once, whoever else does so at the same time', async () => {
  const table = new MemoryTable();
  const limits = createLimits(table);
  await Promise.all(names(0, 5).map((execution) => limits.count('hub', { execution, nowMs })));
  const markNotified = (id: string) =>
    createLimits(table).markNotified('hub', { notification: { id, by: 'limit' }, nowMs });
  expect(
    (await Promise.all(['one', 'two', 'three'].map(markNotified))).filter(Boolean),
  ).toHaveLength(1);
});
