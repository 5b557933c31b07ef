import { describe, expect, test } from 'vitest';
import type { z } from 'zod';
import { hashJson } from '../../core/canonical.ts';
import type { Plan } from '../../core/failover/plan.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  attempt,
  birch,
  fencing,
  makeConfig,
  makeLease,
  robin,
  run,
  systemdChain,
  t,
} from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { takeTerm as contract } from './contract.ts';
import { call } from '../../test/support/failover.ts';
import { assess } from './assess.ts';
import { takeTerm } from './take-term.ts';

/** A switchover waits for a time without duties before it takes the term. */

const openMs = 1_700_000_000_000;
const iso = (ms: number): string => `${new Date(openMs + ms).toISOString().slice(0, 19)}Z`;
const waitAtMost = (quietWaitMs: number) => (world: FakeWorld) => {
  world.config = makeConfig({ policy: { mode: 'auto' }, timing: { quietWaitMs } });
};

const setUp = async (
  change: (world: FakeWorld) => void = () => undefined,
  kind: 'switchover' | 'failover' = 'switchover',
) => {
  const world = new FakeWorld();
  waitAtMost(60_000)(world);
  world.silent.clear();
  change(world);
  const found = await call(world, assess, {
    validator: world.config.id,
    execution: run('one'),
    kind,
    to: birch,
    cause: { kind: 'operator', by: robin, reason: 'Move.' },
  });
  if (found.decision !== 'proceed') throw new Error(found.code);
  const { plan, planHash } = found as unknown as { plan: Plan; planHash: string };
  const asked = { plan, planHash, approvalId: null };
  const take = async (quiet?: { waitedMs?: number; notAfter?: string | null }) => {
    const input: z.output<typeof contract.input> = contract.input.parse({
      ...asked,
      ...(quiet ? { quiet: { waitedMs: 0, notAfter: null, ...quiet } } : {}),
    });
    return contract.output.parse(await call(world, takeTerm, input));
  };
  return { world, asked, take };
};

