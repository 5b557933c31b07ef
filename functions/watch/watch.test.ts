import { describe, expect, test, vi } from 'vitest';
import { setFailureLog } from '../../adapters/os/failure-log.ts';
import { BatonError } from '../../core/errors.ts';
import { executionName } from '../../core/safety/ids.ts';
import { birch, driven, fencing, makeConfig, robin, v } from '../../test/support/core.ts';
import { toFactories, never, FakeWorld } from '../../test/support/deps.ts';
import { createFakeMetrics, type FakeMetrics } from '../../test/support/aws/fake-metrics.ts';
import { wording } from '../../test/support/message-matchers.ts';
import * as contract from '../failover/contract.ts';
import { settle } from '../failover/settle.ts';
import { createHandler, type Action } from '../middleware/handler.ts';
import { enableFailureLog, logger } from '../middleware/log.ts';
import { failingWorld, watchUntil } from '../../test/support/failover.ts';
import { watch } from './watch.ts';

describe('watch', () => {
  const runWatch = (world: FakeWorld, remainingMs: () => number) =>
    watch({}, world.deps(), never, remainingMs);
  test('three bad rounds of four start one execution, and only one, for the episode', async () => {
    const world = failingWorld();
    const startMs = world.clock.monotonicMs();
    const left = (): number => 60_000 - (world.clock.monotonicMs() - startMs);
    const result = await world.clock.run(runWatch(world, left));
    expect(result.started.length).toBe(1);
    expect(world.started[0]).toMatch(/^hub-1\.t1\.[a-f0-9]{8}$/);
    expect(result.rounds).toBe(10);
    const again = await world.clock.run(
      runWatch(world, () => 60_000 - (world.clock.monotonicMs() - 50_000)),
    );
    expect(again.started).toEqual([]);
    expect(world.started.length).toBe(1);
  });
  test('logs a configuration that it cannot read, and keeps running', async () => {
    const warn = vi.spyOn(logger, 'warn').mockReturnValue();
    enableFailureLog();
    const world = new FakeWorld();
    const deps = world.deps();
    const error = new BatonError('LeaseUnreachable', 'no answer', {
      fix: '',
      cause: new Error('timeout'),
    });
    vi.spyOn(deps.records, 'readConfig').mockRejectedValueOnce(error);
    const { rounds } = await watchUntil(world, 30_000, deps);
    expect(rounds).toBeGreaterThan(0);
    expect(warn).toHaveBeenCalledExactlyOnceWith(wording('hub-1'), {
      error: 'LeaseUnreachable: no answer',
      cause: 'Error: timeout',
    });
    setFailureLog(undefined);
    warn.mockRestore();
  });
  test('hands over without a gap or an overlap', async () => {
    const world = new FakeWorld();
    const owners: string[] = [];
    const deps = world.deps();
    const keep = deps.records.keepWatcher.bind(deps.records);
    deps.records.keepWatcher = async (vantage, owner) => {
      const kept = await keep(vantage, owner);
      if (kept) owners.push(`${world.clock.monotonicMs()}/${owner.owner}`);
      return kept;
    };
    const both = async (): Promise<void> => {
      const first = watch({}, deps, never, () => 120_000 - world.clock.monotonicMs());
      await world.clock.sleep(makeConfig().timing.leaseMs);
      await world.clock.sleep(makeConfig().timing.leaseMs);
      const second = watch({}, deps, never, () => 60_000 - world.clock.monotonicMs());
      expect(await first).toMatchObject({
        sentence: wording(),
      });
      await second;
    };
    await world.clock.run(both());
    const times = owners.map((owner) => Number(owner.split('/')[0]));
    for (let index = 1; index < times.length; index += 1) {
      expect((times[index] ?? 0) - (times[index - 1] ?? 0)).toBeLessThanOrEqual(5_000);
    }
    const names = owners.map((owner) => owner.split('/')[1]);
    expect(new Set(names).size).toBe(2);
    expect(names.toSorted((a, b) => names.indexOf(a) - names.indexOf(b))).toEqual(names);
  });
  test.each<[string, (world: FakeWorld) => void, number]>([
    [
      'a pause starts nothing',
      (world) => {
        world.observe = () => 'failing';
        world.paused = { by: robin, reason: 'x', atMs: 1 };
      },
      0,
    ],
    [
      'policy watch starts nothing and pages',
      (world) => {
        world.observe = () => 'failing';
        world.config = makeConfig({ policy: { mode: 'watch' } });
      },
      1,
    ],
    [
      'a halt of the chain starts nothing and pages',
      (world) => {
        world.observe = () => 'halted';
        world.silent = new Set();
      },
      1,
    ],
    [
      'what nobody can see starts nothing and pages once',
      (world) => {
        world.observe = () => 'unobservable';
      },
      1,
    ],
    [
      'one blind and one failing vantage start nothing',
      (world) => {
        world.observe = (vantage) => (vantage === 'east' ? 'failing' : 'unobservable');
      },
      1,
    ],
    [
      'a term in motion is left to its driver',
      (world) => {
        world.observe = () => 'failing';
        world.lease = fencing();
        world.execution = { status: 'RUNNING' };
      },
      0,
    ],
    ['health is not stored', () => undefined, 0],
  ])('%s', async (_, change, pages) => {
    const world = new FakeWorld();
    change(world);
    const result = await world.clock.run(runWatch(world, () => 60_000 - world.clock.monotonicMs()));
    expect(result.started).toEqual([]);
    expect(world.notices.length).toBe(pages);
  });
  test('the guards are woken at the first bad round, at the verdict and every 15 s after, but never while healthy', async () => {
    const world = new FakeWorld();
    await world.clock.run(runWatch(world, () => 22_000 - world.clock.monotonicMs()));
    expect(world.wakeUps).toEqual([]);
    world.observe = () => 'failing';
    await world.clock.run(runWatch(world, () => 80_000 - world.clock.monotonicMs()));
    // The fast probe sends one more wake-up signal.
    expect(world.wakeUps).toEqual(Array(6).fill('hub-1'));
  });
  test.each<[string, 'signing' | 'failing', number]>([
    [
      'while all is well, the configuration is read once by a watcher, and again when it has looked by it for most of a minute',
      'signing',
      2,
    ],
    ['what is not well is judged by what is configured now', 'failing', 19],
  ])('%s', async (_, observed, reads) => {
    const world = new FakeWorld();
    world.observe = () => observed;
    const deps = world.deps();
    const read = vi.spyOn(deps.records, 'readConfig');
    const { rounds } = await watchUntil(world, 92_000, deps);
    expect(rounds).toBe(17);
    expect(read).toHaveBeenCalledTimes(reads);
  });
  test('a change to mode watch takes effect before the verdict', async () => {
    const world = new FakeWorld();
    world.observe = () => (world.clock.monotonicMs() < 20_000 ? 'signing' : 'failing');
    const deps = world.deps();
    const read = deps.records.readConfig.bind(deps.records);
    deps.records.readConfig = (validator, signal) => {
      if (world.clock.monotonicMs() >= 20_000) {
        world.config = makeConfig({ policy: { mode: 'watch' } });
      }
      return read(validator, signal);
    };
    const { started } = await watchUntil(world, 60_000, deps);
    expect(started).toEqual([]);
    expect(world.notices).toHaveLength(1);
  });
  test('an unhealthy streak is passed to the next watcher, and deleted when it ends', async () => {
    const world = failingWorld();
    await world.clock.run(runWatch(world, () => 22_000 - world.clock.monotonicMs()));
    const episode = (await world.records.readWatch(v, 'home'))?.episode;
    expect(episode).toMatch(/^[a-f0-9]{8}$/);
    world.observe = () => 'signing';
    await world.clock.run(runWatch(world, () => 90_000 - world.clock.monotonicMs()));
    expect(await world.records.readWatch(v, 'home')).toBeUndefined();
  });
});

