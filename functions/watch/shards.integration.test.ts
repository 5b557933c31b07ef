import { describe, expect, test } from 'vitest';
import type { Chains } from '../../chains/queries/index.ts';
import { hashJson } from '../../core/canonical.ts';
import { validatorId, type ValidatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { makeConfig, makeLease } from '../../test/support/core.ts';
import { never, FakeWorld } from '../../test/support/deps.ts';
import { createFakeMetrics } from '../../test/support/aws/fake-metrics.ts';
import { watch as contract } from '../contract.ts';
import { watch } from './watch.ts';

/**
 * Several watchers share a fleet. Each validator is probed by one of them, even while watchers
 * start and stop.
 */

const buildFleet = (count: number): ValidatorId[] =>
  Array.from({ length: count }, (_, index) => validatorId.parse(`v-${index}`));

interface ProbeRecord {
  readonly validator: ValidatorId;
  readonly by: number;
  readonly atMs: number;
}

/** The fleet as one watcher reads it. By default all of it, with ten validators per chain. */
interface FleetAsRead {
  readonly fleet?: readonly ValidatorId[];
  readonly chainOf?: (validator: ValidatorId) => number | null;
}
const tenEach = (validator: ValidatorId): number => Math.floor(Number(validator.slice(2)) / 10);

/** Watchers over one table and one clock. Every hundredth validator fails. */
const createHarness = (fleet: readonly ValidatorId[]) => {
  const world = new FakeWorld();
  const probes: ProbeRecord[] = [];
  const figures: string[] = [];
  const failing = new Set(fleet.filter((_, index) => index % 100 === 0));
  const configs = new Map(fleet.map((id) => [id, { ...world.config, id }]));
  const hash = hashJson(makeConfig());
  for (const validator of fleet) world.lease = makeLease({ validator });
  for (const id of failing) world.enrol({ ...world.config, id });
  const start = (
    options: { shard: number; shards: number },
    lastMs: number,
    { fleet: read = fleet, chainOf = tenEach }: FleetAsRead = {},
  ) => {
    const deps = world.deps();
    // Watchers may disagree about the fleet, so each has its own view of it.
    deps.records.readFleet = async () => [...read];
    deps.records.readShardKey = async (id) => {
      const chain = chainOf(id);
      if (chain === null) throw new Error('unreadable');
      return { asks: `chain-${chain}`, probeMs: durationMs(5_000) };
    };
    deps.records.readConfig = async (id) => ({ config: configs.get(id) ?? makeConfig(), hash });
    const chains: Chains = {
      ...deps.chains,
      probe: async (config, vantage) => {
        if (vantage === config.vantages[0]?.name) {
          probes.push({ validator: config.id, by: options.shard, atMs: world.clock.monotonicMs() });
        }
        const observation = failing.has(config.id) ? 'failing' : 'signing';
        const seen = { head: world.head, lastSigned: world.head };
        return {
          result: { ...seen, observation, sentence: '.' },
          memory: { ...seen, observation, stillMs: 0 },
        };
      },
    };
    const measured = createFakeMetrics();
    const own = {
      ...deps,
      chains,
      metrics: {
        ...measured,
        add: (name: string, value: number) => figures.push(`${options.shard} ${name} ${value}`),
      },
    };
    const fromMs = world.clock.monotonicMs();
    return watch(options, own, never, () => fromMs + lastMs - world.clock.monotonicMs());
  };
  /** The longest time that any validator went unprobed between these two moments. */
  const maxGapMs = (fromMs: number, toMs: number): number => {
    const last = new Map(fleet.map((id) => [id, fromMs]));
    let maxGap = 0;
    const note = (validator: ValidatorId, atMs: number): void => {
      maxGap = Math.max(maxGap, atMs - (last.get(validator) ?? 0));
      last.set(validator, atMs);
    };
    for (const { validator, atMs } of probes) {
      if (last.has(validator) && atMs >= fromMs && atMs <= toMs) note(validator, atMs);
    }
    for (const validator of fleet) note(validator, toMs);
    return maxGap;
  };
  return { world, looks: probes, figures, start, longestGapMs: maxGapMs, failing };
};

const counts = (probes: readonly ProbeRecord[]): Map<string, number> => {
  const found = new Map<string, number>();
  for (const { validator } of probes) found.set(validator, (found.get(validator) ?? 0) + 1);
  return found;
};

describe('ten watchers', () => {
  test('probe each of 10,000 validators once per round, always from the same watcher, and find all failures', async () => {
    const fleet = buildFleet(10_000);
    const { world, looks: probes, start, failing } = createHarness(fleet);
    world.limits.maxPerHour = failing.size;
    const ten = Array.from({ length: 10 }, (_, shard) => start({ shard, shards: 10 }, 41_000));
    const results = await world.clock.run(Promise.all(ten));
    // They start together after 10 s, and know of each other from their second round.
    for (const atMs of [15_000, 20_000, 25_000, 30_000]) {
      const round = probes.filter((probe) => probe.atMs === atMs);
      // A failing validator also gets fast probes.
      const healthy = round.filter(({ validator }) => !failing.has(validator));
      expect(healthy.length).toBe(10_000 - failing.size);
      expect(new Set(round.map(({ validator }) => validator)).size).toBe(10_000);
    }
    const by = new Map(
      probes
        .filter(({ atMs }) => atMs === 15_000)
        .map(({ validator, by: item }) => [validator, item]),
    );
    expect(
      probes.filter(({ validator, by: item, atMs }) => atMs > 15_000 && by.get(validator) !== item),
    ).toEqual([]);
    const started = results.flatMap((result) => result.started);
    expect(started.length).toBe(100);
    expect(new Set(started.map((name) => name.split('.')[0]))).toEqual(new Set(failing));
  });
});

test('probe all validators of one chain from the same watcher', async () => {
  const fleet = buildFleet(300);
  const { world, looks: probes, start } = createHarness(fleet);
  await world.clock.run(
    Promise.all(Array.from({ length: 5 }, (_, shard) => start({ shard, shards: 5 }, 41_000))),
  );
  const late = probes.filter(({ atMs }) => atMs === 30_000);
  expect(new Set(late.map(({ validator, by }) => `${tenEach(validator)} by ${by}`)).size).toBe(30);
  expect([0, 1, 2, 3, 4].map((shard) => late.filter(({ by }) => by === shard).length)).toEqual([
    60, 60, 60, 60, 60,
  ]);
});

describe('watchers that have read different fleets', () => {
  const fleet = buildFleet(300);
  const three = [0, 1, 2].map((shard) => ({ shard, shards: 3 }));
  const others: [string, FleetAsRead][] = [
    ['a fleet that is shorter', { fleet: fleet.slice(0, 240) }],
    ['other chains', { chainOf: (id) => tenEach(id) % 7 }],
    ['no configuration of some', { chainOf: (id) => (tenEach(id) < 9 ? null : tenEach(id)) }],
    ['no configuration at all', { chainOf: () => null }],
  ];
  test.each(others)(
    '%s: no validator known to all of them is skipped in any round',
    async (_, read) => {
      const {
        world,
        looks: probes,
        start,
        longestGapMs: maxGapMs,
      } = createHarness(read.fleet ?? fleet);
      await world.clock.run(
        Promise.all(
          three.map((options) => start(options, 61_000, options.shard === 1 ? read : { fleet })),
        ),
      );
      expect(maxGapMs(10_000, 45_000)).toBe(5_000);
      // Some are probed more than once, which is harmless.
      expect(probes.filter(({ atMs }) => atMs === 30_000).length).toBeGreaterThan(300);
    },
  );
  test('each validator is probed once when they agree again', async () => {
    const { world, looks: probes, start, longestGapMs: maxGapMs } = createHarness(fleet);
    const both = async (minute: number, read: FleetAsRead): Promise<void> => {
      await world.clock.sleep(durationMs(minute * 60_000));
      await Promise.all(
        three.map((options) => start(options, 120_000, options.shard === 1 ? read : {})),
      );
    };
    await world.clock.run(Promise.all([both(0, { chainOf: () => null }), both(1, {})]));
    expect(maxGapMs(10_000, 150_000)).toBeLessThanOrEqual(10_000);
    expect(counts(probes.filter(({ atMs }) => atMs === 90_000))).toEqual(
      new Map(fleet.map((id) => [id, 1])),
    );
  });
  test('a validator whose configuration is unreadable is probed once', async () => {
    const { world, looks: probes, start } = createHarness(fleet);
    const read: FleetAsRead = { chainOf: (id) => (id === 'v-7' ? null : tenEach(id)) };
    await world.clock.run(Promise.all(three.map((options) => start(options, 61_000, read))));
    expect(counts(probes.filter(({ atMs }) => atMs === 30_000))).toEqual(
      new Map(fleet.map((id) => [id, 1])),
    );
  });
});

describe('watchers that start and stop', () => {
  const fleet = buildFleet(300);
  test('a missing watcher is covered by the others, whose rounds are not counted meanwhile', async () => {
    const { world, looks: probes, figures, start, longestGapMs: maxGapMs } = createHarness(fleet);
    await world.clock.run(
      Promise.all([0, 1, 3].map((shard) => start({ shard, shards: 4 }, 61_000))),
    );
    expect(counts(probes.filter(({ atMs }) => atMs === 30_000))).toEqual(
      new Map(fleet.map((id) => [id, 1])),
    );
    expect(maxGapMs(10_000, 45_000)).toBe(5_000);
    expect(figures.filter((figure) => figure.includes('WatchRounds'))).toEqual([]);
  });
  test('rounds are counted when all are alive', async () => {
    const { world, figures, start } = createHarness(fleet);
    await world.clock.run(Promise.all([0, 1].map((shard) => start({ shard, shards: 2 }, 41_000))));
    expect(figures.filter((figure) => figure === '0 WatchRounds 1').length).toBeGreaterThanOrEqual(
      4,
    );
    expect(figures.filter((figure) => figure === '1 WatchRounds 1').length).toBeGreaterThanOrEqual(
      4,
    );
  });
  test('from one to two: no validator misses a round, and about half of them move', async () => {
    const { world, looks: probes, start, longestGapMs: maxGapMs } = createHarness(fleet);
    const grow = async (): Promise<void> => {
      const alone = start({ shard: 0, shards: 1 }, 120_000);
      await world.clock.sleep(durationMs(30_000));
      const both = [0, 1].map((shard) => start({ shard, shards: 2 }, 61_000));
      await Promise.all([alone, ...both]);
    };
    await world.clock.run(grow());
    expect(maxGapMs(0, 75_000)).toBeLessThanOrEqual(10_000);
    const late = probes.filter(({ atMs }) => atMs >= 60_000 && atMs < 65_000);
    expect(counts(late)).toEqual(new Map(fleet.map((id) => [id, 1])));
    expect(late.filter(({ by }) => by === 1).length).toBeGreaterThan(120);
  });
  test('from two to one: no validator misses a round', async () => {
    const { world, start, longestGapMs: maxGapMs } = createHarness(fleet);
    const shrink = async (): Promise<void> => {
      const both = [0, 1].map((shard) => start({ shard, shards: 2 }, 90_000));
      await world.clock.sleep(durationMs(40_000));
      await Promise.all([...both, start({ shard: 0, shards: 1 }, 61_000)]);
    };
    await world.clock.run(shrink());
    expect(maxGapMs(10_000, 85_000)).toBeLessThanOrEqual(10_000);
  });
  test('one that dies is covered as soon as its silence shows', async () => {
    const { world, start, longestGapMs: maxGapMs } = createHarness(fleet);
    // The second watcher ends after 45 s, and no successor takes over.
    await world.clock.run(
      Promise.all([
        start({ shard: 0, shards: 2 }, 120_000),
        start({ shard: 1, shards: 2 }, 45_000),
      ]),
    );
    expect(maxGapMs(10_000, 100_000)).toBeLessThanOrEqual(20_000);
    expect(maxGapMs(60_000, 100_000)).toBe(5_000);
  });
  test("a watcher's successor takes over without a gap", async () => {
    const { world, start, longestGapMs: maxGapMs } = createHarness(fleet);
    const both = async (minute: number): Promise<void> => {
      await world.clock.sleep(durationMs(minute * 60_000));
      await Promise.all([0, 1].map((shard) => start({ shard, shards: 2 }, 120_000)));
    };
    await world.clock.run(Promise.all([both(0), both(1), both(2)]));
    expect(maxGapMs(10_000, 180_000)).toBeLessThanOrEqual(10_000);
  });
});

test('a shard index that is out of range is refused', () => {
  expect(contract.input.safeParse({ vantage: 'home', shard: 1, shards: 2 }).success).toBe(true);
  expect(contract.input.safeParse({ vantage: 'home' }).success).toBe(true);
  for (const wrong of [
    { shard: 2, shards: 2 },
    { shard: 1 },
    { shard: -1, shards: 2 },
    { shard: 0.5, shards: 2 },
    { shards: 0 },
    { shards: 101 },
  ]) {
    expect(contract.input.safeParse(wrong).success).toBe(false);
  }
});
