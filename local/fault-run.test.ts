import { describe, expect, test } from 'vitest';
import { durationMs, monotonicMs, type Clock } from '../core/safety/time.ts';
import { systemClock } from '../adapters/os/clock.ts';
import { countConflicts, runFault, type FaultWindow } from './fault-run.ts';

/** A chain that makes one block a second, on a clock that moves only while the run sleeps. */
const createChain = () => {
  let nowMs = 0;
  const clock: Clock = {
    ...systemClock,
    monotonicMs: () => monotonicMs(nowMs),
    sleep: async (lengthMs) => void (nowMs += lengthMs),
  };
  const head = (): number => Math.floor(nowMs / 1_000);
  const wait = (blocks: number) => clock.sleep(durationMs(blocks * 1_000));
  const witness = {
    head,
    settle: () => wait(8),
    count: (window: FaultWindow) => ({ window, countedAt: head() }),
  };
  return { clock, wait, witness };
};

describe('runFault', () => {
  test('measures the gap from the fault, and counts after the chain has settled', async () => {
    const { clock, wait, witness } = createChain();
    const { gapMs, counts } = await runFault({
      clock,
      witness,
      untilSigning: () => wait(5),
      inject: () => wait(1),
      untilTakeover: async () => {
        await wait(2);
        return { height: 7, atMs: clock.monotonicMs() };
      },
    });
    expect(gapMs).toBe(3_000);
    expect(counts).toMatchObject({ window: { from: 5, switchedAt: 7 }, countedAt: 16 });
  });

  test('without a takeover there is no gap, and the window ends at the head', async () => {
    const { clock, wait, witness } = createChain();
    const result = await runFault({ clock, witness, inject: () => wait(4) });
    expect(result).toMatchObject({ from: 0, switchedAt: 4, takeover: null, gapMs: null });
  });

  test.each([
    ['until it fires', 12, 12],
    ['until its timeout', 99, 18],
  ])('a control counts %s', async (_, firesAt, countedAt) => {
    const { clock, wait, witness } = createChain();
    const { counts } = await runFault({
      clock,
      witness,
      inject: () => wait(0),
      control: { timeoutMs: 10_000, fired: (now) => now.countedAt >= firesAt },
    });
    expect(counts.countedAt).toBe(countedAt);
  });
});

test('a conflict is a duty with two different messages, not a repeated one', () => {
  const signed = ['1a', '1a', '2a', '2b', '2c', '3b'].map(([duty = '', content = '']) => ({
    duty,
    content,
  }));
  expect(countConflicts(signed)).toBe(1);
});
