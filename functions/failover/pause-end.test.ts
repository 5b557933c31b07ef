import { describe, expect, test } from 'vitest';
import type { Plan } from '../../core/failover/plan.ts';
import { alex, makeConfig, makeApproval, robin } from '../../test/support/core.ts';
import { verdictRequest as request, type FakeWorld } from '../../test/support/deps.ts';
import { runSurvey, makeHealthyWorld, getMetric } from '../../test/support/survey.ts';
import { call, failingWorld, watchUntil } from '../../test/support/failover.ts';
import { assess } from './assess.ts';
import { takeTerm } from './take-term.ts';

/** A pause with an end time, as seen by each function that checks for one. */

/** Ends this long from now, on the reader's clock. */
const pausedFor = (world: FakeWorld, lengthMs: number): void => {
  world.paused = {
    by: robin,
    reason: 'Upgrade.',
    atMs: 1,
    untilMs: world.clock.epochMs() + lengthMs,
  };
};

describe('a pause that has not ended', () => {
  test('starts nothing', async () => {
    const world = failingWorld();
    pausedFor(world, 60_000);
    await watchUntil(world, 30_000);
    expect(world.started).toEqual([]);
    expect(await call(world, assess, request)).toMatchObject({
      decision: 'refused',
      code: 'Paused',
    });
  });
  test('is counted', async () => {
    const world = makeHealthyWorld();
    pausedFor(world, 60_000);
    await runSurvey(world);
    expect(getMetric(world, 'ValidatorsPaused')).toBe(1);
  });
  test('that began after approval blocks TakeTerm until it ends', async () => {
    const world = failingWorld();
    world.config = makeConfig({ policy: { approvers: ['role/approver'] } });
    const found = await call(world, assess, request);
    if (found.decision !== 'proceed') throw new Error(found.code);
    const { planHash } = found;
    const plan = found.plan as Plan;
    const decisions = [{ by: alex, answer: 'approve' as const, atMs: 1 }];
    world.approvals.set(
      'a'.repeat(32),
      makeApproval({ state: 'approved', planHash, requester: 'watch', decisions }),
    );
    const take = () => call(world, takeTerm, { plan, planHash, approvalId: 'a'.repeat(32) });
    pausedFor(world, 1);
    await expect(take()).rejects.toMatchObject({ code: 'Paused' });
    pausedFor(world, 0);
    expect(await take()).toMatchObject({ term: 2 });
  });
});

describe('a pause that has ended', () => {
  test('lets the delayed failover start', async () => {
    const world = failingWorld();
    pausedFor(world, 40_000);
    await watchUntil(world, 60_000);
    expect(world.started.length).toBe(1);
    expect(world.clock.monotonicMs()).toBeGreaterThan(40_000);
    expect(await call(world, assess, request)).toMatchObject({
      decision: 'proceed',
    });
  });
  test('is not counted', async () => {
    const world = makeHealthyWorld();
    pausedFor(world, 0);
    await runSurvey(world);
    expect(getMetric(world, 'ValidatorsPaused')).toBe(0);
  });
});
