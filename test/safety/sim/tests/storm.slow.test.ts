import { describe, expect, test } from 'vitest';
import { simulate } from '../simulate.ts';
import { storm } from '../storm.ts';

const seeds = [1, 2, 3, 4, 5, 6];
/**
 * Faults in the functions' calls to AWS: lost, late, duplicated or stale responses, and throttling.
 */
const chances = {
  'sdk.lose': 0.03,
  'sdk.late': 0.03,
  'sdk.twice': 0.03,
  'sdk.throttle': 0.03,
  'sdk.stale': 0.03,
  'sdk.slow': 0.03,
};

describe('vantages that are wrong about a whole chain', () => {
  test.each(seeds)(
    'move no validator beyond the hourly limit, whatever happens to the calls: seed %i',
    async (seed) => {
      const { violations, ends } = await simulate({ seed, scenario: storm(5), chances });
      expect([violations, ends]).toEqual([[], []]);
    },
  );
  test.each(seeds)(
    'move a validator within the limit, and never let two nodes sign: seed %i',
    async (seed) => {
      const { violations, ends } = await simulate({ seed, scenario: storm(4) });
      expect(violations).toEqual([]);
      expect(ends.length).toBeGreaterThan(0);
      expect((await simulate({ seed, scenario: storm(4), chances })).violations).toEqual([]);
    },
  );
});
