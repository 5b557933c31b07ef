import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { PolkadotNode } from '../../../chains/polkadot/config.ts';
import { createPolkadotDriver } from '../../../chains/polkadot/node/driver.ts';
import { type RpcCall, callRpc } from '../../../chains/shared/rpc/rpc.ts';
import { UnitMonitor } from '../../../chains/shared/node/unit-monitor.ts';
import { term } from '../../../core/safety/ids.ts';
import { durationMs, epochMs } from '../../../core/safety/time.ts';
import { type FakePolkadotNode, createSessionKeys } from './fakes/polkadot/server.ts';
import type { NodeUnits } from '../../support/systemd/node-units.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import { createUnits } from './harness.ts';
import { PolkadotHarness, blockMs } from './polkadot.ts';
import type { Driver } from '../../../chains/interface/node/driver.ts';
import { toPlainLaunch } from '../../support/guard/plain-launch.ts';
import { clock, useVirtualTime } from '../../support/virtual-time.ts';

/**
 * A machine that loses power and returns in the same term, and one whose guard was never activated.
 */

useVirtualTime();

let harness: PolkadotHarness;
beforeEach(() => {
  harness = new PolkadotHarness();
  harness.chain.run(clock, blockMs);
});
afterEach(() => harness.close());

const floor = { kind: 'slot', slot: 0 } as const;

const twoMinutes = durationMs(120_000);

interface GuardRun {
  readonly driver: Driver;
  readonly stand: FakePolkadotNode;
  readonly units: NodeUnits;
}

/** Finality stalls while this is set. */
let frozen: string | null = null;
const callWithFreeze: RpcCall = async (url, call, signal) =>
  call.method === 'chain_getFinalizedHead' && frozen !== null ? frozen : callRpc(url, call, signal);
const freeze = async (url: string): Promise<void> => {
  frozen = String(
    await callRpc(url, { method: 'chain_getFinalizedHead', params: [] }, harness.never),
  );
};
beforeEach(() => {
  frozen = null;
});

/** A new guard on this machine, whose node is down and has lost its memory. */
const boot = (
  mode: PolkadotNode['mode'],
  options: {
    name?: string;
    witness?: string;
    execStart?: string;
    stand?: FakePolkadotNode;
  } = {},
): GuardRun => {
  const { name = 'amber' } = options;
  const keyDir = join(harness.root, name, 'run');
  const keystore = mode === 'insert-key' ? keyDir : join(harness.root, name, 'keystore');
  const keys = mode === 'insert-key' ? harness.keys : createSessionKeys(name);
  const stand = options.stand ?? harness.chain.node({ name, keystore });
  if (mode === 'distinct-keys') {
    stand.keepAll(keys);
  }
  const node = {
    kind: 'polkadot' as const,
    mode,
    stash: harness.chain.stash,
    sessionKeys: keys.all,
    babeKey: keys.babe,
    rpc: 'http://127.0.0.1:9',
    ...(options.witness === undefined ? {} : { witness: options.witness }),
  };
  const units = createUnits('polkadot.service', stand, node);
  const execStart = options.execStart ?? `polkadot --validator --keystore-path ${keyDir}`;
  const driver = createPolkadotDriver({
    unit: 'polkadot.service',
    stopMs: durationMs(1_000),
    paths: { keyDir, stateDir: join(harness.root, name, 'state') },
    clock,
    units,
    run: runCommand,
    clearWatermark: () => undefined,
    readLaunch: async () => toPlainLaunch(execStart),
    startsWithoutKey: () => true,
    chain: node,
    call: callWithFreeze,
  });
  return { driver, stand, units };
};

/** Another node of the chain, which signs nothing. */
const witness = async (): Promise<string> => {
  const stand = harness.chain.node({ name: 'witness', keystore: join(harness.root, 'witness') });
  await stand.start();
  return stand.url;
};

const startIfAllowed = async ({ driver }: GuardRun): Promise<void> => {
  if (await harness.mayStart(driver)) await driver.start?.(harness.never);
};

