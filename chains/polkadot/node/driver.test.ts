import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { NodeUnits } from '../../../test/support/systemd/node-units.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { createPolkadotDriver } from './driver.ts';
import type { Driver } from '../../interface/node/driver.ts';
import { toPlainLaunch } from '../../../test/support/guard/plain-launch.ts';

/**
 * A node with its own keys that is down and cannot be queried: whether and when its guard starts
 * it.
 */

let root = '';
beforeEach(() => {
  root = tempDirForTest('dot-');
});

const hash = `0x${'12'.repeat(32)}`;
const never = new AbortController().signal;

const startGuard = (
  node: { mode?: 'insert-key'; replies?: Record<string, unknown> } = {},
): { driver: Driver; units: NodeUnits; clock: VirtualClock } => {
  const clock = new VirtualClock();
  const machine = {
    up: false,
    start: async () => {
      machine.up = true;
    },
    stop: async () => {
      machine.up = false;
    },
  };
  const units = new NodeUnits('polkadot.service', machine);
  const driver = createPolkadotDriver({
    unit: 'polkadot.service',
    stopMs: durationMs(3_000),
    paths: { keyDir: join(root, 'run'), stateDir: join(root, 'state') },
    clock,
    units,
    run: async () => ({ exitCode: 1, stdout: '' }),
    clearWatermark: () => undefined,
    readLaunch: async () => toPlainLaunch('polkadot --validator'),
    startsWithoutKey: () => true,
    call: async (_, { method }) => {
      if (node.replies && method in node.replies) return node.replies[method];
      throw new Error('nobody answers');
    },
    chain: {
      kind: 'polkadot',
      mode: node.mode ?? 'distinct-keys',
      stash: hash,
      sessionKeys: `0x${'12'.repeat(64)}`,
      babeKey: hash,
      rpc: 'http://127.0.0.1:9',
    },
  });
  return { driver, units, clock };
};

test('session keys that the operator rotated into the keystore survive a demotion', async () => {
  const { driver, clock } = startGuard({ mode: 'insert-key' });
  const file = join(root, 'run', `62616265${'34'.repeat(32)}`);
  writeFileSync(file, '"new phrase"');
  await clock.run(driver.demote(never));
  expect(readdirSync(join(root, 'run'))).toEqual([]);
  expect(readFileSync(join(root, 'state/set-aside/1', file), 'utf8')).toBe('"new phrase"');
});

test('a guard that was never activated does not start it', async () => {
  const { driver, clock } = startGuard();
  await clock.run(driver.demote(never));
  expect((await driver.health(false, never)).client?.mayStart).toBe(false);
});

test.each([
  [true, 0],
  [false, 1],
])('resumed term: %s; starts within half a minute: %i', async (isResumed, starts) => {
  const { driver, units, clock } = startGuard();
  await clock.run(driver.demote(never));
  const activation = {
    key: Buffer.from('{}'),
    floor: { kind: 'slot', slot: 0 },
    isResumed,
  } as const;
  await Promise.allSettled([clock.run(driver.activate(activation, never))]);
  expect(units.starts).toBe(starts);
});

test('a new term does not start it below the starting watermark', async () => {
  const { driver, units, clock } = startGuard();
  await clock.run(driver.demote(never));
  const floor = { kind: 'slot', slot: 50 } as const;
  await expect(
    clock.run(driver.activate({ key: Buffer.from('{}'), floor, isResumed: false }, never)),
  ).rejects.toThrow();
  expect(units.starts).toBe(0);
});

test.each([
  ['Full', ['--validator']],
  ['Authority', ['--keystore-path']],
])('a standby with the role %s reports what an activation would refuse', async (role, data) => {
  const replies = {
    system_health: { peers: 1, isSyncing: false, shouldHavePeers: true },
    system_nodeRoles: [role],
    chain_getHeader: { number: '0x10', parentHash: hash, digest: { logs: [] } },
    author_hasSessionKeys: false,
  };
  const { driver } = startGuard({ mode: 'insert-key', replies });
  expect((await driver.health(false, never)).distress?.message).toEqual(wording(...data));
});
