import { expect } from 'vitest';
import type { ChainFacts } from './facts.ts';

/** No scenario has a conflict, and each of their controls has one. */
export const expectSafeSwitches = ({
  planned,
  crash,
  powerCut,
  oldHome,
  negative,
}: ChainFacts): void => {
  expect(planned).toMatchObject({ conflicts: 0, newHolder: 'birch' });
  expect(crash).toMatchObject({
    conflicts: 0,
    newHolder: 'birch',
    probe: { healthy: 'signing', down: 'failing', after: 'signing' },
  });
  expect(crash.first).toBeGreaterThan(crash.floor);
  expect(negative.conflicts).toBeGreaterThan(0);
  expect([powerCut.conflicts, oldHome.conflicts]).toEqual([0, 0]);
  expect(Math.min(powerCut.control, oldHome.control)).toBeGreaterThan(0);
};