describe('the metrics of a round', () => {
  const collectMetrics = async (change: (world: FakeWorld) => void): Promise<string[]> => {
    const world = new FakeWorld();
    change(world);
    await watchUntil(world, 12_000);
    return [...new Set(world.measured.figures.filter((figure) => /^Fleet.* 1$/.test(figure)))];
  };
  test('a validator is counted by its verdict', async () => {
    expect(await collectMetrics(() => undefined)).toEqual(['FleetHealthy 1']);
    expect(await collectMetrics((world) => (world.observe = () => 'halted'))).toEqual([
      'FleetHalted 1',
    ]);
  });
  test('one that cannot be read is not counted as healthy', async () => {
    const world = new FakeWorld();
    const deps = world.deps();
    world.broken.add('config');
    await watchUntil(world, 12_000, deps);
    expect(world.measured.figures).toEqual(
      expect.arrayContaining(['FleetHealthy 0', 'FleetUnobservable 1']),
    );
    expect(world.measured.figures).not.toContain('FleetHealthy 1');
  });
  test('one that is paused is not counted', async () => {
    const figures = await collectMetrics((world) => {
      world.observe = () => 'halted';
      world.paused = { by: robin, reason: 'upgrade', atMs: 1 };
    });
    expect(figures).toEqual([]);
  });
  test("each probe's duration is measured", async () => {
    const world = new FakeWorld();
    await watchUntil(world, 12_000);
    expect(world.measured.figures.slice(0, 2)).toEqual(['ProbeMs 0', 'WatchRounds 1']);
  });
});

