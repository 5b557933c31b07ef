import { describe, expect, test } from 'vitest';
import type { Ec2InstanceState } from '../../../core/safety/power-proof.ts';
import type { Action } from '../../../functions/middleware/handler.ts';
import { live } from './life.ts';
import { scenarioNamed } from './scenarios.ts';
import type { Scenario } from './world.ts';

/**
 * EC2 as it is drawn: with old views, with instances that are hibernated, and with others that are
 * started again.
 */

/** Draws are on, and no other fault is. */
const chances = { 'sdk.slow': 0 };
const scenario: Scenario = { ...scenarioNamed('freeze'), evidence: ['powered-off'] };

type Change = (of: { shown: Ec2InstanceState; answer: string }) => {
  shown: Ec2InstanceState;
  answer: string;
};

/** Fence with another idea of what EC2 says. */
const believing =
  (change: Change) =>
  (name: string, act: Action<unknown, unknown>): Action<unknown, unknown> =>
    name !== 'Fence'
      ? act
      : async (input, deps, ...rest) => {
          const { power } = deps;
          const look = async (...asked: Parameters<typeof power.describe>) =>
            change({ shown: await power.describe(...asked), answer: '' }).shown;
          const off = async (...asked: Parameters<typeof power.off>) => {
            const answer = await power.off(...asked);
            return change({
              shown: { state: '', hibernates: false, reason: '', spot: false },
              answer,
            }).answer;
          };
          return act(input, { ...deps, power: { ...power, describe: look, off } }, ...rest);
        };

const violationOf = async (
  change: Change | undefined,
  seeds: number,
): Promise<string | undefined> => {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { violations } = await live({
      seed,
      scenario,
      chances,
      ...(change ? { plant: believing(change) } : {}),
    });
    if (violations[0] !== undefined) return violations[0];
  }
  return undefined;
};

describe('a Fence', () => {
  test('that asks EC2 again, and looks whether the memory was kept, is not deceived', async () => {
    expect(await violationOf(undefined, 12)).toBeUndefined();
  });
  test('that takes a hibernated machine for one that is off is found', async () => {
    const found = await violationOf(
      ({ shown, answer }) => ({ shown: { ...shown, hibernates: false, reason: '' }, answer }),
      40,
    );
    expect(found).toMatch(/can sign|is said to be powered off and is hibernated/);
  });
});
