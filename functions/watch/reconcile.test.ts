import { describe, expect, test, vi } from 'vitest';
import type { Attempt } from '../../core/failover/attempts.ts';
import { durationMs } from '../../core/safety/time.ts';
import { birch, fencing, makeApproval, proof, robin, run, v } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { failingWorld, watchUntil } from '../../test/support/failover.ts';
import type { Deps } from '../middleware/deps.ts';
import { watch } from './watch.ts';

/** Runs one invocation of Watch, which ends 10 s before this time is up. */
const watchFor = (world: FakeWorld, lengthMs: number, deps?: Deps): ReturnType<typeof watch> =>
  watchUntil(world, world.clock.monotonicMs() + lengthMs, deps);

/** Runs Watch, and `change` after `afterMs`. */
const watchAndChange = async (
  world: FakeWorld,
  options: { lengthMs: number; afterMs: number; change: () => unknown; deps?: Deps },
): Promise<void> => {
  const { lengthMs, afterMs, change, deps = world.deps() } = options;
  const endMs = world.clock.monotonicMs() + lengthMs;
  await world.clock.run(
    Promise.all([
      watch({}, deps, never, () => endMs - world.clock.monotonicMs()),
      world.clock.sleep(durationMs(afterMs)).then(change),
    ]),
  );
};

describe('while the verdict is healthy', () => {
  test('a settled validator costs one read of its lease a minute, and nothing else', async () => {
    const world = new FakeWorld();
    const deps = world.deps();
    const lease = vi.spyOn(deps.lease, 'read');
    const others = [
      vi.spyOn(deps.records.journal, 'readAttempts'),
      vi.spyOn(deps.records, 'readPause'),
      vi.spyOn(deps.records, 'writeWatch'),
      vi.spyOn(deps.executions, 'find'),
    ];
    expect((await watchFor(world, 75_000, deps)).rounds).toBe(13);
    expect(lease).toHaveBeenCalledOnce();
    for (const call of others) expect(call).not.toHaveBeenCalled();
  });

  test.each(['FENCING', 'FENCED', 'RELEASED'] as const)(
    'a new watcher starts one execution for a term that was left in %s, outside the hourly limit',
    async (phase) => {
      const world = new FakeWorld();
      world.lease = fencing({ phase, ...(phase === 'RELEASED' && { evidence: proof() }) });
      world.execution = { status: 'ABORTED', stoppedMs: world.clock.epochMs() - 9_000 };
      const deps = world.deps();
      const count = vi.spyOn(deps.limits, 'count');
      await watchFor(world, 12_000, deps);
      expect(await world.records.journal.readAttempts(v)).toMatchObject([
        { execution: 'one', end: { name: 'Aborted' } },
      ]);
      world.execution = { status: 'RUNNING' };
      await watchFor(world, 60_000, deps);
      expect(world.started).toEqual([expect.stringMatching(/^hub-1\.t2\.again-/)]);
      expect(count).not.toHaveBeenCalled();
    },
  );

  test('a term in place is not settled while its holder reports an older one', async () => {
    const world = new FakeWorld();
    world.lease = fencing({ phase: 'RELEASED' });
    world.execution = { status: 'ABORTED', stoppedMs: world.clock.epochMs() - 9_000 };
    await watchFor(world, 72_000);
    expect(world.started).toEqual([]);
  });

  test('an unfinished term waits while the fleet is frozen', async () => {
    const world = new FakeWorld();
    world.lease = fencing();
    const suspicion = {
      kind: 'slashed',
      validator: world.config.id,
      what: 'x',
      by: 'x',
      atMs: 1,
    } as const;
    await world.records.suspect(suspicion);
    await watchFor(world, 60_000);
    expect(world.started).toEqual([]);
  });

  test('a running execution is looked up only every third round', async () => {
    const world = Object.assign(new FakeWorld(), {
      lease: fencing(),
      execution: { status: 'RUNNING' },
    });
    const deps = world.deps();
    const find = vi.spyOn(deps.executions, 'find');
    await watchFor(world, 70_000, deps);
    expect(find).toHaveBeenCalledTimes(4);
  });
});

