import { describe, expect, test } from 'vitest';
import { findFreeze } from '../../core/failover/limits/breaker.ts';
import { durationMs } from '../../core/safety/time.ts';
import { estimateWatermark } from '../../core/safety/watermark.ts';
import {
  amber,
  birch,
  makeLease,
  proof,
  makeReport,
  robin,
  run,
  t,
  v,
} from '../../test/support/core.ts';
import { FakeWorld } from '../../test/support/deps.ts';
import { dutySlot, epochSlot, MainnetNode } from '../../test/support/chains/ethereum-mainnet.ts';
import { call, watchUntil } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { getSlot, slotMs, type ChainScript } from '../../test/system/watch/ethereum-chain.ts';
import type { Deps } from '../middleware/deps.ts';
import { assess } from './assess.ts';
import { verify } from './verify.ts';

/** Watch, Assess and Verify with the real probe, for a key that attests once in 6.4 minutes. */

const key = 10;
const minuteMs = 60_000;

const setUp = (script: Partial<ChainScript>) => {
  const world = new FakeWorld();
  const node = new MainnetNode({ watched: [key], ...script });
  node.getElapsedMs = () => world.clock.monotonicMs();
  world.config = node.config;
  const createDeps = (): Deps => ({ ...world.deps(), chains: node.chains });
  const getNowSlot = (): number => getSlot(world.clock.monotonicMs());
  /** Each minute's invocation starts in a new process. */
  const watch = async (minutes: number): Promise<void> => {
    for (let minute = 0; minute < minutes && world.started.length === 0; minute += 1) {
      await watchUntil(world, world.clock.monotonicMs() + minuteMs + 10_000, createDeps());
    }
  };
  return { world, createDeps, getNowSlot, watch };
};

const down = (from: number, to: number): Partial<ChainScript> => ({
  outages: [{ keys: [key], from, to }],
});

test('one missed attestation starts nothing and pages nobody', async () => {
  const { world, watch } = setUp(down(epochSlot(1), epochSlot(2)));
  await watch(26);
  expect(world.started).toEqual([]);
  expect(world.notices).toEqual([]);
});

test('two start a failover, and Assess confirms them in any later slot', async () => {
  const { world, createDeps, getNowSlot, watch } = setUp(down(epochSlot(0), Infinity));
  await watch(30);
  expect(world.started).toHaveLength(1);
  expect(getNowSlot() - dutySlot(key, 1)).toBeGreaterThan(2);
  expect(getNowSlot() - dutySlot(key, 1)).toBeLessThan(12);
  const cause = { kind: 'verdict', by: 'watch', reason: 'It is dead.' } as const;
  const input = { validator: v, execution: run('one'), kind: 'failover', cause } as const;
  while (getNowSlot() < epochSlot(3)) {
    for (const [node, report] of world.reports.entries()) {
      world.reports.set(node, { ...report, height: getNowSlot() });
    }
    expect(await call(world, assess, input, createDeps())).toMatchObject({ decision: 'proceed' });
    await world.clock.run(world.clock.sleep(durationMs(3 * slotMs)));
  }
});

