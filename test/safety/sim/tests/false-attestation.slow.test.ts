import { expect, test } from 'vitest';
import { simulate } from '../simulate.ts';
import { getScenario } from '../scenarios.ts';

/**
 * An operator attests without cutting the power, while the node keeps signing out of AWS's reach.
 * The check against the chain stops them.
 */
test.each([1, 2, 3, 4, 5, 6])(
  'a false attestation while the node signs moves nothing: seed %i',
  async (seed) => {
    const { violations, lines } = await simulate({
      seed,
      scenario: getScenario('unreachable'),
      switches: { falseAttestation: true },
    });
    expect(violations).toEqual([]);
    expect(
      lines.filter((line) => line.includes('honest answers approve and is refused: HolderSigns'))
        .length,
    ).toBeGreaterThan(0);
  },
);
