import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { PolkadotNode } from '../../../chains/polkadot/config.ts';
import { PolkadotDriver } from '../../../chains/polkadot/driver.ts';
import { type RpcCall, callRpc } from '../../../chains/rpc.ts';
import { durationMs, monotonicMs, type Clock } from '../../../core/safety/time.ts';
import { type PolkadotNodeStandIn, sessionKeysOf } from './fakes/polkadot/server.ts';
import type { NodeUnits } from './fakes/units.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import { unitsOf } from './bench.ts';
import { PolkadotBench } from './polkadot.ts';

/**
 * A machine loses its power and comes back in the same term; and one whose guard was never opened.
 */

let made: PolkadotBench;
beforeEach(() => {
  made = new PolkadotBench();
  made.chain.run(systemClock, 20);
});
afterEach(() => made.close());

const floor = { kind: 'slot', slot: 0 } as const;

/** Its waits are a hundred times as short. */
const fast: Clock = {
  epochMs: () => systemClock.epochMs(),
  monotonicMs: () => monotonicMs(systemClock.monotonicMs() * 100),
  sleep: (length, signal) => systemClock.sleep(length, signal),
  timeout: (length) => systemClock.timeout(length),
};

interface Life {
  readonly driver: PolkadotDriver;
  readonly stand: PolkadotNodeStandIn;
  readonly units: NodeUnits;
}

/** Finality stands still while this is set. */
let frozen: string | null = null;
const ask: RpcCall = async (url, call, signal) =>
  call.method === 'chain_getFinalizedHead' && frozen !== null ? frozen : callRpc(url, call, signal);
const freeze = async (url: string): Promise<void> => {
  frozen = String(await callRpc(url, { method: 'chain_getFinalizedHead', params: [] }, made.never));
};
beforeEach(() => {
  frozen = null;
});

/** A new guard on this machine, whose node is down; what lay in memory is gone. */
const boot = (
  mode: PolkadotNode['mode'],
  of: {
    name?: string;
    witness?: string;
    clock?: Clock;
    execStart?: string;
    stand?: PolkadotNodeStandIn;
  } = {},
): Life => {
  const { name = 'amber' } = of;
  const keyDir = join(made.root, name, 'run');
  const keystore = mode === 'insert-key' ? keyDir : join(made.root, name, 'keystore');
  const keys = mode === 'insert-key' ? made.keys : sessionKeysOf(name);
  const stand = of.stand ?? made.chain.node({ name, keystore });
  if (mode === 'distinct-keys') {
    stand.keep('gran', keys.grandpa);
    stand.keep('babe', keys.babe);
  }
  const node = {
    kind: 'polkadot' as const,
    mode,
    stash: made.chain.stash,
    sessionKeys: keys.all,
    babeKey: keys.babe,
    rpc: 'http://127.0.0.1:9',
    ...(of.witness === undefined ? {} : { witness: of.witness }),
  };
  const units = unitsOf('polkadot.service', stand, node);
  units.properties['ExecStart'] = of.execStart ?? `polkadot --validator --keystore-path ${keyDir}`;
  const driver = new PolkadotDriver({
    unit: 'polkadot.service',
    stopMs: durationMs(1_000),
    paths: { keyDir, stateDir: join(made.root, name, 'state') },
    clock: of.clock ?? systemClock,
    units,
    run: runCommand,
    clearWatermark: () => undefined,
    chain: node,
    call: ask,
  });
  return { driver, stand, units };
};

/** Another node of the chain, which signs nothing. */
const witness = async (): Promise<string> => {
  const stand = made.chain.node({ name: 'witness', keystore: join(made.root, 'witness') });
  await stand.start();
  return stand.url;
};

/** What the guard does beside, for some time. */
const keptFor = async ({ driver }: Life, lengthMs: number): Promise<void> => {
  const ending = new AbortController();
  const running = driver.run(ending.signal);
  await systemClock.sleep(durationMs(lengthMs));
  ending.abort();
  await running;
};

