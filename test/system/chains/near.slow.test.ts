import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { base58, fromBase58 } from '../../../chains/shared/keys/base58.ts';
import type { Driver } from '../../../chains/interface/node/driver.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { toPrivateKey, getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import { NearHarness, createPair, blockMs } from './near.ts';
import { testScenarios } from './scenarios.ts';
import { clock, useVirtualTime } from '../../support/virtual-time.ts';

/** The NEAR driver against a chain that detects two producers. */

useVirtualTime();

let harness: NearHarness;
beforeEach(() => {
  harness = new NearHarness();
  harness.chain.run(clock, blockMs);
});
afterEach(() => harness.close());

const low = { kind: 'slot', slot: 0 } as const;

testScenarios(() => createPair(harness));

describe('activation', () => {
  test('writes the key for its owner only and sends SIGHUP, and neard confirms its role', async () => {
    const { driver, keyDir, units } = await harness.side('amber');
    const asDriver: Driver = driver;
    asDriver.prepare(low);
    await harness.activate(driver);
    expect(statSync(join(keyDir, 'validator_key.json')).mode & 0o777).toBe(0o400);
    expect(await driver.health(true, harness.never)).toMatchObject({
      synced: true,
      distress: null,
    });
    expect([units.starts, await driver.watermark(), driver.lostWatermark()]).toEqual([
      0,
      null,
      false,
    ]);
  });
  test('a neard that misses SIGHUP is restarted', async () => {
    const { driver, stand, units } = await harness.side('amber');
    stand.deaf = true;
    await harness.activate(driver);
    expect([stand.signer?.account_id, units.starts]).toEqual([harness.chain.account, 1]);
  });
  test('nothing is signed up to the starting watermark', async () => {
    const { driver } = await harness.side('birch');
    const floor = harness.floor(60);
    await harness.activate(driver, { floor });
    await harness.more('birch', 1);
    expect(harness.chain.produced.at(0)?.height).toBeGreaterThan(floor.slot);
  });
  test('in a resumed term, no height is signed that may have been signed before', async () => {
    const { driver } = await harness.side('amber');
    const head = harness.chain.height;
    await harness.activate(driver, { isResumed: true });
    await harness.more('amber', 1);
    expect(harness.chain.produced.at(0)?.height).toBeGreaterThan(head + 30);
  });
  const otherSeed = Buffer.alloc(32, 7);
  const otherPublic = getRawPublicKey(toPrivateKey(otherSeed));
  const key = (overrides: object): Buffer =>
    Buffer.from(JSON.stringify({ ...harness.chain.key, ...overrides }));
  test.each<[string, () => Buffer, string]>([
    [
      'of another account',
      () => key({ account_id: 'birch.poolv1.near' }),
      'KeyInvalid: the key belongs to birch.poolv1.near',
    ],
    [
      'of another key',
      () => key({ public_key: 'ed25519:9BQxKLV1Yrd6gSwwPzGZ2oSmwJmPRcTvTKMMB9XVLDhs' }),
      'KeyInvalid: the key belongs to amber',
    ],
    [
      'with the secret of another validator',
      () => key({ secret_key: `ed25519:${base58(Buffer.concat([otherSeed, otherPublic]))}` }),
      'KeyInvalid: public_key does not belong to secret_key',
    ],
    [
      'whose secret ends in this public key but has another seed',
      () => {
        const own = fromBase58(harness.chain.key.public_key.slice('ed25519:'.length));
        return key({ secret_key: `ed25519:${base58(Buffer.concat([otherSeed, own]))}` });
      },
      'KeyInvalid: public_key does not belong to secret_key',
    ],
    ['without a secret', () => key({ secret_key: undefined }), 'KeyInvalid: secret_key'],
    ['that is none', () => Buffer.from('{}'), 'not a validator_key.json'],
    ['that is no JSON', () => Buffer.from('x'), 'not JSON'],
  ])('a key %s is not written', async (_, bad, message) => {
    const { driver, keyDir } = await harness.side('amber');
    await expect(harness.activate(driver, { key: bad() })).rejects.toThrow(message);
    expect(readdirSync(keyDir)).toEqual([]);
  });
  test.each<[string, () => Buffer]>([
    [
      'with private_key',
      () => key({ secret_key: undefined, private_key: harness.chain.key.secret_key }),
    ],
    ['with an unknown field', () => key({ seed_phrase_hd_path: "m/44'/397'/0'" })],
    ['in UTF-16', () => Buffer.from(`\uFEFF${harness.key().toString()}\r\n`, 'utf16le')],
  ])('a key file that was sealed unparsed signs: %s', async (_, sealed) => {
    const { driver } = await harness.side('amber');
    await harness.activate(driver, { key: sealed() });
    await harness.more('amber', 1);
    expect(await driver.health(true, harness.never)).toMatchObject({ distress: null });
  });
  test('a node that is syncing, or is closed while it waits, gets no key', async () => {
    const { driver, stand, keyDir } = await harness.side('amber');
    stand.syncing = true;
    const activating = harness.activate(driver);
    void clock.sleep(durationMs(300)).then(() => driver.closeGate());
    await expect(activating).rejects.toThrow('the gate closed before the activation finished');
    expect(existsSync(join(keyDir, 'validator_key.json'))).toBe(false);
  });
  test('a neard configured with another key file is refused', async () => {
    const { driver, keyDir } = await harness.side('amber', { keyFile: 'validator_key.json' });
    await expect(harness.activate(driver)).rejects.toThrow(
      'GuardRefused: validator_key_file in config.json',
    );
    expect(readdirSync(keyDir)).toEqual([]);
  });
});