describe('a node that voted in this term before a power cut', () => {
  test('with insert-key, votes once finality has passed the head at its restart', async () => {
    const { driver, stand } = boot('insert-key');
    await driver.demote(harness.never);
    const after = boot('insert-key', { stand });
    await after.units.start('polkadot.service');
    const head = harness.chain.height;
    await harness.activate(after.driver, { floor, isResumed: true });
    await harness.more('amber', 1);
    expect(harness.chain.bitfields.at(0)?.height).toBeGreaterThan(head + 10);
  });
  test.each(['insert-key', 'distinct-keys'] as const)(
    'with %s, waits for finality after each stop, also under the same guard',
    async (mode) => {
      const url = await witness();
      const { driver, units } = boot(mode, { witness: url });
      await units.start('polkadot.service');
      for (let stops = 0; stops < 2; stops += 1) {
        frozen = null;
        await harness.activate(driver, { floor, isResumed: false });
        await freeze(url);
        await driver.demote(harness.never);
        await driver.start?.(harness.never);
        await expect(harness.activate(driver, { floor })).rejects.toThrow('finality has not');
        const { height } = harness.chain;
        await harness.until(() => harness.chain.height > height + 15);
      }
    },
  );
  test('never votes while finality is stalled, however often it is activated', async () => {
    const { driver, stand, units } = boot('insert-key');
    await units.start('polkadot.service');
    await freeze(stand.url);
    for (const tries of [1, 2, 3]) {
      await expect(
        harness.activate(driver, { floor, isResumed: true }),
        String(tries),
      ).rejects.toThrow('finality has not passed');
    }
    expect(stand.keys.size).toBe(0);
    // A new term has only the lease's starting watermark.
    frozen = null;
    await harness.activate(driver, { floor, isResumed: false });
  });
  test('with distinct keys, stays down until another node shows that finality has passed', async () => {
    const url = await witness();
    const { driver, stand, units } = boot('distinct-keys', { witness: url });
    await driver.demote(harness.never);
    await freeze(url);
    await expect(harness.activate(driver, { floor, isResumed: true })).rejects.toThrow(
      'finality has not passed',
    );
    expect([stand.up, units.starts]).toEqual([false, 0]);
    frozen = null;
    await harness.activate(driver, { floor, isResumed: true });
    expect(stand.up).toBe(true);
  });
  test('without a witness, waits two minutes', async () => {
    const { driver, stand, units } = boot('distinct-keys');
    await driver.demote(harness.never);
    await expect(harness.activate(driver, { floor, isResumed: true })).rejects.toThrow(
      'stays down for',
    );
    expect([stand.up, units.starts]).toEqual([false, 0]);
    await clock.sleep(twoMinutes);
    await harness.activate(driver, { floor, isResumed: true });
    expect(stand.up).toBe(true);
  });
});

