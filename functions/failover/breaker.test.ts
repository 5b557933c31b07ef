import { describe, expect, test } from 'vitest';
import { hashJson } from '../../core/canonical.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import {
  amber,
  birch,
  driven,
  fencing,
  makeLease,
  makeReport,
  robin,
  v,
} from '../../test/support/core.ts';
import { verdictRequest, FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { runSurvey, makeHealthyWorld } from '../../test/support/survey.ts';
import { call, failingWorld, fencedWorld, watchUntil } from '../../test/support/failover.ts';
import { assess } from './assess.ts';
import { reinstate } from './reinstate.ts';
import { releaseKey } from './release-key.ts';
import { takeTerm } from './take-term.ts';

/** Checks the fleet's breaker at every point that could let a node sign. */

const day = 86_400_000;
const suspect = async (
  world: FakeWorld,
  options: { kind?: 'two-signers' | 'slashed'; validator?: string } = {},
): Promise<void> => {
  const { kind = 'slashed', validator = 'hub-9' } = options;
  await world.records.suspect({
    kind,
    validator: validator as ValidatorId,
    what: 'Seen.',
    by: 'survey',
    atMs: 0,
  });
};
const clear = async ({ records }: FakeWorld): Promise<void> => {
  const entry = { through: 1, by: robin, reason: 'Looked.', atMs: 1 };
  await records.clearBreaker(await records.readBreaker(), entry);
};
const manualTrip = {
  ...verdictRequest,
  cause: { kind: 'operator' as const, by: robin, reason: 'Two sign.' },
};
const release = (world: FakeWorld) => call(world, releaseKey, { ...driven, candidate: birch });

describe('a frozen fleet: no failover starts', () => {
  test('for any validator or requester', async () => {
    for (const request of [verdictRequest, manualTrip]) {
      const world = failingWorld();
      await suspect(world);
      expect(await call(world, assess, request)).toMatchObject({
        decision: 'refused',
        code: 'FleetFrozen',
        sentence: wording('hub-9'),
        next: 'baton breaker',
      });
    }
  });
  test('when the breaker cannot be read', async () => {
    const broken = failingWorld();
    broken.broken.add('breaker');
    expect(await call(broken, assess, manualTrip)).toMatchObject({
      decision: 'refused',
      code: 'FleetFrozen',
    });
    const down = failingWorld();
    down.down.add('breaker');
    await expect(call(down, assess, manualTrip)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
    });
  });
  test('until an operator clears it, however much time passes', async () => {
    const world = failingWorld();
    await suspect(world);
    // The suspicion was recorded at the start of the epoch.
    expect(world.clock.epochMs()).toBeGreaterThan(365 * day);
    expect(await call(world, assess, verdictRequest)).toMatchObject({ code: 'FleetFrozen' });
    await clear(world);
    expect(await call(world, assess, verdictRequest)).toMatchObject({ decision: 'proceed' });
  });
  test('except that an operator may fence a validator with two signers', async () => {
    const world = failingWorld();
    await suspect(world, { kind: 'two-signers', validator: v });
    expect(await call(world, assess, verdictRequest)).toMatchObject({ code: 'FleetFrozen' });
    expect(await call(world, assess, manualTrip)).toMatchObject({ decision: 'proceed' });
  });
});

describe('a frozen fleet: no term is taken', () => {
  const planned = async (world: FakeWorld, request: typeof manualTrip | typeof verdictRequest) => {
    world.config = { ...world.config, policy: { ...world.config.policy, mode: 'auto' } };
    const found = await call(world, assess, request);
    if (found.decision !== 'proceed') throw new Error(found.code);
    return { plan: found.plan as Plan, planHash: found.planHash, approvalId: null };
  };
  test.each(['operator', 'verdict'])('for a plan made before the freeze: %s', async (who) => {
    const world = failingWorld();
    const input = await planned(world, who === 'operator' ? manualTrip : verdictRequest);
    await suspect(world);
    await expect(call(world, takeTerm, input)).rejects.toMatchObject({
      code: 'FleetFrozen',
      fix: 'baton breaker',
    });
    expect(world.lease).toEqual(makeLease());
    await clear(world);
    await call(world, takeTerm, input);
    expect(world.lease?.phase).toBe('FENCING');
  });
  test.each([
    ['broken', 'FleetFrozen'],
    ['down', 'LeaseUnreachable'],
  ] as const)('while the record is %s', async (how, code) => {
    const world = failingWorld();
    const input = await planned(world, manualTrip);
    world[how].add('breaker');
    await expect(call(world, takeTerm, input)).rejects.toMatchObject({ code });
    expect(world.lease).toEqual(makeLease());
  });
  test('except to fence one of two signers, and the release still waits', async () => {
    const world = failingWorld();
    await suspect(world, { kind: 'two-signers', validator: v });
    const input = await planned(world, manualTrip);
    expect(hashJson(input.plan)).toBe(input.planHash);
    expect(await call(world, takeTerm, input)).toMatchObject({ term: 2, holder: amber });
    const after = fencedWorld();
    await suspect(after, { kind: 'two-signers', validator: v });
    await expect(release(after)).rejects.toMatchObject({ code: 'FleetFrozen' });
  });
});