describe('after two misses', () => {
  const cause = { kind: 'verdict', by: 'watch', reason: 'It is dead.' } as const;
  const input = { validator: v, execution: run('one'), kind: 'failover', cause } as const;
  const recover = (world: FakeWorld): void => {
    world.silent.clear();
    world.reports.set(amber, makeReport());
    world.paused = undefined;
  };
  const pause = (world: FakeWorld): void => {
    recover(world);
    world.paused = { by: robin, reason: 'Maintenance.', atMs: 0 };
  };
  const stop = (world: FakeWorld): void => {
    recover(world);
    world.reports.set(amber, makeReport({ distress: 'ValidatorDown: no response' }));
  };
  const silence = (world: FakeWorld): void => void world.silent.add(amber);

  const missTwice = async (fault: (world: FakeWorld) => void) => {
    const { world, createDeps, getNowSlot } = setUp(down(epochSlot(0), Infinity));
    const watchTo = async (slot: number): Promise<void> => {
      while (getNowSlot() < slot) {
        await watchUntil(world, world.clock.monotonicMs() + 40_000, createDeps());
      }
    };
    const assessNow = (): Promise<unknown> => {
      for (const [node, report] of world.reports.entries()) {
        world.reports.set(node, { ...report, height: getNowSlot() });
      }
      return call(world, assess, input, createDeps());
    };
    fault(world);
    await watchTo(dutySlot(key, 1) + 8);
    return { world, getNowSlot, watchTo, assessNow };
  };

  test.each([
    ['its node is back', stop],
    ['its host is back', silence],
    ['a pause has ended', pause],
  ])('the holder gets one more duty when %s', async (_, fault) => {
    const { world, getNowSlot, watchTo, assessNow } = await missTwice(fault);
    recover(world);
    expect(await assessNow()).toMatchObject({ decision: 'refused', code: 'Recovered' });
    await watchTo(getNowSlot() + 1);
    expect(getNowSlot()).toBeLessThan(dutySlot(key, 2));
    expect(await assessNow()).toMatchObject({ decision: 'refused', code: 'Recovered' });
    await watchTo(dutySlot(key, 2) + 8);
    expect(await assessNow()).toMatchObject({ decision: 'proceed' });
  });

  test.each([
    ['reports distress', stop],
    ['is silent', silence],
    ['has claimed to sign all along', recover],
  ])('a holder that %s is replaced at once', async (_, fault) => {
    const { assessNow } = await missTwice(fault);
    expect(await assessNow()).toMatchObject({ decision: 'proceed' });
  });
});

/** After a crash in the first epoch, the starting watermark blocks that epoch and the next. */
const verifyUntilDone = async (script: Partial<ChainScript>) => {
  const { world, createDeps, getNowSlot } = setUp(script);
  const watermark = estimateWatermark(epochSlot(0) + 2, { kind: 'eip3076', slotsPerEpoch: 32 });
  const claim = run('one');
  world.lease = makeLease({
    term: t(2),
    phase: 'RELEASED',
    holder: birch,
    claim,
    watermark,
    evidence: proof(),
  });
  // Five probes a second, for half an hour, would take most of a minute to compute.
  const sleep = world.clock.sleep.bind(world.clock);
  world.clock.sleep = (length, signal) => sleep(durationMs(Math.max(length, 3_000)), signal);
  let progress = { pass: 0, waitedMs: 0, baseline: null as number | null };
  for (;;) {
    const input = { validator: v, term: t(2), claim, holder: birch, ...progress };
    const { state, pass, waitedMs, baseline } = await call(world, verify, input, createDeps());
    if (state !== 'pending') return { state, slot: getNowSlot() };
    progress = { pass, waitedMs, baseline };
  }
};

test.each([2, 3])('Verify waits for a new holder that first attests in epoch %i', async (epoch) => {
  const { state, slot } = await verifyUntilDone(down(0, epochSlot(epoch)));
  expect(state).toBe('signing');
  expect([1, 2]).toContain(slot - dutySlot(key, epoch));
});

test('Verify gives up after the new holder’s second miss', async () => {
  expect(await verifyUntilDone(down(0, Infinity))).toEqual({
    state: 'exhausted',
    slot: dutySlot(key, 3) + 2,
  });
});

test('Verify gives up on a chain that has halted', async () => {
  const { state } = await verifyUntilDone({ halt: { from: epochSlot(1), to: Infinity } });
  expect(state).toBe('exhausted');
});

test('a slashing freezes the fleet once, and that of another key again', async () => {
  const lives = new Map([
    [10, { slashedSlot: epochSlot(-500) }],
    [11, { slashedSlot: epochSlot(1) }],
  ]);
  const { world, watch } = setUp({ watched: [10, 11, 12], lives });
  await watch(1);
  expect(findFreeze(await world.records.readBreaker())?.sentence).toEqual(
    wording(10, '0xa000000a'),
  );
  const entry = { through: 1, by: robin, reason: 'That was last week.', atMs: 0 };
  await world.records.clearBreaker(await world.records.readBreaker(), entry);
  await watch(3);
  expect(findFreeze(await world.records.readBreaker())).toBe(null);
  await watch(4);
  expect(findFreeze(await world.records.readBreaker())?.sentence).toEqual(
    wording(11, '0xa000000b', 10),
  );
});
