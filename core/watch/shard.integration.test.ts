import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { validatorId } from '../safety/ids.ts';
import {
  canaryWatcher,
  getShardKey,
  isValidShard,
  shardFields,
  planShards,
  plannedShard,
  pickShard,
  watcherName,
  type ShardMember,
} from './shard.ts';

const fleet = Array.from({ length: 10_000 }, (_, index) => validatorId.parse(`val-${index}`));
const upTo = (count: number): number[] => Array.from({ length: count }, (_, shard) => shard);
const countByShard = (live: readonly number[]): number[] =>
  live.map((shard) => fleet.filter((item) => pickShard(item, live) === shard).length);

test('a shard index starts at 0, is below the count, and defaults to a single watcher', () => {
  const parses = (value: unknown): boolean =>
    z.object(shardFields).refine(isValidShard).safeParse(value).success;
  for (const good of [
    {},
    { shard: 0 },
    { shards: 1 },
    { shards: 100 },
    { shard: 1, shards: 2 },
    { shard: 99, shards: 100 },
  ]) {
    expect(parses(good)).toBe(true);
  }
  const bad = [
    { shard: 1 },
    { shard: 2, shards: 2 },
    { shard: 3, shards: 2 },
    { shard: -1, shards: 2 },
    { shard: 0.5, shards: 2 },
  ];
  for (const item of [...bad, { shards: 0 }, { shards: 1.5 }, { shards: 101 }]) {
    expect(parses(item)).toBe(false);
  }
  expect(shardFields.shard.safeParse(99).success).toBe(true);
  expect(shardFields.shard.safeParse(100).success).toBe(false);
});

describe('pickShard', () => {
  test('returns null for no watchers, and the only one of one', () => {
    expect(pickShard(validatorId.parse('hub-1'), [])).toBeNull();
    expect(pickShard(validatorId.parse('hub-1'), [7])).toBe(7);
    expect(new Set(fleet.map((item) => pickShard(item, [0])))).toEqual(new Set([0]));
  });
  test('is the same on every machine and in every version', () => {
    const names = [
      'a',
      'b',
      'hub-1',
      'hub-2',
      'osmosis-1',
      'val-0',
      'val-1',
      'val-9999',
      'a-very-long-name-of-a-validator-0123456',
    ];
    expect(names.map((name) => pickShard(validatorId.parse(name), upTo(10)))).toEqual([
      8, 3, 3, 9, 3, 3, 9, 5, 0,
    ]);
    expect(names.map((name) => pickShard(validatorId.parse(name), upTo(3)))).toEqual([
      1, 0, 1, 0, 0, 1, 1, 2, 0,
    ]);
  });
  test.each([
    [2, [5080, 4920]],
    [5, [2019, 1935, 2003, 2064, 1979]],
    [10, [1007, 985, 1025, 1024, 969, 994, 1016, 985, 1010, 985]],
  ])('spreads 10,000 validators evenly over %i watchers, and leaves none out', (count, counts) => {
    expect(countByShard(upTo(count))).toEqual(counts);
    expect(counts.reduce((sum, count) => sum + count, 0)).toBe(10_000);
  });
  test('an added watcher takes its share, and nothing moves between the others', () => {
    for (const count of [1, 2, 4, 9]) {
      const moved = fleet.filter(
        (item) => pickShard(item, upTo(count)) !== pickShard(item, upTo(count + 1)),
      );
      expect(new Set(moved.map((item) => pickShard(item, upTo(count + 1))))).toEqual(
        new Set([count]),
      );
      expect(Math.abs(moved.length * (count + 1) - 10_000)).toBeLessThan(600);
    }
  });
  test('picks a live watcher, regardless of their order and of another one leaving', async () => {
    const shards = fc.uniqueArray(fc.integer({ min: 0, max: 99 }), { minLength: 2, maxLength: 12 });
    await fc.assert(
      fc.property(shards, fc.constantFrom(...fleet), (live, item) => {
        const found = pickShard(item, live);
        expect(live).toContain(found);
        for (const gone of live.filter((shard) => shard !== found)) {
          expect(
            pickShard(
              item,
              live.filter((shard) => shard !== gone),
            ),
          ).toBe(found);
        }
      }),
    );
  });
});

