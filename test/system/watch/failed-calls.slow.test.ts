import { describe, expect, test } from 'vitest';
import { addHistory, createScene, failEachCall, failures, type Failure } from './failed-calls.ts';
import { networks } from './networks.ts';

/** Every fault of every simulated day, for a new watch and for one that has been running. */

const kinds = Object.keys(failures) as Failure[];

describe.each(Object.entries(networks))('when one call fails on %s', (_, create) => {
  const network = create();

  test.each(network.faults)('each check is right or unknown: $name', async (fault) => {
    const first = createScene(network, fault);
    for (const scene of [first, await addHistory(first)]) {
      const { needs } = await failEachCall(scene, kinds);
      expect(needs).not.toEqual({});
    }
  });
});
