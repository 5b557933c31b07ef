import { expect, test } from 'vitest';
import { birch, fencing, makeLease } from '../../test/support/core.ts';
import { withGuard, type GuardHarness } from '../../test/support/guard/guard-harness.ts';

/** What the guard reports to `/holder` and `/metrics`, on a virtual clock. */

const signs = ({ driver, maySign }: GuardHarness): boolean => driver.open && maySign();

/** Compares the status with the gate every 50 ms, and returns each value in turn. */
const follow = async (harness: GuardHarness, ms: number): Promise<boolean[]> => {
  const values: boolean[] = [];
  for (let elapsed = 0; elapsed < ms; elapsed += 50) {
    const { maySign } = harness.getStatus();
    expect(maySign).toBe(signs(harness));
    if (values.at(-1) !== maySign) values.push(maySign);
    await harness.during(50);
  }
  return values;
};

test('the holder may sign from its activation until the guard stops', async () => {
  const ended = await withGuard({}, async (harness) => {
    // The lease then names this node for a while before its declaration is stored.
    harness.writeMs = 300;
    expect(await follow(harness, 3_000)).toEqual([false, true]);
    expect(harness.getStatus()).toMatchObject({ term: 1, health: { synced: true, height: 60 } });
  });
  expect(ended.getStatus().maySign).toBe(false);
});

test.each([
  ['a standby', makeLease({ holder: birch })],
  ['a holder that is being fenced', fencing()],
])('%s may not sign', async (_, lease) => {
  await withGuard({ lease }, async (harness) => {
    expect(await follow(harness, 3_000)).toEqual([false]);
    expect(harness.getStatus().term).toBe(lease.term);
  });
});

test('a holder whose validator does not start may not sign', async () => {
  await withGuard({}, async (harness) => {
    harness.driver.failActivate = true;
    expect(await follow(harness, 2_000)).toEqual([false]);
    expect(harness.getStatus().isRefusing).toBe(true);
  });
});

test.each([
  ['stop', [true, false]],
  ['hold', [true]],
])('follows policy %s through an outage of AWS', async (onControlPlaneLoss, expected) => {
  await withGuard({ config: { onControlPlaneLoss } }, async (harness) => {
    await harness.during(1_000);
    const { readMs } = harness.getStatus();
    harness.reachable = false;
    expect(await follow(harness, 20_000)).toEqual(expected);
    expect(harness.getStatus().readMs).toBe(readMs);
  });
});

test.each([0, 130, 470, 910])(
  'a guard that sleeps between its reads still closes at the deadline, if a report took %i ms',
  async (writeMs) => {
    await withGuard({}, async (harness) => {
      harness.writeMs = writeMs;
      await harness.during(5_000);
      harness.readMs = 30_000;
      expect(harness.getStatus().maySign).toBe(true);
      while (harness.getStatus().maySign) await harness.during(10);
      await harness.during(10);
      expect(harness.driver.open).toBe(false);
    });
  },
);

test('a holder may not sign during a slow restart, although it holds its term again', async () => {
  await withGuard({}, async (harness) => {
    await harness.during(1_000);
    const { driver } = harness;
    const demote = driver.demote.bind(driver);
    driver.demote = () => {
      driver.demote = demote;
      return harness.during(8_000).then(demote);
    };
    driver.stalled = true;
    expect(await follow(harness, 15_000)).toEqual([true, false, true]);
  });
});
