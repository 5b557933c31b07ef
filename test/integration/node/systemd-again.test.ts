import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import type { Activation } from '../../../chains/interface/node/driver.ts';
import { node } from '../../../chains/systemd/config.ts';
import { SystemdDriver } from '../../../chains/systemd/node/driver.ts';
import { StateFile } from '../../../chains/shared/signer/watermark-file.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { timing } from '../../../core/safety/timing.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { wording } from '../../support/message-matchers.ts';
import { NodeUnits } from '../../support/systemd/node-units.ts';
import { clock, useVirtualTime } from '../../support/virtual-time.ts';

/**
 * A generic daemon that signed in this term before its guard restarted: it waits, and then starts
 * above every duty that it may have signed.
 */

useVirtualTime();

let root = '';
beforeEach(() => {
  root = tempDirForTest('sd-');
});

const never = new AbortController().signal;
const startingWatermark = { kind: 'slot', slot: 7 } as const;
const keyDir = (): string => join(root, 'run');

const createDriver = (
  restMs: number,
  watermark: string | null = null,
  containerUid?: number,
): { driver: SystemdDriver; units: NodeUnits } => {
  const machine = {
    up: false,
    start: async () => {
      machine.up = true;
    },
    stop: async () => {
      machine.up = false;
    },
  };
  const units = new NodeUnits('v.service', machine);
  const chain = node.parse({
    kind: 'systemd',
    healthCommand: ['echo', '{"synced":true,"height":90}'],
    readinessCommand: ['true'],
    watermarkCommand: watermark === null ? null : ['echo', watermark],
    stateCheckCommand: null,
    restMs,
  });
  const driver = new SystemdDriver({
    config: {
      chain,
      unit: 'v.service',
      paths: { keyDir: keyDir(), stateDir: join(root, 'state') },
      timing: timing.parse({}),
    },
    state: new StateFile(join(root, 'state', 'watermark.json')),
    clock,
    systemctl: units,
    containerUid: async () => containerUid,
  });
  return { driver, units };
};
const makeActivation = (again: boolean): Activation => ({
  key: Buffer.from('k'),
  floor: startingWatermark,
  isResumed: again,
});
const readGivenWatermark = (): unknown =>
  JSON.parse(readFileSync(join(keyDir(), 'watermark.json'), 'utf8'));

const ownUid = process.getuid?.();

// Only root can give a file away.
test.runIf(ownUid === 0).each([
  ['its user', undefined, 65_534],
  ['root, if it starts a container', 0, 0],
])('the key of a unit with User= belongs to %s', async (_, containerUid, owner) => {
  const { driver, units } = createDriver(0, null, containerUid);
  units.settings['User'] = 'nobody';
  await driver.activate(makeActivation(false), never);
  const files = ['', 'key', 'watermark.json'].map((name) => statSync(join(keyDir(), name)));
  expect(files.map(({ uid, mode }) => [uid, mode & 0o077])).toEqual(files.map(() => [owner, 0]));
  await driver.demote();
  expect(statSync(keyDir()).uid).toBe(0);
});

test('waits for the configured time, but not at the start of a term', async () => {
  const { driver, units } = createDriver(600);
  const starting = driver.activate(makeActivation(true), never);
  await clock.sleep(durationMs(300));
  expect([units.starts, existsSync(join(keyDir(), 'key'))]).toEqual([0, false]);
  await starting;
  expect(units.starts).toBe(1);
  rmSync(keyDir(), { recursive: true });
  const fresh = createDriver(3_600_000);
  await fresh.driver.activate(makeActivation(false), never);
  expect(fresh.units.starts).toBe(1);
});

test.each([
  [null, 90],
  ['95', 95],
  ['41', 90],
])(
  'starts above all that it may have signed: it reports %s, and its node is at 90',
  async (own, slot) => {
    await createDriver(0, own).driver.activate(makeActivation(true), never);
    expect(readGivenWatermark()).toEqual({ kind: 'slot', slot });
  },
);

test('starts nothing if the gate closes during the wait', async () => {
  const { driver, units } = createDriver(3_600_000);
  const starting = driver.activate(makeActivation(true), never);
  starting.catch(() => undefined);
  await clock.sleep(durationMs(100));
  driver.closeGate();
  await expect(starting).rejects.toThrow(wording());
  expect(units.starts).toBe(0);
});