describe('a frozen fleet: no key is released', () => {
  test.each([
    ['frozen', (world: FakeWorld) => suspect(world), 'FleetFrozen'],
    ['not to be read', (world: FakeWorld) => void world.broken.add('breaker'), 'FleetFrozen'],
    ['out of reach', (world: FakeWorld) => void world.down.add('breaker'), 'LeaseUnreachable'],
  ])('when it is %s', async (_, make, code) => {
    const world = fencedWorld();
    const before = world.lease;
    await make(world);
    await expect(release(world)).rejects.toMatchObject({ code });
    expect(world.lease).toEqual(before);
    const alive = new FakeWorld();
    alive.lease = fencing();
    await make(alive);
    await expect(call(alive, reinstate, { ...driven, holder: amber })).rejects.toMatchObject({
      code,
    });
    expect(alive.lease).toEqual(fencing());
  });
  test('even if it freezes while the key is being sealed', async () => {
    const world = fencedWorld();
    const deps = world.deps();
    const releaseTo = deps.keys.releaseTo.bind(deps.keys);
    deps.keys.releaseTo = async (options, signal) => {
      await suspect(world);
      return releaseTo(options, signal);
    };
    await expect(
      call(world, releaseKey, { ...driven, candidate: birch }, deps),
    ).rejects.toMatchObject({ code: 'FleetFrozen' });
    expect(world.lease?.phase).toBe('FENCED');
  });
  test('after the breaker is cleared, the same execution releases the key', async () => {
    const world = fencedWorld();
    await suspect(world);
    await expect(release(world)).rejects.toMatchObject({ code: 'FleetFrozen' });
    await clear(world);
    expect(await release(world)).toMatchObject({ holder: birch });
  });
});

describe('what freezes the fleet', () => {
  test('Survey freezes it once on two signers, and needs an operator until it is cleared', async () => {
    const world = makeHealthyWorld();
    world.reports.set(birch, makeReport({ node: birch }));
    await runSurvey(world);
    expect((await world.records.readBreaker()).suspicions).toMatchObject({
      last: 1,
      found: [
        {
          kind: 'two-signers',
          validator: v,
          by: 'survey',
          what: wording(amber, birch),
        },
      ],
    });
    expect((await runSurvey(world)).sentence).toEqual(wording('hub-1'));
    expect((await world.records.readBreaker()).suspicions?.last).toBe(1);
    expect(world.measured.figures).toContain('NeedsPerson 1');
  });
  test('Survey fails if it cannot write the freeze, so that its alarm fires', async () => {
    const world = makeHealthyWorld();
    world.reports.set(birch, makeReport({ node: birch }));
    const deps = world.deps();
    deps.records.suspect = async () => {
      throw new Error('no answer');
    };
    await expect(runSurvey(world, deps)).rejects.toThrow('no answer');
    expect(world.measured.figures).toContain('TwoSigners 1');
  });
  test('Watch freezes it on slashing evidence and notifies once, whether or not the validator signs', async () => {
    for (const observed of ['signing', 'failing'] as const) {
      const world = new FakeWorld();
      world.observe = () => observed;
      world.slashed = 'Block 9 holds evidence.';
      await watchUntil(world, 30_000);
      expect((await world.records.readBreaker()).suspicions?.found).toMatchObject([
        { kind: 'slashed', validator: v, by: 'watch home', what: 'east: Block 9 holds evidence.' },
      ]);
      expect(world.notices).toEqual([wording(v), ...(observed === 'failing' ? [wording()] : [])]);
    }
  });
});
