import { describe, expect, test } from 'vitest';
import { plants } from './bugs.ts';
import { simulateActiveActive } from './world.ts';

/**
 * The active-active simulator is deterministic, reports no false violations, and finds planted
 * bugs.
 */

test('a seed gives the same events twice, and another seed gives others', async () => {
  const [first, second, other] = [
    await simulateActiveActive({ seed: 3 }),
    await simulateActiveActive({ seed: 3 }),
    await simulateActiveActive({ seed: 4 }),
  ];
  expect([second.hash, second.events, second.lines]).toEqual([
    first.hash,
    first.events,
    first.lines,
  ]);
  expect(other.hash).not.toBe(first.hash);
});

describe('one signature for each duty, and every height signed with one member down', () => {
  test.each([10, 11, 12, 13, 14, 15, 16, 17])('seed %i', async (seed) => {
    const { violations, left } = await simulateActiveActive({ seed });
    expect(violations).toEqual([]);
    expect(left).toBeGreaterThan(100);
  });
  test('with the key in KMS and in memory', async () => {
    const found = await Promise.all(
      [10, 11, 12, 13].map(async (seed) => (await simulateActiveActive({ seed })).inKms),
    );
    expect([...new Set(found)].length).toBe(2);
  });
  test.each([
    'amber UpdateItem arbiter#all=lose',
    'amber UpdateItem arbiter#all=late',
    'birch UpdateItem arbiter#all=twice',
    'cedar UpdateItem arbiter#all=echo',
    'birch UpdateItem arbiter#all=slow',
  ])('%s', async (fault) => {
    expect((await simulateActiveActive({ seed: 2, planned: [fault] })).violations).toEqual([]);
  });
});

describe('a planted bug is found', () => {
  test.each(Object.entries(plants))('%s', async (_, plant) => {
    const found: string[] = [];
    for (let seed = 1; seed <= 5 && found.length === 0; seed += 1) {
      found.push(...(await simulateActiveActive({ seed, plant })).violations);
    }
    expect(found[0]).toMatch(/^two signatures left for height/);
  });
});
