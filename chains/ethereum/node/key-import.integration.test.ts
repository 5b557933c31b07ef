import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { NotReadyError } from '../../../core/guard/distress.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { timing } from '../../../core/safety/timing.ts';
import { makeBeaconState, serveBeacon } from '../../../test/support/chains/beacon.ts';
import { writeFile } from '../../../test/support/chains/ethereum-layouts.ts';
import { chainRoot, folder, useEthereumFolder } from '../../../test/support/chains/ethereum.ts';
import { TestClient, token } from '../../../test/support/chains/keymanager.ts';
import { makeInvocation, makeLaunch } from '../../../test/support/guard/launch.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { StateFile } from '../../shared/signer/watermark-file.ts';
import { node } from '../config.ts';
import { loadBls } from '../keys/bls.ts';
import type { Messages } from '../protocol/backfill.ts';
import { KeymanagerDriver } from './driver-keymanager.ts';

/** The driver with each client's costs. Time passes only where a test spends it. */

useEthereumFolder();

const bls = await loadBls();
const signal = new AbortController().signal;
const floor = { kind: 'eip3076', slot: 224_000, source: 6_999, target: 7_000 } as const;
const commands = {
  Lighthouse: 'lighthouse vc --datadir',
  Lodestar: 'lodestar validator --dataDir',
  Prysm: 'validator --accept-terms-of-use --datadir',
  Teku: 'teku vc --data-path',
  unknown: 'start-client',
};

const setUp = async (name: keyof typeof commands, keyCount: number, settings: object = {}) => {
  const secrets = Array.from({ length: keyCount }, (_, at) => String(at + 1).padStart(64, '0'));
  const publicKeys = secrets.map((secret) => bls(Buffer.from(secret, 'hex')).publicKey);
  const clock = new VirtualClock();
  const client = new TestClient(folder);
  await client.listen();
  const chain = { ...makeBeaconState(), head: floor.slot };
  const beacon = await serveBeacon(chain);
  onTestFinished(async () => void (await Promise.all([client.close(), beacon.close()])));
  const synced: string[] = [];
  const createDriver = (): KeymanagerDriver =>
    new KeymanagerDriver({
      config: {
        chain: node.parse({
          kind: 'ethereum',
          mode: 'keymanager',
          publicKeys,
          genesisValidatorsRoot: chainRoot,
          beacon: beacon.url,
          keymanager: {
            url: client.url,
            tokenFile: writeFile(join(folder, 'token'), token),
            restartProves: false,
            keystoreDirs: [client.keystoreDir],
            ...settings,
          },
        }),
        unit: 'client.service',
        paths: { keyDir: join(folder, 'k'), stateDir: join(folder, 's') },
        timing: timing.parse({}),
      },
      state: new StateFile(join(folder, 's', 'watermark.json')),
      clock,
      systemctl: client.unit,
      readLaunch: async () =>
        makeLaunch({ running: [makeInvocation(`${commands[name]} ${folder}`)] }),
      // The execution client keeps the disk too busy for a sync of the whole machine.
      run: async ([, ...paths]) => {
        synced.push(...paths);
        return { exitCode: paths.length > 0 ? 0 : 127, stdout: '' };
      },
    });
  const driver = createDriver();
  const activation = { key: Buffer.from(secrets.join('\n')), floor };
  return {
    publicKeys,
    clock,
    client,
    chain,
    driver,
    synced,
    activate: () => driver.activate(activation, signal),
    resume: () => createDriver().activate({ ...activation, isResumed: true }, signal),
    spend: (lengthMs: number) => clock.run(clock.sleep(durationMs(lengthMs))),
    showUnit: (shown: Record<string, string>): void => {
      const { properties } = client.unit;
      client.unit.properties = async (...args) =>
        new Map([...(await properties(...args)), ...Object.entries(shown)]);
    },
  };
};

test('Lighthouse gets 1,000 keys in 40 minutes, and the guard shows that it is not stuck', async () => {
  const { client, clock, driver, publicKeys, activate, spend } = await setUp('Lighthouse', 1_000);
  const seen = new Set<string>();
  client.onImport = async ({ size }) => {
    await spend(size * 2_400);
    const { distress } = await driver.health(false, signal);
    seen.add(`${distress?.code} ${(driver.busyUntilMs ?? 0) > clock.monotonicMs()}`);
  };
  await activate();
  expect([...seen]).toEqual(['Starting true']);
  expect(driver.busyUntilMs).toBe(2_400_000);
  expect(publicKeys.filter((key) => client.wouldVote(key, 6_999, 7_000))).toEqual([]);
  expect(publicKeys.filter((key) => client.wouldVote(key, 7_000, 7_001))).toEqual(publicKeys);
  expect((await driver.health(true, signal)).distress).toBe(null);
});

test('Prysm gets its keys in one request, with more time for a large set', async () => {
  const { client, activate, spend } = await setUp('Prysm', 101);
  client.onImport = () => spend(100_000);
  await activate();
  expect(client.log).toEqual(['start', 'DELETE', 'POST']);
});

test('a key has its fee recipient before the next batch begins', async () => {
  const proposers = { default: { feeRecipient: `0x${'ab'.repeat(20)}` } };
  const { client, activate } = await setUp('Teku', 25, { proposers });
  const counts: number[] = [];
  client.onImport = async () => counts.push(client.settings.size);
  await activate();
  expect([...counts, client.settings.size]).toEqual([0, 10, 20, 25]);
});

