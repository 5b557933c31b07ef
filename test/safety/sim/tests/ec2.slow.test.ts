import { describe, expect, test } from 'vitest';
import type { Ec2InstanceState } from '../../../../core/safety/power-proof.ts';
import type { Action } from '../../../../functions/middleware/handler.ts';
import { simulate } from '../simulate.ts';
import { getScenario } from '../scenarios.ts';
import type { Scenario } from '../world.ts';

/**
 * EC2 with random faults: stale descriptions, hibernated instances, and instances that are started
 * again.
 */

/** Enables EC2's random faults, and no others. */
const chances = { 'sdk.slow': 0 };
const scenario: Scenario = { ...getScenario('freeze'), evidence: ['powered-off'] };

type Change = (options: { shown: Ec2InstanceState; answer: string }) => {
  shown: Ec2InstanceState;
  answer: string;
};

/** Plants a Fence that misreads EC2's responses. */
const withDistortedEc2 =
  (change: Change) =>
  (name: string, act: Action<unknown, unknown>): Action<unknown, unknown> =>
    name !== 'Fence'
      ? act
      : async (input, deps, ...rest) => {
          const { power } = deps;
          const describeInstance = async (...args: Parameters<typeof power.describe>) =>
            change({ shown: await power.describe(...args), answer: '' }).shown;
          const off = async (...args: Parameters<typeof power.off>) => {
            const response = await power.off(...args);
            const { answer } = change({
              shown: { state: '', hibernates: false, reason: '', spot: false },
              answer: response.current,
            });
            return { ...response, current: answer };
          };
          const previewStop = power.previewStop.bind(power);
          return act(
            input,
            { ...deps, power: { ...power, describe: describeInstance, off, previewStop } },
            ...rest,
          );
        };

const findViolation = async (
  change: Change | undefined,
  seeds: number,
): Promise<string | undefined> => {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { violations } = await simulate({
      seed,
      scenario,
      chances,
      ...(change ? { plant: withDistortedEc2(change) } : {}),
    });
    if (violations[0] !== undefined) return violations[0];
  }
  return undefined;
};

describe('a Fence', () => {
  test('that confirms the stop and checks for hibernation is not deceived', async () => {
    expect(await findViolation(undefined, 12)).toBeUndefined();
  });
  test('that treats a hibernated machine as powered off is caught', async () => {
    const found = await findViolation(
      ({ shown, answer }) => ({ shown: { ...shown, hibernates: false, reason: '' }, answer }),
      40,
    );
    expect(found).toMatch(/can sign|is said to be powered off and is hibernated/);
  });
});
