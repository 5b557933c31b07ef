import { expect, test } from 'vitest';
import { amber } from '../../../support/core.ts';
import { simulate } from '../simulate.ts';
import { getScenario } from '../scenarios.ts';
import type { Scenario } from '../world.ts';

/**
 * The chain cannot make a block without the validator, and its node dies at any moment, even after
 * signing a vote that has not reached the network.
 */

const scenario: Scenario = {
  ...getScenario('crash'),
  name: 'needed',
  evidence: ['relinquished', 'stopped'],
  power: false,
  begin: (world) => {
    world.chain.requireValidator();
    // Not before the current height is over.
    const deadMs = world.random.between(3_000, 6_000);
    world.scheduler.after(deadMs, 'fault', () => {
      world.machine(amber).killNode(1e9);
    });
    world.startByVerdict(deadMs + 7_000);
  },
};

test.each(Array.from({ length: 40 }, (_, index) => index + 1))(
  'the chain recovers, and no duty is signed twice: seed %i',
  async (seed) => {
    const { violations, ends, lines } = await simulate({ seed, scenario });
    expect(violations, lines.slice(-30).join('\n')).toEqual([]);
    expect(ends, lines.slice(-30).join('\n')).toEqual(['SUCCEEDED']);
  },
);
