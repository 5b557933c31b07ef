import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { timing } from '../../../core/safety/timing.ts';
import { freePort } from '../../../local/loopback.ts';
import { makeBeaconState, serveBeacon } from '../../../test/support/chains/beacon.ts';
import { t } from '../../../test/support/core.ts';
import {
  makeBlockRequest,
  chainRoot,
  startingWatermark,
  folder,
  keyFile,
  publicKeys,
  makeSelectionRequest,
  useEthereumFolder,
  makeVoteRequest,
} from '../../../test/support/chains/ethereum.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import type { Driver } from '../../interface/node/driver.ts';
import { getNodeCode } from '../../registries/nodes.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { IdleClient } from '../../../test/support/systemd/node-units.ts';
import { waitFor, waitUntil } from '../../../test/support/wait.ts';
import { patientClock } from '../../../test/support/patient-clock.ts';

/** The guard as the signer, seen by a client on the node: over HTTP, on both holder and standby. */

useEthereumFolder();

const [first] = publicKeys;
const never = new AbortController().signal;
let port: number;
let stop: AbortController;
let running: Promise<void>;
let driver: Driver;
let maySign: boolean;
let validatorClient: IdleClient;
let beaconUrl: string;
let closeBeacon: () => Promise<void>;
const world = makeBeaconState();

const createDriver = async (chain: Record<string, unknown>): Promise<Driver> => {
  const make = await getNodeCode({ kind: 'ethereum' }).driver();
  const base = {
    kind: 'ethereum',
    publicKeys,
    genesisValidatorsRoot: chainRoot,
    slotsPerEpoch: 8,
    beacon: beaconUrl,
  };
  return make({
    config: {
      chain: { ...base, ...chain },
      unit: 'client.service',
      paths: { keyDir: join(folder, 'k'), stateDir: join(folder, 's') },
      timing: timing.parse({}),
    },
    state: new StateFile(join(folder, 's', 'watermark.json')),
    clock: patientClock,
    systemctl: validatorClient.units,
    maySign: () => maySign,
  });
};

const start = async (more: object = {}): Promise<void> => {
  driver = await createDriver({ mode: 'signer', signerPort: port, ...more });
  stop = new AbortController();
  running = driver.run(stop.signal);
  await driver.demote(never);
};

beforeEach(async () => {
  ({ url: beaconUrl, close: closeBeacon } = await serveBeacon(world));
  Object.assign(world, makeBeaconState());
  port = await freePort();
  maySign = true;
  validatorClient = new IdleClient('client.service');
  await start();
});
afterEach(async () => {
  stop.abort();
  await running;
  await closeBeacon();
});

const sign = async (body: unknown): Promise<number> =>
  (
    await fetch(`http://127.0.0.1:${port}/api/v1/eth2/sign/${first}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', connection: 'close' },
      body: JSON.stringify(body),
    })
  ).status;
const open = async (options = startingWatermark): Promise<void> => {
  driver.prepare(options, t(1));
  await driver.activate({ key: keyFile(), floor: options }, never);
};

describe('the gate', () => {
  test('a standby lists its keys and signs nothing', async () => {
    expect(await (await fetch(`http://127.0.0.1:${port}/api/v1/eth2/publicKeys`)).json()).toEqual(
      publicKeys,
    );
    for (const body of [makeVoteRequest(1, 3), makeBlockRequest(20), makeSelectionRequest(20)]) {
      expect(await sign(body)).toBe(412);
    }
    expect(await driver.watermark()).toBe(null);
  });
  test('opens, closes immediately, and reports the exact watermark', async () => {
    await open();
    expect(await sign(makeVoteRequest(1, 3))).toBe(200);
    expect(await sign(makeBlockRequest(27))).toBe(200);
    driver.closeGate();
    expect(await sign(makeVoteRequest(1, 4))).toBe(412);
    expect(await sign(makeSelectionRequest(30))).toBe(200);
    await driver.demote(never);
    expect(await sign(makeSelectionRequest(30))).toBe(412);
    expect(await driver.watermark()).toEqual({ kind: 'eip3076', slot: 27, source: 1, target: 3 });
  });
  test('is closed while the lease may have expired', async () => {
    await open();
    maySign = false;
    expect(await sign(makeVoteRequest(1, 3))).toBe(412);
  });
  test('a later term’s starting watermark holds, even after a restart of the guard', async () => {
    await open();
    expect(await sign(makeVoteRequest(1, 3))).toBe(200);
    await driver.demote(never);
    await open({ ...startingWatermark, source: 4, target: 6 });
    expect(await sign(makeVoteRequest(4, 6))).toBe(412);
    stop.abort();
    await running;
    await start();
    await open();
    expect(await sign(makeVoteRequest(4, 6))).toBe(412);
    world.head = 56;
    expect(await sign(makeVoteRequest(4, 7))).toBe(200);
  });
});