describe('getShardKey', () => {
  const at = (kind: string, vantages: { name: string; url: string }[]) =>
    getShardKey({ chain: { kind }, vantages });
  const [item, two] = [
    { name: 'one', url: 'http://a.example:1' },
    { name: 'two', url: 'http://b.example:1' },
  ];
  test("is the chain's kind, and the vantages' names and URLs in any order", () => {
    expect(at('cometbft', [item, two])).toBe(at('cometbft', [two, item]));
    expect(at('cometbft', [item, two])).not.toBe(at('solana', [item, two]));
    expect(at('cometbft', [item, two])).not.toBe(at('cometbft', [item]));
    expect(at('cometbft', [item, two])).not.toBe(
      at('cometbft', [item, { ...two, url: 'http://c.example:1' }]),
    );
    expect(at('cometbft', [item, two])).not.toBe(at('cometbft', [item, { ...two, name: 'three' }]));
  });
});

/** Builds a fleet with this many validators for each shard key, in order. A null key is unknown. */
const buildFleet = (
  chains: readonly (readonly [shardKey: string | null, count: number])[],
): ShardMember[] =>
  chains.flatMap(([shardKey, count], chain) =>
    Array.from({ length: count }, (_, index) => ({
      validator: validatorId.parse(`c${chain}-${index}`),
      shardKey,
    })),
  );
const anyFleet = fc
  .array(
    fc.tuple(fc.option(fc.constantFrom('a', 'b', 'c', 'd', 'e')), fc.integer({ min: 1, max: 260 })),
    { minLength: 1, maxLength: 12 },
  )
  .map(buildFleet);
const subsetOfShards = (shards: number) => fc.subarray(upTo(shards), { minLength: 1 });
const shared = fc
  .tuple(anyFleet, fc.integer({ min: 1, max: 12 }))
  .chain(([members, shards]) =>
    fc.tuple(
      fc.constant({ asking: members, shards, plan: planShards(members, shards) }),
      subsetOfShards(shards),
      subsetOfShards(shards),
    ),
  );

