import { expect, test } from 'vitest';
import { simulate } from '../simulate.ts';
import { getScenario } from '../scenarios.ts';

/** One whole failover for `npm test`: the real workflow, functions and guards on a virtual clock. */

test('after the holder crashes, a standby takes over and no duty is signed twice', async () => {
  const { ends, violations, signatures } = await simulate({
    // With about one seed in eight, a lagging vantage makes Assess refuse the first execution.
    seed: 3,
    scenario: getScenario('crash'),
  });
  expect(violations).toEqual([]);
  expect(ends).toEqual(['SUCCEEDED']);
  expect(signatures).toBeGreaterThan(0);
});
