import { afterEach, beforeEach, expect, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { NearBench } from './near.ts';

/** A neard that signed in this term, and lost what it knew of that with the power. */

let made: NearBench;
beforeEach(() => {
  made = new NearBench();
  made.chain.run(systemClock, 20);
});
afterEach(() => made.close());

const floor = { kind: 'slot', slot: 0 } as const;

test('signs for no height that it can have signed for before', async () => {
  const { driver } = await made.side('amber');
  const head = made.chain.height;
  await driver.activate({ key: made.key(), floor, isResumed: true }, made.never);
  await made.more('amber', 1);
  expect(made.chain.produced.at(0)?.height).toBeGreaterThan(head + 30);
});