describe('demotion', () => {
  test('removes the key and leaves neard running', async () => {
    const { driver, stand, units, keyDir } = await harness.side('amber');
    await harness.activate(driver);
    await driver.demote(harness.never);
    expect([stand.up, stand.signer, units.starts, readdirSync(keyDir)]).toEqual([
      true,
      null,
      0,
      [],
    ]);
    expect(await driver.health(false, harness.never)).toMatchObject({ distress: null });
  });
  test.each(['sticky', 'deaf'] as const)(
    'a neard that stays a validator (%s) is restarted without its key: nearcore#11995',
    async (how) => {
      const { driver, stand, units } = await harness.side('amber', { stopMs: 1_500 });
      await harness.activate(driver);
      await harness.more('amber', 2);
      stand[how] = true;
      await driver.demote(harness.never);
      expect([stand.up, await harness.mayStart(driver)]).toEqual([false, true]);
      await driver.start();
      expect([stand.up, stand.signer, units.starts]).toEqual([true, null, 1]);
    },
  );
  test('a neard with its own key stays down, because a restart would make it a validator again', async () => {
    const { driver, stand, units } = await harness.side('amber', {
      stopMs: 1_500,
      keyFile: 'validator_key.json',
    });
    writeFileSync(join(stand.home, 'validator_key.json'), harness.key());
    await stand.hangUp();
    expect((await driver.health(false, harness.never)).distress?.code).toBe('ValidatorUnasked');
    await driver.demote(harness.never);
    expect([stand.up, units.starts, await harness.mayStart(driver)]).toEqual([false, 0, false]);
  });
  test('fails if nothing can be verified', async () => {
    const { driver, stand, units } = await harness.side('amber', { stopMs: 600 });
    await harness.activate(driver);
    Object.assign(stand, { deaf: true });
    units.silent = true;
    await expect(driver.demote(harness.never)).rejects.toThrow('neard.service did not stop');
  });
  test('a unit that is down is not a validator, and one that lost its key is reported', async () => {
    const { driver, stand } = await harness.side('amber');
    await harness.activate(driver);
    stand.signer = null;
    expect(await driver.health(true, harness.never)).toMatchObject({
      stalled: true,
      distress: { code: 'ValidatorLost' },
    });
    await stand.stop();
    expect((await driver.health(true, harness.never)).distress).toEqual({
      code: 'ValidatorDown',
      kind: 'interrupted',
      message: expect.stringContaining('systemctl start neard.service') as string,
    });
    await driver.demote(harness.never);
  });
});

describe('planned work', () => {
  test('restarts once at the start of the longest window, and the guard then clears the height', async () => {
    const { driver, stand, units } = await harness.side('amber');
    await harness.activate(driver);
    await driver.health(true, harness.never);
    const { height } = harness.chain;
    harness.chain.windows = [
      [height - 500, height + 5],
      [height + 20, height + 90],
      [height + 60, height + 300],
    ];
    expect(await driver.restartQuietly(harness.never)).toContain(
      `neard will shut down at height ${height + 60} (head `,
    );
    expect(stand.config).toMatchObject({
      expected_shutdown: height + 60,
      genesis_file: 'genesis.json',
    });
    await harness.until(() => !stand.up);
    expect(harness.chain.height).toBeGreaterThanOrEqual(height + 60);
    units.hasCrashed = true;
    expect(await harness.mayStart(driver, true)).toBe(true);
    await driver.start();
    expect(stand.signer).not.toBe(null);
    const { starts } = units;
    await clock.sleep(durationMs(1_300));
    expect([stand.up, units.starts, stand.config.expected_shutdown]).toEqual([true, starts, null]);
  });
  test('changes nothing without a long enough window, and can be cancelled', async () => {
    const { driver, stand } = await harness.side('amber');
    harness.chain.windows = [[harness.chain.height + 500, harness.chain.height + 505]];
    await expect(driver.restartQuietly(harness.never)).rejects.toThrow(
      'the longest maintenance window of this epoch has 5 blocks, but a restart needs 200',
    );
    expect(stand.config.expected_shutdown).toBe(null);
    harness.chain.windows = [[harness.chain.height + 5_000, harness.chain.height + 5_500]];
    await driver.restartQuietly(harness.never);
    expect(stand.config.expected_shutdown).toBeGreaterThan(5_000);
    expect(await driver.cancelRestart()).toBe('The planned restart of neard is cancelled.');
    expect(stand.config.expected_shutdown).toBe(null);
    await stand.stop();
    await expect(driver.cancelRestart()).rejects.toThrow(
      'the guard could not send SIGHUP to neard',
    );
  });
});