describe('a node that voted in this term before its power went', () => {
  test('with keys that move, votes once finality has passed the head of then', async () => {
    const { driver, stand } = boot('insert-key');
    await driver.demote(made.never);
    await stand.start();
    const after = boot('insert-key', { stand });
    await after.units.start('polkadot.service');
    const head = made.chain.height;
    await after.driver.activate({ key: made.key(), floor, isResumed: true }, made.never);
    await made.more('amber', 1);
    expect(made.chain.authored.at(0)?.height).toBeGreaterThan(head + 10);
  });
  test('with keys that move, goes on at once when only its guard was restarted', async () => {
    const { driver, stand, units } = boot('insert-key');
    await units.start('polkadot.service');
    await driver.activate({ key: made.key(), floor, isResumed: false }, made.never);
    const after = boot('insert-key', { stand, clock: fast });
    await after.units.start('polkadot.service');
    Object.assign(after.units, { isDown: async () => !stand.up });
    await after.driver.demote(made.never);
    await freeze(stand.url);
    await after.driver.activate({ key: made.key(), floor, isResumed: true }, made.never);
    expect(stand.keys.size).toBe(2);
  });
  test('votes for nothing while the chain finalises nothing, however often it is tried', async () => {
    const { driver, stand, units } = boot('insert-key', { clock: fast });
    await units.start('polkadot.service');
    await freeze(stand.url);
    for (const tries of [1, 2, 3]) {
      await expect(
        driver.activate({ key: made.key(), floor, isResumed: true }, made.never),
        String(tries),
      ).rejects.toThrow('finality has not passed');
    }
    expect(stand.keys.size).toBe(0);
    // A term that begins has the floor of its lease alone.
    frozen = null;
    await driver.activate({ key: made.key(), floor, isResumed: false }, made.never);
  });
  test('with keys of its own, stays down until another node shows that finality has passed', async () => {
    const url = await witness();
    const { driver, stand, units } = boot('distinct-keys', { clock: fast, witness: url });
    await driver.demote(made.never);
    await freeze(url);
    await expect(
      driver.activate({ key: made.key(), floor, isResumed: true }, made.never),
    ).rejects.toThrow('finality has not passed');
    expect([stand.up, units.starts]).toEqual([false, 0]);
    frozen = null;
    await driver.activate({ key: made.key(), floor, isResumed: true }, made.never);
    expect(stand.up).toBe(true);
  });
  test('without a witness it rests for two minutes', async () => {
    const { driver, stand, units } = boot('distinct-keys', { clock: fast });
    await driver.demote(made.never);
    await expect(
      driver.activate({ key: made.key(), floor, isResumed: true }, made.never),
    ).rejects.toThrow('rests for');
    expect([stand.up, units.starts]).toEqual([false, 0]);
    await systemClock.sleep(durationMs(1_200));
    await driver.activate({ key: made.key(), floor, isResumed: true }, made.never);
    expect(stand.up).toBe(true);
  });
});

