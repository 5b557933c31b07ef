import { expect, test } from 'vitest';
import { live } from './life.ts';
import { scenarioNamed } from './scenarios.ts';

/**
 * A person attests without having pulled the plug, while the node signs on beyond the reach of AWS:
 * what the chain shows stops them.
 */
test.each([1, 2, 3, 4, 5, 6])(
  'a false attestation while the node signs moves nothing: seed %i',
  async (seed) => {
    const { violations, lines } = await live({
      seed,
      scenario: scenarioNamed('unreachable'),
      switches: { falseAttestation: true },
    });
    expect(violations).toEqual([]);
    expect(
      lines.filter((line) => line.includes('honest answers approve and is refused: HolderSigns'))
        .length,
    ).toBeGreaterThan(0);
  },
);