test('a wrong keystoreDirs ends the import after its first batch, and leaves no key', async () => {
  const { client, driver, activate } = await setUp('Teku', 25, {
    keystoreDirs: [join(folder, 'other')],
  });
  await expect(activate()).rejects.toThrow();
  expect(client.signsWith).toHaveLength(10);
  await driver.demote();
  expect(readdirSync(client.keystoreDir)).toEqual([]);
});

describe.each([0, 10, 20])('after %i of 25 keys', (count) => {
  test.each(['a lost lease', 'a timeout'])(
    '%s leaves the client stopped and empty',
    async (event) => {
      const { client, driver, activate, spend, showUnit } = await setUp('Teku', 25);
      writeFile(join(client.keystoreDir, 'api-token'), '');
      writeFile(join(folder, 'validator/slashprotection/a.yml'), '');
      client.onImport = async () => {
        if (client.signsWith.length < count) return;
        if (event === 'a lost lease') driver.closeGate();
        else await spend(60_000);
        await new Promise(() => undefined);
      };
      await driver.health(false, signal);
      await expect(activate()).rejects.toThrow();
      showUnit({ ExecMainStatus: '0', ExecMainExitTimestampMonotonic: '1' });
      await driver.demote();
      expect([client.up, await driver.watermark()]).toEqual([false, null]);
      expect(readdirSync(client.keystoreDir)).toEqual(['api-token']);
      expect(readdirSync(join(folder, 's'))).toEqual([]);
    },
  );
});

/** Lodestar stores each epoch's distance to the furthest target of a vote that spans it. */
const countSpanWrites = (votes: Messages['votes']): number => {
  const furthest = new Map<number, number>();
  let writes = 0;
  for (const { source, target } of votes) {
    for (
      let epoch = source + 1;
      epoch < target && (furthest.get(epoch) ?? 0) < target;
      epoch += 1
    ) {
      furthest.set(epoch, target);
      writes += 1;
    }
  }
  return writes;
};

test.each([
  ['Lodestar', 0],
  ['unknown', 6_750],
] as const)(
  'a key that returns after 30 days to %s costs at most %i writes',
  async (name, limit) => {
    const { client, publicKeys, activate } = await setUp(name, 1);
    const [key = ''] = publicKeys;
    client.sign(key, { slot: 8_000, source: 249, target: 250 });
    let votes: Messages['votes'] = [];
    client.onImport = async (messages) => (votes = messages.get(key)?.votes ?? []);
    await activate();
    expect(countSpanWrites(votes)).toBeLessThanOrEqual(limit);
    expect(votes.at(-1)).toMatchObject({ source: floor.source, target: floor.target });
    expect(client.wouldPropose(key, floor.slot - 1)).toBe(false);
  },
);

test.each([
  ['ours ✓', false, undefined],
  ['0xabcd', false, undefined],
  ['ours', true, 'ProposerNotSet'],
])('graffiti "%s" in hex, forgotten: %s', async (graffiti, forgetsSettings, code) => {
  const { client, driver, activate } = await setUp('Lighthouse', 1, {
    proposers: { default: { graffiti } },
  });
  Object.assign(client.faults, { returnsHexGraffiti: true, forgetsSettings });
  await activate();
  expect((await driver.health(true, signal)).distress?.code).toBe(code);
});

test.each([
  ['Teku', 'validator/slashprotection/a.yml'],
  ['Lighthouse', 'validators/slashing_protection.sqlite'],
  ['Lodestar', 'validator-db/000003.log'],
  ['Prysm', 'validator.db'],
] as const)('%s loses no epoch to an orderly stop on a busy disk', async (name, record) => {
  const { client, driver, publicKeys, synced, activate, resume, showUnit } = await setUp(name, 1);
  const file = writeFile(join(folder, record), '');
  await activate();
  await driver.health(true, signal);
  await client.unit.stop();
  showUnit({ ExecMainStatus: '143', ExecMainExitTimestampMonotonic: '1' });
  await driver.demote();
  expect(existsSync(join(folder, 's', 'last-stop.json'))).toBe(true);
  expect(synced).toContain(file);
  await resume();
  expect(client.wouldVote(publicKeys[0] ?? '', 7_000, 7_001)).toBe(true);
});

test('a term that resumes during a gap in the chain starts above the current slot', async () => {
  const { client, clock, chain, publicKeys, resume } = await setUp('Teku', 1);
  const nowSlot = chain.head + 20;
  chain.genesisSeconds = clock.epochMs() / 1_000 - nowSlot * 12;
  await resume();
  expect(client.histories.get(publicKeys[0] ?? '')?.block?.slot).toBe(nowSlot + 2);
});

test('a unit that is still activating is starting, and is left to do so', async () => {
  const { client, clock, driver, activate, showUnit } = await setUp('Teku', 1);
  driver.inherit({ kind: 'keyless', usedRun: null });
  showUnit({ ActiveState: 'activating', SubState: 'start-pre' });
  client.unit.isDown = async () => false;
  expect((await driver.health(false, signal)).distress?.code).toBe('Starting');
  const sleep = clock.sleep.bind(clock);
  vi.spyOn(clock, 'sleep').mockImplementation(() => clock.run(sleep(durationMs(30_000))));
  await expect(activate()).rejects.toBeInstanceOf(NotReadyError);
  expect(client.log).toEqual([]);
});
