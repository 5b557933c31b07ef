import { describe, expect, test } from 'vitest';
import { live } from './life.ts';
import { storm } from './storm.ts';

const seeds = [1, 2, 3, 4, 5, 6];
/**
 * Of the calls of the functions to AWS: replies that are lost, late, doubled or stale, and
 * throttling.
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
    'move none that is not among the first, whatever becomes of the calls: seed %i',
    async (seed) => {
      const { violations, ends } = await live({ seed, scenario: storm(5), chances });
      expect([violations, ends]).toEqual([[], []]);
    },
  );
  test.each(seeds)('move one that is, and never let two sign: seed %i', async (seed) => {
    const { violations, ends } = await live({ seed, scenario: storm(4) });
    expect(violations).toEqual([]);
    expect(ends.length).toBeGreaterThan(0);
    expect((await live({ seed, scenario: storm(4), chances })).violations).toEqual([]);
  });
});
