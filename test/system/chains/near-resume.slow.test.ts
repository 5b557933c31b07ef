import { afterEach, beforeEach, expect, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { NearHarness } from './near.ts';

/** A neard that signed in this term, and lost its record of that in a power cut. */

let harness: NearHarness;
beforeEach(() => {
  harness = new NearHarness();
  harness.chain.run(systemClock, 20);
});
afterEach(() => harness.close());

const floor = { kind: 'slot', slot: 0 } as const;

test('signs no height that it may have signed before', async () => {
  const { driver } = await harness.side('amber');
  const head = harness.chain.height;
  await harness.activate(driver, { floor, isResumed: true });
  await harness.more('amber', 1);
  expect(harness.chain.produced.at(0)?.height).toBeGreaterThan(head + 30);
});