describe('a vantage', () => {
  const watchFrom = (world: FakeWorld, vantage: string) =>
    world.clock.run(
      watch({ vantage }, world.deps(), never, () => 22_000 - world.clock.monotonicMs()),
    );
  test('that sees the same streak as home starts the same execution', async () => {
    const world = failingWorld();
    await world.records.writeWatch(v, 'home', {
      samples: [],
      state: 'suspect',
      episode: 'feedbeef',
      paged: false,
    });
    const { started } = await watchFrom(world, 'north');
    expect(started).toEqual(['hub-1.t1.feedbeef']);
  });
  test('that sees a failure which home does not see starts one of its own', async () => {
    const world = failingWorld();
    const { started } = await watchFrom(world, 'north');
    expect(started).toEqual([`hub-1.t1.${(await world.records.readWatch(v, 'north'))?.episode}`]);
    world.started = [];
    const other = failingWorld();
    await other.records.writeWatch(v, 'home', {
      samples: [],
      state: 'suspect',
      episode: '',
      paged: false,
    });
    expect((await watchFrom(other, 'north')).started[0]).toMatch(/^hub-1\.t1\.[a-f0-9]{8}$/);
  });
});

describe('the handler middleware', () => {
  const context = { getRemainingTimeInMillis: (): number => 30_000 };
  const invoke = async (event: unknown): Promise<unknown> => {
    const world = new FakeWorld();
    world.lease = fencing({ phase: 'RELEASED', holder: birch });
    const handler = createHandler(
      { name: 'Settle', ...contract.settle },
      settle,
      toFactories(world.deps()),
    );
    return handler(event, context);
  };
  test.each([
    ['nothing', null],
    ['a term that is text', { ...driven, term: '2' }],
    [
      'a field that a newer workflow needs it to know',
      { ...driven, force: true, needs: ['force'] },
    ],
    ['a bad name', { ...driven, validator: '../x' }],
    ['term 0', { ...driven, term: 0 }],
  ])('%s is refused by name', async (_, event) => {
    await expect(invoke(event)).rejects.toMatchObject({
      name: 'InputInvalid',
      message: wording(),
    });
  });
  test.each([{}, { step: 'last' }])(
    'a valid event returns a message, even from a workflow of a newer build: %j',
    async (more) => {
      expect(await invoke({ ...driven, ...more, claim: executionName.parse('one') })).toEqual({
        sentence: wording(birch, 'hub-1'),
      });
    },
  );
  test("a handler's metrics are flushed with those of the middleware", async () => {
    const made: FakeMetrics[] = [];
    const metrics = (): FakeMetrics => {
      const metrics = createFakeMetrics();
      made.push(metrics);
      return metrics;
    };
    const { clock } = new FakeWorld().deps();
    const act: Action<unknown, { sentence: string }, 'metrics'> = async (_, deps) => {
      deps.metrics.add('ReleaseToSignatureMs', 7);
      return { sentence: 'Seen.' };
    };
    await createHandler({ name: 'Settle', ...contract.settle }, act, {
      clock: () => clock,
      metrics,
    })(driven, context);
    expect(made.map(({ figures }) => figures)).toEqual([
      ['ReleaseToSignatureMs 7', 'Done/Settle 1', 'StepMs/Settle 0'],
    ]);
  });
  test('an output that violates the contract is reported as a defect', async () => {
    const handler = createHandler(
      { name: 'Settle', ...contract.settle },
      async () => ({ sentence: '' }),
      toFactories(new FakeWorld().deps()),
    );
    await expect(handler(driven, context as never)).rejects.toMatchObject({
      name: 'InputInvalid',
      message: wording(),
    });
  });
});

test.each([
  ['hub-1,hub-9', 1],
  ['hub-10', 0],
])(
  'the canary watcher for %s probes only those, under its own name, and counts no round',
  async (canaries, started) => {
    const world = failingWorld();
    const deps = world.deps();
    const [taken, added] = [vi.spyOn(deps.records, 'takeWatcher'), vi.fn()];
    await world.clock.run(
      watch(
        { canaries },
        { ...deps, metrics: { ...deps.metrics, add: added } },
        never,
        () => 60_000 - world.clock.monotonicMs(),
      ),
    );
    expect(world.started).toHaveLength(started);
    expect(taken.mock.calls.map(([name]) => name)).toEqual(['home#canary']);
    expect(added).not.toHaveBeenCalledWith('WatchRounds', expect.anything());
  },
);
