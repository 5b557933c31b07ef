import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { polkadotHandOver } from '../../../chains/polkadot/node/hand-over.ts';
import { rules } from '../../../chains/polkadot/rules.ts';
import { callRpc } from '../../../chains/shared/rpc/rpc.ts';
import { createSessionKeys } from './fakes/polkadot/server.ts';
import { makeConfig } from '../../support/core.ts';
import { PolkadotHarness, createPair, blockMs } from './polkadot.ts';
import { testScenarios } from './scenarios.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { clock, useVirtualTime } from '../../support/virtual-time.ts';

/** The Polkadot driver in both modes, against a chain that detects one key on two nodes. */

useVirtualTime();

let harness: PolkadotHarness;
beforeEach(() => {
  harness = new PolkadotHarness();
  harness.chain.run(clock, blockMs);
});
afterEach(() => harness.close());

const low = { kind: 'slot', slot: 0 } as const;
const nothing = Buffer.from('{}');

testScenarios((isPlanned) => createPair(harness, isPlanned));

describe('distinct keys', () => {
  test('a holder reports that it lacks the active keys, until the chain has activated its own', async () => {
    const { driver, keys } = await harness.side('birch');
    driver.prepare(low);
    await harness.activate(driver, { key: nothing });
    expect((await driver.health(true, harness.never)).distress?.code).toBe('SessionKeysMissing');
    harness.chain.setKeys(keys);
    await harness.more('birch', 3);
    expect(await driver.health(true, harness.never)).toMatchObject({
      synced: true,
      distress: null,
    });
    expect([await driver.watermark(), driver.lostWatermark()]).toEqual([null, false]);
  });
  test('the chain accepts new keys only with the node’s proof for this stash', async () => {
    const { stand } = await harness.side('birch');
    const rotate = async (owner: string) => {
      const call = { method: 'author_rotateKeysWithOwner', params: [owner] };
      const rotated = (await callRpc(stand.url, call, harness.never)) as {
        keys: string;
        proof: string;
      };
      return { all: rotated.keys, proof: rotated.proof };
    };
    const ofAnother = await rotate(`0x${'11'.repeat(32)}`);
    const own = await rotate(harness.chain.stash);
    for (const wrong of [
      ofAnother,
      { ...own, proof: '0x' },
      { ...own, proof: harness.keys.proof },
    ]) {
      expect(() => harness.chain.setKeys(wrong)).toThrow('InvalidProof');
    }
    expect(harness.chain.next).toBe(harness.keys.all);
    harness.chain.setKeys(own);
    await harness.more('birch', 1);
    expect(harness.chain.current).toBe(own.all);
  });
  test('a node without --validator is not activated', async () => {
    const { driver, stand } = await harness.side('amber');
    stand.authority = false;
    await expect(harness.activate(driver, { key: nothing })).rejects.toThrow('--validator');
  });
  test('a node that is syncing keeps running, and is verified once it has caught up', async () => {
    const { driver, stand } = await harness.side('birch');
    stand.syncing = true;
    await harness.activate(driver, { key: nothing });
    stand.syncing = false;
    expect((await driver.health(true, harness.never)).distress?.code).toBe('SessionKeysMissing');
  });
  test('a node with registered keys is stopped, and one without stays up', async () => {
    const [amber, birch] = [await harness.side('amber'), await harness.side('birch')];
    await birch.driver.demote(harness.never);
    expect(birch.stand.up).toBe(true);
    await amber.driver.demote(harness.never);
    expect(amber.stand.up).toBe(false);
    await amber.driver.demote(harness.never);
  });
  test('a node is stopped while its keys are active, but not for keys that are only queued', async () => {
    const [amber, birch] = [
      await harness.side('amber', { stopMs: 1_000 }),
      await harness.side('birch', { stopMs: 1_000 }),
    ];
    await birch.driver.demote(harness.never);
    harness.chain.setKeys(birch.keys);
    await birch.driver.demote(harness.never);
    expect(birch.stand.up).toBe(true);
    await harness.until(
      () => harness.chain.queued === birch.keys.all && harness.chain.current === amber.keys.all,
    );
    await amber.driver.demote(harness.never);
    expect(amber.stand.up).toBe(false);
  });
  test('an unresponsive node is stopped, and demotion fails if nothing can be verified', async () => {
    const { driver, stand, units } = await harness.side('birch', { stopMs: 600 });
    stand.syncing = true;
    await driver.demote(harness.never);
    expect(stand.up).toBe(false);
    await stand.start();
    units.silent = true;
    await expect(driver.demote(harness.never)).rejects.toThrow('polkadot.service did not stop');
  });
});