describe('while the chain justifies no epoch', () => {
  const declaring = async (): Promise<void> => {
    stop.abort();
    await running;
    await start({ declareSource: true });
    await open();
    expect(await sign(makeVoteRequest(1, 4))).toBe(200);
  };
  const wantsReport = async (): Promise<unknown> => (await driver.health(true, never)).wantsReport;

  test('nothing is declared unless configured', async () => {
    await open();
    expect(await sign(makeVoteRequest(1, 4))).toBe(200);
    expect(driver.declare?.(t(1)).reportFields).toEqual({});
  });
  test('a higher source is refused as soon as the ceiling is put in a report', async () => {
    await declaring();
    expect(driver.declare?.(t(1)).reportFields).toEqual({ ceiling: { term: 1, source: 1 } });
    expect([await sign(makeVoteRequest(1, 5)), await sign(makeBlockRequest(41))]).toEqual([
      200, 200,
    ]);
    expect(await sign(makeVoteRequest(5, 6))).toBe(412);
  });
  test('the waiting vote is signed once the withdrawal is acknowledged', async () => {
    await declaring();
    driver.declare?.(t(1)).acknowledged();
    expect(await wantsReport()).toBeUndefined();
    const waiting = sign(makeVoteRequest(4, 5));
    await waitUntil(wantsReport);
    driver.declare?.(t(1)).acknowledged();
    expect(await waiting).toBe(200);
  });
});

describe('a lost history', () => {
  test('is reported, so the same term is not activated again', async () => {
    await open();
    expect(driver.lostWatermark()).toBe(false);
    rmSync(join(folder, 's', 'signed.jsonl'));
    expect(driver.lostWatermark()).toBe(true);
  });
  test('is also reported if only the watermark is lost', async () => {
    await open();
    rmSync(join(folder, 's', 'watermark.json'));
    expect(driver.lostWatermark()).toBe(true);
  });
});

test('a watermark of another kind activates nothing', () => {
  expect(() => {
    driver.prepare({ kind: 'slot', slot: 5 });
  }).toThrow();
});

describe('health', () => {
  test('is the beacon node’s', async () => {
    expect(await driver.health(false, never)).toEqual({ synced: true, height: 40, distress: null });
    Object.assign(world, { health: 206 });
    expect((await driver.health(false, never)).synced).toBe(false);
    await closeBeacon();
    expect(await driver.health(false, never)).toEqual({
      synced: false,
      height: null,
      distress: {
        code: 'ValidatorDown',
        message: expect.stringMatching(/127\.0\.0\.1:\d+/) as string,
      },
    });
  });
});

describe('the configuration', () => {
  test.each([
    [{ mode: 'signer' }, 'chain.signerPort'],
    [{ mode: 'keymanager' }, 'chain.keymanager'],
  ])('%o is incomplete', async (chain, field) => {
    await expect(createDriver(chain)).rejects.toThrow(wording(field));
  });
});

test('a standby reports a validator client that is down', async () => {
  await validatorClient.units.stop('client.service');
  await waitFor(async () => {
    expect((await driver.health(false, never)).distress?.message).toEqual(
      wording('systemctl start client.service'),
    );
  });
});

test('a crashed validator client is restarted', async () => {
  validatorClient.crash();
  await waitFor(() => expect(validatorClient.up).toBe(true));
});