describe('a node with distinct keys that gets a new term after a power cut', () => {
  const firstDuty = (): number | undefined => harness.chain.voted.at(0)?.height;

  test('signs nothing up to the starting watermark', async () => {
    const { driver } = boot('distinct-keys', { witness: await witness() });
    await driver.demote(harness.never);
    const floor = harness.floor(20);
    await harness.activate(driver, { floor, isResumed: false });
    await harness.more('amber', 1);
    expect(firstDuty()).toBeGreaterThan(floor.slot);
  });
  test('stays down while the witness does not respond', async () => {
    const { driver, units } = boot('distinct-keys', { witness: 'http://127.0.0.1:9' });
    await driver.demote(harness.never);
    await expect(
      harness.activate(driver, { floor: harness.floor(1), isResumed: false }),
    ).rejects.toThrow('finality has not passed');
    expect(units.starts).toBe(0);
  });
  test('without a witness, waits from the start of the term, not of the guard', async () => {
    const { driver, units } = boot('distinct-keys');
    await driver.demote(harness.never);
    await clock.sleep(durationMs(twoMinutes + 10_000));
    const activation = { key: harness.key(), floor: harness.floor(10), isResumed: false };
    await expect(driver.activate(activation, harness.never)).rejects.toThrow('stays down for');
    expect(units.starts).toBe(0);
    await clock.sleep(twoMinutes);
    await harness.until(() => harness.chain.height > activation.floor.slot);
    await driver.activate(activation, harness.never);
    await harness.more('amber', 1);
    expect(firstDuty()).toBeGreaterThan(activation.floor.slot);
  });
  test('without a witness, waits again if the chain is still below the starting watermark', async () => {
    const { driver, stand, units } = boot('distinct-keys');
    await driver.demote(harness.never);
    const activate = (): Promise<void> =>
      harness.activate(driver, { floor: { kind: 'slot', slot: 1e6 } });
    await expect(activate()).rejects.toThrow('stays down for');
    await clock.sleep(twoMinutes);
    await activate();
    expect((await driver.health(true, harness.never)).stalled).toBe(true);
    await driver.demote(harness.never);
    await expect(activate()).rejects.toThrow('stays down for');
    expect([stand.up, units.starts]).toEqual([false, 1]);
  });
  test.each([
    [1e6, true],
    [0, false],
  ])('an adopted node with the starting watermark %i must stop: %s', async (slot, mustStop) => {
    const { driver, units } = boot('distinct-keys');
    await units.start('polkadot.service');
    await harness.until(() => harness.chain.height > 0);
    const { run } = await new UnitMonitor(units, 'polkadot.service', clock).read();
    driver.inherit?.({ kind: 'signing', term: term.parse(2), run });
    driver.onAdopted?.({ kind: 'slot', slot });
    expect((await driver.health(true, harness.never)).stalled === true).toBe(mustStop);
  });
  test('is stopped until the starting watermark has passed, if systemd started it at boot', async () => {
    const { driver, stand, units } = boot('distinct-keys', { witness: await witness() });
    await driver.demote(harness.never);
    await units.start('polkadot.service');
    await expect(
      harness.activate(driver, { floor: harness.floor(1e6), isResumed: false }),
    ).rejects.toThrow('finality has not passed');
    expect(stand.up).toBe(false);
  });
});

describe('a node with registered keys that is started while the gate is closed', () => {
  test('is stopped right after a boot', async () => {
    const { driver, stand, units } = boot('distinct-keys');
    await driver.demote(harness.never);
    await units.start('polkadot.service');
    expect(await driver.health(false, harness.never)).toMatchObject({
      distress: { code: 'StoppedWithKeys' },
      client: { mayHaveKey: true },
    });
    await driver.demote(harness.never);
    expect(stand.up).toBe(false);
  });
});

test('insert-key does not start a node whose keystore is on disk', async () => {
  const { driver, units } = boot('insert-key', { execStart: 'polkadot --validator' });
  await driver.demote(harness.never);
  await expect(harness.activate(driver, { floor: harness.floor(20) })).rejects.toThrow(
    '--keystore-path',
  );
  expect(units.starts).toBe(0);
});

describe('a node that is down when its guard starts, and was never activated', () => {
  test('stays down if its keys are registered, and reports that', async () => {
    const life = boot('distinct-keys');
    await life.driver.demote(harness.never);
    await startIfAllowed(life);
    expect([life.stand.up, life.units.starts, harness.chain.bitfields]).toEqual([false, 0, []]);
    expect((await life.driver.health(false, harness.never)).distress?.code).toBe('NodeKeptDown');
  });
  test('stays down if its keystore is not in memory', async () => {
    const life = boot('insert-key', { execStart: 'polkadot --validator' });
    await life.driver.demote(harness.never);
    await startIfAllowed(life);
    expect(life.units.starts).toBe(0);
  });
  test.each(['by what it saw before the reboot', 'by a witness'])(
    'starts as a standby if its keys are not registered, %s',
    async (how) => {
      const before = boot('distinct-keys', { name: 'birch' });
      await before.units.start('polkadot.service');
      await before.driver.demote(harness.never);
      expect(before.stand.up).toBe(true);
      await before.stand.stop();
      if (how === 'by a witness') {
        vi.spyOn(clock, 'epochMs').mockReturnValue(epochMs(clock.epochMs() + 86_400_000));
      }
      const life = boot('distinct-keys', {
        name: 'birch',
        ...(how === 'by a witness' ? { witness: await witness() } : {}),
      });
      await life.driver.demote(harness.never);
      await startIfAllowed(life);
      expect(life.stand.up).toBe(true);
    },
  );
});