describe('a switchover', () => {
  test('wakes the guards before its checks, so a pause set in the meantime counts', async () => {
    const { world, take } = await setUp();
    world.heads = [100, 101];
    const before = [world.wakeUps.length, world.clock.monotonicMs()];
    await take();
    expect([
      world.wakeUps.length - (before[0] ?? 0),
      world.clock.monotonicMs() - (before[1] ?? 0),
    ]).toEqual([1, 3_225]);
    const late = await setUp();
    const paused = late.world.clock.sleep(durationMs(3_000)).then(() => {
      late.world.paused = { by: robin, reason: 'x', atMs: 1 };
    });
    await expect(late.take()).rejects.toMatchObject({ code: 'Paused' });
    await paused;
    expect(late.world.lease).toMatchObject({ term: 1, phase: 'HELD' });
  });
  test.each<[string, number, (world: FakeWorld) => void]>([
    ['right after the next block', 75, (world) => (world.heads = [100, 100, 100, 101])],
    ['though no block comes for eight seconds', 8_000, () => undefined],
    ['at once where the chain is not seen', 0, (world) => (world.heads = [null])],
    ['at once where nothing is to be waited', 0, waitAtMost(0)],
    ['no later than it may', 2_000, waitAtMost(2_000)],
    [
      'at once on a chain that does not sign for each block',
      0,
      (world) => {
        world.config = { ...world.config, chain: systemdChain };
        world.lease = makeLease({ watermark: { kind: 'slot', slot: 1 } });
      },
    ],
  ])('begins %s, when the guards are awake', async (_, waitedMs, change) => {
    const { world, take } = await setUp(change);
    const beforeMs = world.clock.monotonicMs();
    expect(await take()).toMatchObject({ state: 'taken', term: 2 });
    expect(world.clock.monotonicMs() - beforeMs).toBe(3_200 + waitedMs);
  });
  test('waits for no block in a failover', async () => {
    const { world, asked: input } = await setUp(undefined, 'failover');
    const beforeMs = world.clock.monotonicMs();
    expect(await call(world, takeTerm, contract.input.parse(input))).toMatchObject({
      state: 'taken',
    });
    expect(world.clock.monotonicMs() - beforeMs).toBe(0);
  });
  test('waits while a duty is due, and leaves the lease unchanged', async () => {
    const { world, take } = await setUp();
    world.quietIn = [20_400];
    expect(await take({})).toEqual({
      state: 'later',
      seconds: 20,
      waitedMs: 20_000,
      sentence: wording(20, 'hub-1'),
    });
    expect(world.lease).toEqual(makeLease());
    world.quietIn = [0];
    expect(await take({ waitedMs: 20_000 })).toMatchObject({
      state: 'taken',
      term: 2,
      sentence: wording(),
    });
  });
  test.each<[string, number, number, number, number]>([
    ['not for less than five seconds', 400, 0, 5, 5_000],
    ['not for more than a minute at a time', 3_000_000, 0, 60, 60_000],
    ['no longer than the configuration allows in all', 40_000, 30_000, 30, 60_000],
  ])('waits %s', async (_, inMs, waited, seconds, waitedMs) => {
    const { world, take } = await setUp();
    world.quietIn = [inMs];
    expect(await take({ waitedMs: waited })).toMatchObject({ state: 'later', seconds, waitedMs });
  });
  test('waits no longer than its window is open', async () => {
    const { world, take } = await setUp();
    world.quietIn = [40_000];
    world.heads = [100, 101];
    const result = await take({ notAfter: iso(world.clock.epochMs() - openMs + 12_000) });
    // Waking the guards took 3.2 s of the window, and a block arrived immediately.
    expect(result).toMatchObject({ state: 'later', seconds: 8 });
  });
  test.each<[string, { waitedMs?: number; notAfter?: string | null }]>([
    ['it has waited as long as it may', { waitedMs: 56_000 }],
    ['its window is over', { notAfter: iso(-1_000) }],
  ])('starts when %s', async (_, quiet) => {
    const { world, take } = await setUp();
    world.quietIn = [40_000];
    expect(await take(quiet)).toMatchObject({
      state: 'taken',
      sentence: wording(),
    });
  });
  test('starts immediately if the chain gives no schedule, if no wait is configured, or if the workflow passes no wait state', async () => {
    expect(await (await setUp()).take({})).toMatchObject({ state: 'taken' });
    const off = await setUp(waitAtMost(0));
    off.world.quietIn = [40_000];
    expect(await off.take({})).toMatchObject({ state: 'taken' });
    const old = await setUp();
    old.world.quietIn = [40_000];
    expect(await old.take()).toMatchObject({ state: 'taken' });
  });
  test('is refused while it waits if its plan, pause or term has changed', async () => {
    const { world, take } = await setUp();
    world.quietIn = [40_000, 40_000, 40_000];
    world.paused = { by: robin, reason: 'Holidays.', atMs: 1 };
    await expect(take({})).rejects.toMatchObject({ name: 'Paused' });
    world.paused = undefined;
    world.lease = fencing({ term: t(2), claim: run('two'), attempt: attempt('two/TakeTerm/1') });
    await expect(take({})).rejects.toMatchObject({ name: 'StaleTerm' });
    expect(world.quietIn).toHaveLength(3);
  });
  test('whose response was lost returns the taken term without waiting', async () => {
    const { world, take } = await setUp();
    world.loseReply = true;
    await expect(take({})).rejects.toMatchObject({ name: 'LeaseUnreachable' });
    world.quietIn = [40_000];
    expect(await take({})).toMatchObject({ state: 'taken', term: 2 });
  });
});

test('a failover never waits', async () => {
  const { world, asked } = await setUp();
  world.quietIn = [40_000];
  const plan: Plan = { ...asked.plan, kind: 'failover' };
  const input = {
    ...asked,
    plan,
    planHash: hashJson(plan),
    quiet: { waitedMs: 0, notAfter: null },
  };
  expect(await call(world, takeTerm, input)).toMatchObject({
    state: 'taken',
    term: 2,
  });
});