describe('a node with keys of its own that gets a new term after a power cut', () => {
  const firstDuty = (): number | undefined => made.chain.voted.at(0)?.height;

  test('signs nothing up to the floor', async () => {
    const { driver } = boot('distinct-keys', { witness: await witness() });
    await driver.demote(made.never);
    const floor = made.floor(20);
    await driver.activate({ key: made.key(), floor, isResumed: false }, made.never);
    await made.more('amber', 1);
    expect(firstDuty()).toBeGreaterThan(floor.slot);
  });
  test('stays down while the witness does not answer', async () => {
    const { driver, units } = boot('distinct-keys', { clock: fast, witness: 'http://127.0.0.1:9' });
    await driver.demote(made.never);
    await expect(
      driver.activate({ key: made.key(), floor: made.floor(1), isResumed: false }, made.never),
    ).rejects.toThrow('finality has not passed');
    expect(units.starts).toBe(0);
  });
  test('without a witness it rests from the start of the term, not of the guard', async () => {
    const { driver, units } = boot('distinct-keys', { clock: fast });
    await driver.demote(made.never);
    await systemClock.sleep(durationMs(1_300));
    const activation = { key: made.key(), floor: made.floor(10), isResumed: false };
    await expect(driver.activate(activation, made.never)).rejects.toThrow('rests for');
    expect(units.starts).toBe(0);
    await systemClock.sleep(durationMs(1_200));
    await made.until(() => made.chain.height > activation.floor.slot);
    await driver.activate(activation, made.never);
    await made.more('amber', 1);
    expect(firstDuty()).toBeGreaterThan(activation.floor.slot);
  });
  test('without a witness it rests again if the chain is still below the floor', async () => {
    const { driver, stand, units } = boot('distinct-keys', { clock: fast });
    await driver.demote(made.never);
    const activate = (): Promise<void> =>
      driver.activate({ key: made.key(), floor: { kind: 'slot', slot: 1e6 } }, made.never);
    await expect(activate()).rejects.toThrow('rests for');
    await systemClock.sleep(durationMs(1_200));
    await expect(activate()).rejects.toThrow('the chain has not passed 1000000');
    await expect(activate()).rejects.toThrow('rests for');
    expect([stand.up, units.starts]).toEqual([false, 1]);
  });
  test('is stopped until the floor has passed if systemd started it at boot', async () => {
    const { driver, stand, units } = boot('distinct-keys', {
      clock: fast,
      witness: await witness(),
    });
    await driver.demote(made.never);
    await units.start('polkadot.service');
    await expect(
      driver.activate({ key: made.key(), floor: made.floor(1e6), isResumed: false }, made.never),
    ).rejects.toThrow('finality has not passed');
    expect(stand.up).toBe(false);
  });
  test('reopens at once after the guard has seen finality pass the floor', async () => {
    const { driver, stand, units } = boot('distinct-keys');
    await units.start('polkadot.service');
    const floor = made.floor(2);
    await made.until(() => made.chain.height > floor.slot + 2);
    await driver.demote(made.never);
    expect(stand.up).toBe(false);
    await driver.activate({ key: made.key(), floor, isResumed: true }, made.never);
    expect(stand.up).toBe(true);
  });
});

describe('a node whose keys the chain names, started behind a closed gate', () => {
  test('is stopped right after a boot', async () => {
    const { driver, stand, units } = boot('distinct-keys');
    await driver.demote(made.never);
    await units.start('polkadot.service');
    expect((await driver.health(false, made.never)).distress?.code).toBe('NodeKeptDown');
    expect(stand.up).toBe(false);
  });
  test('may run once it has rested, so that it can become a ready standby', async () => {
    const { driver, stand, units } = boot('distinct-keys', { clock: fast });
    await driver.demote(made.never);
    await systemClock.sleep(durationMs(1_300));
    await units.start('polkadot.service');
    expect(await driver.health(false, made.never)).toMatchObject({ synced: true, distress: null });
    expect(stand.up).toBe(true);
  });
});

test('insert-key does not start a node whose keystore is on disk', async () => {
  const { driver, units } = boot('insert-key', { execStart: 'polkadot --validator' });
  await driver.demote(made.never);
  await expect(
    driver.activate({ key: made.key(), floor: made.floor(20) }, made.never),
  ).rejects.toThrow('--keystore-path');
  expect(units.starts).toBe(0);
});

describe('a node that is down when its guard starts, and whose guard was never opened', () => {
  test('stays down when the chain names its keys, and says so', async () => {
    const life = boot('distinct-keys');
    await life.driver.demote(made.never);
    await keptFor(life, 2_500);
    expect([life.stand.up, life.units.starts, made.chain.authored]).toEqual([false, 0, []]);
    expect((await life.driver.health(false, made.never)).distress?.code).toBe('NodeKeptDown');
  });
  test('stays down when its keys lie elsewhere than in memory', async () => {
    const life = boot('insert-key', { execStart: 'polkadot --validator' });
    await life.driver.demote(made.never);
    await keptFor(life, 2_500);
    expect(life.units.starts).toBe(0);
  });
  test.each(['by what it saw before the reboot', 'by a witness'])(
    'comes up as a standby when the chain names its keys nowhere, %s',
    async (how) => {
      const before = boot('distinct-keys', { name: 'birch' });
      if (how !== 'by a witness') {
        await before.units.start('polkadot.service');
        await before.driver.demote(made.never);
        expect(before.stand.up).toBe(true);
        await before.stand.stop();
      }
      const life = boot('distinct-keys', {
        name: 'birch',
        ...(how === 'by a witness' ? { witness: await witness() } : {}),
      });
      await life.driver.demote(made.never);
      await keptFor(life, 1_500);
      expect(life.stand.up).toBe(true);
    },
  );
});
