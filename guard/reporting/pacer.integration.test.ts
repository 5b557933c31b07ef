import { describe, expect, test } from 'vitest';
import { birch, makeLease } from '../../test/support/core.ts';
import { withGuard, type GuardHarness } from '../../test/support/guard/guard-harness.ts';

/** How often the whole guard reads and reports, on a virtual clock. */

const signs = ({ driver, maySign }: GuardHarness): boolean => driver.open && maySign();

describe('pace', () => {
  test('a quiet standby peeks, and confirms any change with a consistent read', async () => {
    await withGuard({}, async (harness) => {
      harness.lease = makeLease({ holder: birch });
      await harness.during(31_000);
      const { reads, peeks } = harness;
      await harness.during(30_000);
      expect([harness.reads - reads, harness.peeks - peeks]).toEqual([1, 9]);
      // A lagging replica shows the key as released to this node.
      harness.peeked = harness.lease;
      harness.lease = makeLease({ phase: 'RELEASED', version: 9 });
      await harness.during(6_000);
      expect(signs(harness)).toBe(false);
      harness.peeked = undefined;
      await harness.during(3_500);
      expect(signs(harness)).toBe(true);
    });
  });
  test('a peek never takes away or grants a right to sign', async () => {
    await withGuard({}, async (harness) => {
      harness.lease = makeLease({ holder: birch });
      await harness.during(31_000);
      harness.peeked = makeLease({ version: 9 });
      await harness.during(60_000);
      expect(harness.opens).toBe(0);
    });
  });
  test('a wake-up signal makes it read and report immediately, and then often', async () => {
    await withGuard({}, async (harness) => {
      harness.lease = makeLease({ holder: birch });
      await harness.during(40_500);
      const before = [harness.reads, harness.stored?.sequence ?? 0];
      harness.lease = makeLease({ holder: birch, call: '0123456789abcdef' });
      await harness.during(3_500);
      expect(harness.stored?.sequence).toBeGreaterThan(before[1] ?? 0);
      const called = [harness.reads, harness.stored?.sequence ?? 0];
      await harness.during(10_000);
      expect(harness.reads - (called[0] ?? 0)).toBe(50);
      expect((harness.stored?.sequence ?? 0) - (called[1] ?? 0)).toBe(5);
      await harness.during(30_000);
      const later = [harness.reads, harness.stored?.sequence ?? 0];
      await harness.during(60_000);
      expect((harness.stored?.sequence ?? 0) - (later[1] ?? 0)).toBe(2);
      expect(harness.reads - (later[0] ?? 0)).toBeLessThan(4);
    });
  });
  test('responds to a wake-up signal with its next read, and is the proven writer whenever a key may arrive, even under a short lease', async () => {
    const timing = {
      leaseMs: 2_000,
      stopMs: 300,
      marginMs: 300,
      pollMs: 250,
      movingPollMs: 50,
      readTimeoutMs: 500,
    };
    await withGuard({ config: { timing } }, async (harness) => {
      harness.lease = makeLease({ holder: birch });
      await harness.during(40_010);
      const before = harness.stored?.sequence ?? 0;
      harness.lease = makeLease({ holder: birch, call: '0123456789abcdef' });
      await harness.during(250);
      expect(harness.stored?.sequence).toBe(before + 1);
      // The second report shows that no other guard wrote in between.
      await harness.during(400);
      for (let tenth = 0; tenth < 30; tenth += 1) {
        await harness.during(100);
        expect(harness.reporter?.explainUnproven()).toBe(null);
      }
      harness.lease = makeLease({ phase: 'RELEASED', version: 9 });
      await harness.during(60);
      expect(signs(harness)).toBe(true);
    });
  });
  test('a holder whose report is lost retries before it would have to close', async () => {
    await withGuard({}, async (harness) => {
      await harness.during(40_000);
      expect(signs(harness)).toBe(true);
      harness.writable = false;
      await harness.during(8_000);
      harness.writable = true;
      await harness.during(1_500);
      expect(signs(harness)).toBe(true);
      expect(harness.driver.log.filter((item) => item === 'activate')).toHaveLength(1);
    });
  });
});

describe('waking Watch', () => {
  test('a suspicious standby speeds up immediately, and signals three times if Watch does not respond', async () => {
    await withGuard({}, async (harness) => {
      harness.lease = makeLease({ holder: birch });
      await harness.during(40_000);
      const { reads } = harness;
      harness.driver.worry = { doubts: true };
      await harness.during(1_000);
      expect(harness.reads - reads).toBeGreaterThan(2);
      await harness.during(20_000);
      expect([harness.wakeUps.length, harness.opens]).toEqual([3, 0]);
    });
  });
  test('a holder reports its distress first, signals until Watch responds, and keeps signing', async () => {
    await withGuard({}, async (harness) => {
      await harness.during(40_000);
      harness.driver.worry = { distress: { code: 'ValidatorDown', message: '4 s' } };
      await harness.during(600);
      harness.lease = makeLease({ call: '0123456789abcdef' });
      harness.driver.worry = { distress: { code: 'ValidatorDown', message: '5 s' } };
      await harness.during(10_000);
      expect([harness.wakeUps, signs(harness)]).toEqual([['ValidatorDown: 4 s'], true]);
    });
  });
  test("a standby's distress does not wake Watch", async () => {
    await withGuard({}, async (harness) => {
      harness.lease = makeLease({ holder: birch });
      harness.driver.worry = { distress: { code: 'ValidatorDown', message: '4 s' } };
      await harness.during(10_000);
      expect(harness.wakeUps).toEqual([]);
    });
  });
});

test('a holder publishes its last duty once for each wake-up signal', async () => {
  const published: unknown[] = [];
  const publishLastDuty = async (_: unknown, duty: unknown) => void published.push(duty);
  await withGuard({ publishLastDuty }, async (harness) => {
    await harness.during(40_000);
    harness.driver.mark = { kind: 'consensus', height: 140, round: 0, step: 3 };
    harness.lease = makeLease({ call: '0123456789abcdef' });
    await harness.during(40_000);
    expect(published).toEqual([harness.driver.mark]);
  });
});