test.each([
  ['amber', false],
  ['birch', true],
])('after a crash, the guard starts %s without a term: %s', async (name, isStarted) => {
  const { driver, stand } = await harness.side(name);
  await driver.health(false, harness.never);
  await stand.stop();
  await driver.start?.(harness.never);
  expect(stand.up).toBe(isStarted);
});

test.each([
  { name: 'amber', isUp: true, mayStart: false },
  { name: 'birch', isUp: true, mayStart: true },
  { name: 'birch', isUp: false, mayStart: false },
])(
  'after the hand-over of $name (up: $isUp), its guard starts it: $mayStart',
  async ({ name, isUp, mayStart }) => {
    const side = await harness.side(name);
    const config = {
      unit: 'polkadot.service',
      chain: { kind: 'polkadot', stash: harness.chain.stash, rpc: side.stand.url },
      paths: { keyDir: side.keyDir, stateDir: join(harness.root, name, 'state') },
    };
    if (!isUp) await side.stand.stop();
    const warning = await polkadotHandOver.beforeStop?.(config, clock);
    await side.stand.stop();
    expect([warning === null, await harness.mayStart(side.boot())]).toEqual([isUp, mayStart]);
  },
);

describe('insert-key', () => {
  const mode = 'insert-key' as const;
  test('inserts the keys into the in-memory keystore after the starting watermark, and removes them with the process', async () => {
    const { driver, keyDir, stand, units } = await harness.side('amber', { mode });
    const floor = harness.floor(20);
    await harness.activate(driver, { floor });
    await harness.more('amber', 1);
    expect(harness.chain.bitfields.at(0)?.height).toBeGreaterThan(floor.slot);
    expect(readdirSync(keyDir)).toHaveLength(6);
    expect(await driver.health(true, harness.never)).toMatchObject({
      synced: true,
      distress: null,
    });
    await driver.demote(harness.never);
    await driver.start?.(harness.never);
    expect([stand.up, stand.keys.size, readdirSync(keyDir), units.starts]).toEqual([
      true,
      0,
      [],
      1,
    ]);
    await driver.demote(harness.never);
    expect(units.starts).toBe(1);
  });
  const key = (
    change: (keys: { type: string; suri: string; public: string }[]) => unknown,
  ): Buffer => {
    const { keys } = JSON.parse(harness.key().toString()) as {
      keys: { type: string; suri: string; public: string }[];
    };
    return Buffer.from(JSON.stringify({ keys: change(keys) }));
  };
  test.each<[string, () => Buffer, string]>([
    ['that is no JSON', () => Buffer.from('x'), 'not JSON'],
    ['that is no list', () => nothing, 'not a list of entries with type, suri and public'],
    [
      'with a key too few',
      () => key((keys) => keys.slice(1)),
      'are not the session keys of this validator',
    ],
    ['that repeats one key', () => key(([item]) => [item, item]), 'are not the session keys'],
    [
      'of another validator',
      () => key(([item]) => [item, { type: 'babe', suri: '//x', public: `0x${'ab'.repeat(32)}` }]),
      'are not the session keys',
    ],
  ])('a key %s is not inserted', async (_, bad, message) => {
    const { driver, keyDir } = await harness.side('amber', { mode });
    await expect(harness.activate(driver, { key: bad() })).rejects.toThrow(message);
    expect(readdirSync(keyDir)).toEqual([]);
  });
  test("keys of another stash are not inserted, although the guard's file names them", async () => {
    const [other] = harness.chain.others;
    if (!other) throw new Error('the chain has no other validator');
    const { driver, keyDir } = await harness.side('amber', { mode, keys: other.keys });
    await expect(harness.activate(driver, { key: harness.key(other.keys) })).rejects.toThrow(
      `KeyInvalid: the sealed keys belong to the stash ${other.stash}`,
    );
    expect(readdirSync(keyDir)).toEqual([]);
  });
  test('the holder reactivates with its old keys after the stash has set new ones', async () => {
    const side = await harness.side('amber', { mode });
    await harness.activate(side.driver);
    harness.chain.setKeys(createSessionKeys('next'));
    const restarted = side.boot();
    await restarted.demote(harness.never);
    await restarted.start?.(harness.never);
    await harness.activate(restarted, { isResumed: true });
    expect(side.stand.keys.size).toBe(6);
  });
  test('a node is refused if its keystore is elsewhere, or if it writes the keys elsewhere', async () => {
    const amber = await harness.side('amber', { mode, execStart: 'polkadot --validator' });
    await expect(harness.activate(amber.driver)).rejects.toThrow(
      'GuardRefused: polkadot.service must start the node with',
    );
    const birch = await harness.side('birch', { mode, keystore: join(harness.root, 'elsewhere') });
    await expect(harness.activate(birch.driver)).rejects.toThrow(
      'the node did not store the keys in',
    );
    await birch.driver.demote(harness.never);
    expect([birch.stand.up, await harness.mayStart(birch.driver)]).toEqual([false, false]);
  });
  test('activation fails if the node stores nothing, or is closed while it waits', async () => {
    const { driver, stand } = await harness.side('amber', { mode });
    stand.deaf = true;
    await expect(harness.activate(driver)).rejects.toThrow('the node did not store the keys in');
    const activating = harness.activate(driver, { floor: harness.floor(1_000_000) });
    void clock.sleep(durationMs(300)).then(() => driver.closeGate());
    await expect(activating).rejects.toThrow('the gate closed before the activation finished');
  });
  test('unexpected keys are removed with the process and reported, and so are lost keys', async () => {
    const { driver, stand } = await harness.side('amber', { mode });
    stand.keepAll(harness.keys);
    await expect(harness.activate(driver)).rejects.toThrow('the guard has not inserted them');
    await driver.demote(harness.never);
    await driver.start?.(harness.never);
    stand.keepAll(harness.keys);
    expect((await driver.health(false, harness.never)).distress?.code).toBe('KeysUnasked');
    await driver.demote(harness.never);
    await driver.start?.(harness.never);
    expect(stand.keys.size).toBe(0);
    expect(await driver.health(true, harness.never)).toMatchObject({
      stalled: true,
      distress: { code: 'KeysLost' },
    });
    await stand.stop();
    expect((await driver.health(true, harness.never)).distress).toEqual({
      code: 'ValidatorDown',
      kind: 'interrupted',
      message: expect.stringContaining('systemctl start polkadot.service') as string,
    });
  });
});

describe('the configuration', () => {
  const check = (mode: string, overrides: object): unknown => {
    const { policy } = makeConfig();
    const chain = {
      kind: 'polkadot',
      genesisHash: harness.chain.genesisHash,
      stash: harness.chain.stash,
      mode,
    };
    return rules.check?.({
      chain,
      policy: { ...policy, evidence: ['stopped', 'powered-off'], ...overrides },
    });
  };
  test.each([
    ['insert-key', {}, null],
    [
      'insert-key',
      { evidence: ['stopped', 'relinquished'] },
      'relinquished cannot be accepted with chain.mode insert-key',
    ],
    [
      'insert-key',
      { evidence: ['lapsed'] },
      'lapsed cannot be accepted with chain.mode insert-key',
    ],
    ['insert-key', { mode: 'auto' }, 'policy.mode is auto'],
    ['distinct-keys', { mode: 'auto', evidence: ['relinquished'] }, null],
  ])('%s with %j', (mode, overrides, message) => {
    const found = check(mode, overrides);
    if (message === null) expect(found).toBe(null);
    else expect(found).toMatchObject({ message: expect.stringContaining(message) as unknown });
  });
});
