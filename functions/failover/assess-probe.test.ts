import { describe, expect, test } from 'vitest';
import { releasedUnitDead } from '../../core/compat/legacy-text.ts';
import { durationMs } from '../../core/safety/time.ts';
import { amber, makeReport, robin, run } from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { call } from '../../test/support/failover.ts';
import { assess } from './assess.ts';

/**
 * How Assess reads the chain: a signature from before the failure does not show that the validator
 * is alive.
 */

const operator = { kind: 'operator', by: robin, reason: 'It is dead.' } as const;
const verdict = { kind: 'verdict', by: 'watch', reason: 'It is dead.' } as const;
const runAssess = async (
  change: (world: FakeWorld) => void,
  options: { kind?: 'failover' | 'switchover'; cause?: typeof operator | typeof verdict } = {},
) => {
  const world = new FakeWorld();
  change(world);
  const input = {
    validator: world.config.id,
    execution: run('one'),
    kind: 'failover',
    cause: verdict,
    ...options,
  } as const;
  const { decision } = await call(world, assess, input);
  return { decision, afterMs: world.clock.monotonicMs() };
};

/**
 * The latest commits contain the validator's signature until the next block arrives after
 * `blockMs`.
 */
const signedUntil = (blockMs: number, then: 'signing' | 'failing') => (world: FakeWorld) => {
  world.observe = () => (world.head === 100 ? 'signing' : then);
  void world.clock.sleep(durationMs(blockMs)).then(() => {
    world.head = 101;
  });
};

describe('a failover that begins before the next block', () => {
  test('is not refused because of earlier signatures', async () => {
    expect(await runAssess(signedUntil(5_900, 'failing'))).toEqual({
      decision: 'proceed',
      afterMs: 6_000,
    });
  });
  test('is refused once the validator signs again', async () => {
    expect(await runAssess(signedUntil(5_900, 'signing'))).toEqual({
      decision: 'refused',
      afterMs: 6_000,
    });
  });
  test('is refused when no block comes', async () => {
    expect(await runAssess(signedUntil(600_000, 'failing'))).toEqual({
      decision: 'refused',
      afterMs: 20_000,
    });
  });
});

test.each(['failover', 'switchover'] as const)(
  'a %s requested by an operator does not wait for a block',
  async (kind) => {
    expect(await runAssess(signedUntil(5_900, 'signing'), { kind, cause: operator })).toEqual({
      decision: 'proceed',
      afterMs: 1_000,
    });
  },
);

describe('a first probe', () => {
  const dead = (world: FakeWorld): void => {
    world.reports.set(amber, makeReport({ distress: releasedUnitDead }));
  };
  const quickly = (change: (world: FakeWorld) => void) => (world: FakeWorld) => {
    // The chain has no new block for a minute.
    world.observe = () => (world.clock.monotonicMs() === 0 ? 'failing' : 'unobservable');
    change(world);
  };
  test("that shows a missed duty confirms Watch's verdict", async () => {
    expect(await runAssess(quickly(() => undefined))).toEqual({
      decision: 'proceed',
      afterMs: 1_000,
    });
  });
  test("that shows the last signature of a dead holder confirms Watch's verdict", async () => {
    expect(await runAssess(dead)).toEqual({ decision: 'proceed', afterMs: 1_000 });
  });
  test('that is unobservable confirms nothing, whatever the holder reports', async () => {
    const { decision } = await runAssess((world) => {
      dead(world);
      world.observe = () => 'unobservable';
    });
    expect(decision).toBe('refused');
  });
});
