import { describe, expect, test } from 'vitest';
import { epochMs } from '../../core/safety/time.ts';
import { run } from '../../test/support/core.ts';
import { LimitsWorld } from '../../test/support/limits-world.ts';

const nowMs = epochMs(1_700_000_000_000);
const names = (from: number, count: number) =>
  Array.from({ length: count }, (_, index) => run(`run-${from + index}`));

describe('the count of a chain', () => {
  test('asked for by several processes at once, has no more places than one process would have found', async () => {
    const world = new LimitsWorld();
    const processes = Array.from({ length: 20 }, () => world.make(() => undefined));
    const places = await Promise.all(
      processes.flatMap((limits, index) =>
        names(10 * index, 10).map((execution) => limits.count('hub', { execution, nowMs })),
      ),
    );
    expect(places.filter((one) => one !== null)).toHaveLength(5);
  });
  test('takes what one process asks for at once in one read', async () => {
    const world = new LimitsWorld();
    let calls = 0;
    const limits = world.make(() => (calls += 1));
    await Promise.all(names(0, 300).map((execution) => limits.count('hub', { execution, nowMs })));
    expect(calls).toBe(2);
    await Promise.all(
      names(300, 300).map((execution) => limits.count('hub', { execution, nowMs })),
    );
    expect(calls).toBe(3);
  });
  test('goes on after the table was out of reach', async () => {
    const world = new LimitsWorld();
    let down = true;
    const limits = world.make(() => {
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
  test('that others change without end gives up, and counts nothing', async () => {
    const world = new LimitsWorld();
    let version = 1;
    const limits = world.make(() => {
      version += 1;
      world.table.set(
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

test('of two who would tell people at the same moment one does', async () => {
  const world = new LimitsWorld();
  const tell = (id: string) =>
    world.make(() => undefined).beginTelling('hub', { telling: { id, by: 'limit' }, nowMs });
  expect((await Promise.all(['one', 'two', 'three'].map(tell))).filter(Boolean)).toHaveLength(1);
});