describe('the shard plan', () => {
  test('ten chains of 100 over two watchers: five whole chains each', () => {
    const members = buildFleet(
      Array.from({ length: 10 }, (_, chain) => [`chain-${chain}`, 100] as const),
    );
    const plan = planShards(members, 2);
    const byShard = upTo(2).map((shard) =>
      members.filter(({ validator }) => plannedShard(plan, validator, [0, 1]) === shard),
    );
    expect(byShard.map(({ length }) => length)).toEqual([500, 500]);
    expect(byShard.map((own) => new Set(own.map(({ shardKey }) => shardKey)).size)).toEqual([5, 5]);
  });
  test('one big chain is split between watchers', () => {
    const members = buildFleet([['only', 950]]);
    const plan = planShards(members, 5);
    const counted = upTo(5).map(
      (shard) =>
        members.filter(({ validator }) => plannedShard(plan, validator, upTo(5)) === shard).length,
    );
    expect(counted).toEqual([200, 200, 200, 200, 150]);
  });
  test("a group's queries weigh as much as twenty validators", () => {
    const members = buildFleet([
      ['big', 100],
      ...Array.from({ length: 6 }, (_, chain) => [`small-${chain}`, 1] as const),
    ]);
    const plan = planShards(members, 2);
    const own = members.filter(({ validator }) => plannedShard(plan, validator, [0, 1]) === 0);
    expect(own.length).toBe(100);
    // 120 against 126: with a lower or higher overhead, one of the small groups would move.
    expect(
      plannedShard(
        planShards(
          [
            ...members,
            ...buildFleet([['x', 1]]).map((member) => ({
              ...member,
              validator: validatorId.parse('x'),
            })),
          ],
          2,
        ),
        validatorId.parse('x'),
        [0, 1],
      ),
    ).toBe(0);
  });
  test('is the same on every machine and in every version', () => {
    const plan = planShards(
      buildFleet([
        ['a', 150],
        ['b', 20],
        [null, 2],
        ['a', 60],
      ]),
      3,
    );
    expect(plan.digest).toBe('47e8080cf3a0df5f');
    const groups = new Map([...plan.assignments.values()].map(({ group, home }) => [group, home]));
    expect(Object.fromEntries(groups)).toEqual({
      'c0-0': 0,
      'c0-100': 1,
      'c1-0': 2,
      'c2-0': 2,
      'c2-1': 2,
      'c3-50': 2,
    });
  });
  test('exactly one live watcher probes each validator, even one that is not in the plan', async () => {
    await fc.assert(
      fc.property(shared, ([{ asking: members, plan }, live]) => {
        for (const { validator } of [...members, { validator: validatorId.parse('unknown') }]) {
          expect(live).toContain(plannedShard(plan, validator, live));
        }
        expect(plannedShard(plan, validatorId.parse('unknown'), [])).toBeNull();
      }),
      { numRuns: 30 },
    );
  });
  test('while all are alive, their loads differ by no more than the heaviest group', async () => {
    await fc.assert(
      fc.property(shared, ([{ asking: members, plan, shards }]) => {
        const loads = upTo(shards).map((shard) => {
          const own = members.filter(
            ({ validator }) => plannedShard(plan, validator, upTo(shards)) === shard,
          );
          return (
            own.length +
            20 * new Set(own.map(({ validator }) => plan.assignments.get(validator)?.group)).size
          );
        });
        expect(Math.max(...loads) - Math.min(...loads)).toBeLessThanOrEqual(120);
      }),
      { numRuns: 30 },
    );
  });
  test('a group shares one key and has at most 100 validators, and an unknown key is alone', async () => {
    await fc.assert(
      fc.property(anyFleet, (members) => {
        const { assignments: places } = planShards(members, 3);
        const keysByGroup = new Map<string, (string | null)[]>();
        for (const { validator, shardKey } of members) {
          const group = String(places.get(validator)?.group);
          keysByGroup.set(group, [...(keysByGroup.get(group) ?? []), shardKey]);
        }
        for (const members of keysByGroup.values()) {
          expect(new Set(members).size).toBe(1);
          expect(members.length).toBeLessThanOrEqual(members[0] === null ? 1 : 100);
        }
      }),
      { numRuns: 5 },
    );
  });
  test("watchers that disagree on liveness leave no validator out, and only a failed watcher's validators move", async () => {
    await fc.assert(
      fc.property(shared, ([{ asking: members, plan }, live, fewer]) => {
        const rest = live.filter((shard) => fewer.includes(shard));
        for (const { validator } of members) {
          const found = plannedShard(plan, validator, live);
          // It is alive, so it is still chosen in any smaller view that includes it.
          if (found !== null && rest.includes(found)) {
            expect(plannedShard(plan, validator, rest)).toBe(found);
          }
        }
      }),
      { numRuns: 30 },
    );
  });
  test("a failed watcher's groups are spread over the others", () => {
    const members = buildFleet(
      Array.from({ length: 100 }, (_, chain) => [`chain-${chain}`, 100] as const),
    );
    const plan = planShards(members, 10);
    const live = upTo(10).filter((shard) => shard !== 4);
    const counted = live.map(
      (shard) =>
        members.filter(({ validator }) => plannedShard(plan, validator, live) === shard).length,
    );
    expect(counted).toEqual([1300, 1100, 1000, 1000, 1000, 1100, 1000, 1300, 1200]);
  });
  test('plans have the same digest if the fleet, its keys and the number of watchers are the same', () => {
    const fleet = [
      ['a', 30],
      ['b', 20],
    ] as const;
    const { digest } = planShards(buildFleet(fleet), 2);
    expect(planShards(buildFleet(fleet), 2).digest).toBe(digest);
    expect(planShards(buildFleet(fleet), 3).digest).not.toBe(digest);
    expect(planShards(buildFleet([...fleet, ['b', 1]]), 2).digest).not.toBe(digest);
    expect(
      planShards(
        buildFleet([
          ['a', 30],
          ['a', 20],
        ]),
        2,
      ).digest,
    ).not.toBe(digest);
  });
});

test('the first watcher has the name of its vantage, and the others a suffix', () => {
  expect([watcherName('home', 0), watcherName('home', 2), canaryWatcher('home')]).toEqual([
    'home',
    'home#2',
    'home#canary',
  ]);
});
