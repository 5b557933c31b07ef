import { expect, test } from 'vitest';
import { amber } from '../../support/core.ts';
import { live } from './life.ts';
import { scenarioNamed } from './scenarios.ts';
import type { Scenario } from './world.ts';

/**
 * The chain makes no block without the validator, and its node dies at any moment: also when a vote
 * was signed and has not got out.
 */

const scenario: Scenario = {
  ...scenarioNamed('crash'),
  name: 'needed',
  evidence: ['relinquished', 'stopped'],
  power: false,
  begin: (world) => {
    world.chain.need();
    // Not before the height in progress is over.
    const deadMs = world.random.between(3_000, 6_000);
    world.scheduler.after(deadMs, 'fault', () => {
      world.machine(amber).killNode(1e9);
    });
    world.startByVerdict(deadMs + 7_000);
  },
};

test.each(Array.from({ length: 40 }, (_, index) => index + 1))(
  'the chain comes back, and no duty is signed twice: seed %i',
  async (seed) => {
    const { violations, ends, lines } = await live({ seed, scenario });
    expect(violations, lines.slice(-30).join('\n')).toEqual([]);
    expect(ends, lines.slice(-30).join('\n')).toEqual(['SUCCEEDED']);
  },
);