test('retries go on while the journal cannot be read or written', async () => {
  const world = failingWorld();
  world.broken.add('journal');
  world.execution = { status: 'FAILED', error: 'Refused' };
  await watchFor(world, 70_000);
  expect(world.started.length).toBeGreaterThan(2);
});

describe('when the validator has recovered', () => {
  const execution = run('hub-1.t1.e');
  const openRequest = async (world: FakeWorld, askedBy: string): Promise<void> => {
    const nowMs = world.clock.epochMs();
    const move = { basis: 'b', to: birch, lowersFloor: false, answerByMs: nowMs + 900_000 };
    const attempt: Attempt = { execution, startedMs: nowMs, askedBy, reason: 'x', move };
    await world.records.journal.recordAttempt(v, attempt);
    world.approvals.set(
      'a'.repeat(32),
      makeApproval({ execution, requester: askedBy, token: 'token' }),
    );
  };
  const recoveredWorld = async (): Promise<FakeWorld> => {
    const world = Object.assign(new FakeWorld(), { execution: { status: 'RUNNING' } });
    await world.records.writeWatch(v, 'home', {
      samples: [],
      state: 'suspect',
      episode: 'e',
      paged: false,
    });
    return world;
  };

  test.each([
    ['watch', true],
    [robin, false],
  ])(
    'a request by %s that opens only afterwards is withdrawn: %s',
    async (askedBy, isWithdrawn) => {
      const world = await recoveredWorld();
      await watchAndChange(world, {
        lengthMs: 60_000,
        afterMs: 22_000,
        change: () => openRequest(world, askedBy),
      });
      expect(world.withdrawn.includes('token')).toBe(isWithdrawn);
    },
  );

  test('the next watcher withdraws what this one could not, and then forgets it', async () => {
    const world = await recoveredWorld();
    await openRequest(world, 'watch');
    await watchAndChange(world, {
      lengthMs: 70_000,
      afterMs: 0,
      change: () => world.down.add('approvals'),
    });
    expect(world.withdrawn).toEqual([]);
    world.down.clear();
    await watchFor(world, 12_000);
    expect(world.withdrawn).toEqual(['token']);
    world.execution = { status: 'SUCCEEDED' };
    await watchFor(world, 70_000);
    expect(await world.records.readWatch(v, 'home')).toBeUndefined();
  });
});

describe('an outage of the table', () => {
  test('does not stop the probes, so the first round after it starts the failover', async () => {
    const world = new FakeWorld();
    world.observe = () => {
      const nowMs = world.clock.monotonicMs();
      if (nowMs === 5_000) world.down.add('dynamodb');
      return nowMs < 10_000 ? 'signing' : 'failing';
    };
    await watchAndChange(world, {
      lengthMs: 56_000,
      afterMs: 43_000,
      change: () => world.down.clear(),
    });
    expect(world.started).toHaveLength(1);
    // WatcherSilent must still fire while no failover can start.
    expect(world.measured.figures.filter((figure) => figure === 'WatchRounds 1')).toHaveLength(3);
  });

  test('delays a new watcher until it ends', async () => {
    const world = failingWorld();
    world.down.add('dynamodb');
    await watchAndChange(world, {
      lengthMs: 65_000,
      afterMs: 40_000,
      change: () => world.down.clear(),
    });
    expect(world.started).toHaveLength(1);
  });

  test('ends a waiting watcher once the next one has started', async () => {
    const world = failingWorld();
    world.down.add('dynamodb');
    await expect(watchFor(world, 120_000)).rejects.toMatchObject({ code: 'LeaseUnreachable' });
    expect(world.clock.monotonicMs()).toBe(60_000);
  });

  test("does not lose the previous watcher's episode", async () => {
    const world = failingWorld();
    await world.records.writeWatch(v, 'home', {
      samples: [],
      state: 'failing',
      episode: 'cafe',
      paged: false,
    });
    world.down.add('watch');
    await watchAndChange(world, {
      lengthMs: 60_000,
      afterMs: 7_000,
      change: () => world.down.clear(),
    });
    expect(world.started).toEqual(['hub-1.t1.cafe']);
  });
});
