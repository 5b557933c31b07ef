import { unmarshall } from '@aws-sdk/util-dynamodb';
import { describe, expect, test } from 'vitest';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import { amber, birch } from '../../../support/core.ts';
import { listAttempts } from '../on-call.ts';
import { advance, approveAfterMs, startUnattended } from '../unattended.ts';
import type { World } from '../world.ts';

/** A move is disturbed at one of its steps, and no operator helps. */

const stopExecutions = (world: World): void => {
  for (const execution of world.states.executions.values()) {
    if (execution.status === 'RUNNING') world.states.stop(execution);
  }
};

const countApprovals = (world: World): number =>
  [...world.table.items.keys()].filter((key) => key.startsWith('approval#')).length;

const readHistory = (world: World): unknown =>
  unmarshall(world.table.items.get('history#hub-1') ?? {})['failovers'];

/** Runs a planned move until the lease is HELD again and every execution has ended. */
const disturb = async (
  state: string,
  fault: (world: World) => void,
  options: Partial<Parameters<typeof startUnattended>[0]> = {},
): Promise<{ world: World; downtimeMs: number; ends: unknown[] }> => {
  const world = await startUnattended({ mode: 'auto', ...options });
  const fromMs = world.scheduler.nowMs;
  world.beforeState(state, () => fault(world));
  world.startByOperator('switchover', 0);
  const isOver = (): boolean =>
    [...world.states.executions.values()].every(({ status }) => status !== 'RUNNING') &&
    world.lease().term > 1 &&
    world.lease().phase === 'HELD';
  await advance(world, approveAfterMs + 300_000, isOver);
  await advance(world, 1_000);
  world.scheduler.end();
  expect(world.checker.violations).toEqual([]);
  expect(world.lease().phase).toBe('HELD');
  return {
    world,
    downtimeMs: world.signatures.getDowntimeMs(fromMs, world.scheduler.nowMs),
    ends: listAttempts(world).map(({ end }) => end?.name),
  };
};

const acceptOnly =
  (...evidence: ValidatorConfig['policy']['evidence']) =>
  (config: ValidatorConfig): ValidatorConfig => ({
    ...config,
    policy: { ...config.policy, evidence },
  });

describe('within the execution', () => {
  test('the holder is reinstated if all vantages fail before the release', async () => {
    const { world, downtimeMs, ends } = await disturb('Fence', (world) => {
      for (const { name } of world.config.vantages) world.takeAway(`vantage ${name}`, 60_000);
    });
    expect(world.lease()).toMatchObject({ holder: amber, term: 3 });
    expect(ends).toEqual(['Reinstated']);
    expect(downtimeMs).toBeLessThan(15_000);
  });

  test('a vantage that fails during Verify does not keep the lease from settling', async () => {
    const { world, ends } = await disturb('Verify', (world) => {
      world.takeAway('vantage east', 1e9);
    });
    expect(world.lease()).toMatchObject({ holder: birch, term: 2 });
    expect(ends).toEqual(['Done']);
  });

  test.each([
    ['dynamo', 'Fence'],
    ['lambda', 'ReleaseKey'],
    ['kms', 'ReleaseKey'],
  ] as const)('signing resumes soon after 90 s without %s at %s', async (service, state) => {
    const { downtimeMs, ends } = await disturb(state, (world) => world.takeAway(service, 90_000));
    expect(ends).toHaveLength(1);
    expect(downtimeMs).toBeLessThan(102_000);
  });
});

describe('after the execution has ended', () => {
  test.each(['Fence', 'ReleaseKey', 'Verify', 'Settle'])(
    'at %s, the move is finished on its first approval, and counts once',
    async (state) => {
      const { world } = await disturb(state, stopExecutions, { mode: 'approve' });
      expect(world.lease().holder).toBe(birch);
      expect(countApprovals(world)).toBe(1);
      expect(readHistory(world)).toHaveLength(1);
    },
  );

  test('the proof still counts when the fenced holder is gone for good', async () => {
    const { world } = await disturb(
      'ReleaseKey',
      (world) => {
        world.takeAway('kms', 10_000);
        stopExecutions(world);
        world.injectFault(amber, 'cutAws', 1e9);
      },
      { configure: acceptOnly('relinquished') },
    );
    expect(world.lease()).toMatchObject({ holder: birch, term: 2 });
  });

  test.each(['relinquished', 'stopped'] as const)(
    'a holder that is %s gets its key back if the candidate is gone',
    async (kind) => {
      const { world } = await disturb(
        'ReleaseKey',
        (world) => {
          // The function that is about to run must not release the key.
          world.takeAway('kms', 10_000);
          stopExecutions(world);
          world.injectFault(birch, 'cutAws', 1e9);
        },
        { mode: 'approve', configure: acceptOnly(kind) },
      );
      expect(world.lease().holder).toBe(amber);
      expect(countApprovals(world)).toBe(1);
    },
  );
});
