import {
  appendFileSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../../adapters/os/clock.ts';
import { NotReadyError } from '../../../../core/guard/distress.ts';
import { durationMs, type Clock } from '../../../../core/safety/time.ts';
import { freePort } from '../../../../local/loopback.ts';
import { makeBeaconState, serveBeacon } from '../../../../test/support/chains/beacon.ts';
import {
  chainRoot,
  folder,
  keyFile,
  makeVoteRequest,
  publicKeys,
  startingWatermark as floor,
  useEthereumFolder,
} from '../../../../test/support/chains/ethereum.ts';
import {
  makeKeys,
  votedIn,
  writeLongHistory,
} from '../../../../test/support/chains/long-history.ts';
import { amber, v } from '../../../../test/support/core.ts';
import { wording } from '../../../../test/support/message-matchers.ts';
import { StateFile } from '../../../shared/signer/watermark-file.ts';
import { parseNode } from '../../config.ts';
import { SignerDriver } from '../driver-signer.ts';
import { EthereumMemberDriver } from '../member-driver.ts';
import { HistoryStore, storeDisk, type StoreDisk } from './store.ts';
import { waitFor } from '../../../../test/support/wait.ts';
import { patientClock } from '../../../../test/support/patient-clock.ts';

/** A history that an earlier release has let grow. `bench:history` opens one of several GB. */

useEthereumFolder();

const never = new AbortController().signal;
const [first] = publicKeys;
const others = makeKeys(100);
const epochs = 170;
/** The validator's own keys have lines only at the start of the file. */
const expected = new Map([
  ...publicKeys.map((key) => [key, votedIn(4)] as const),
  ...others.map((key) => [key, votedIn(epochs)] as const),
]);
const unknown = { ...floor, source: epochs - 1, target: epochs };
let file: string;

beforeEach(() => {
  file = join(folder, 'signed.jsonl');
  const getVoters = (epoch: number): string[] => (epoch <= 4 ? [...publicKeys, ...others] : others);
  writeLongHistory({ file, chain: chainRoot, epochs, getVoters });
});

const createStore = (calls: Partial<StoreDisk> = {}): HistoryStore => {
  const store = new HistoryStore({ file, chain: chainRoot, disk: { ...storeDisk, ...calls } });
  onTestFinished(() => store.close());
  return store;
};

const { openReader } = storeDisk;
const beforeEachRead =
  (action: () => unknown): StoreDisk['openReader'] =>
  async (path) => {
    const reader = await openReader(path);
    return {
      close: () => reader.close(),
      read: async (buffer) => {
        await action();
        return reader.read(buffer);
      },
    };
  };

const damage = (bytes: number): void => {
  writeFileSync(file, readFileSync(file).fill(0, 2_000_000, 2_000_000 + bytes));
};

const expectExactHistory = (): void => {
  const store = createStore();
  expect(store.isOversized).toBe(false);
  store.open({ keys: publicKeys, floor, unknown });
  expect(store.load()).toEqual(expected);
};

test.each([
  ['nothing', ''],
  ['a torn line', `{"key":"${first}","blo`],
  ['blocks of zeros', '\0'.repeat(16_384)],
  [
    'a lower line that the tag does not cover',
    `${JSON.stringify({ ...votedIn(3), key: first })}\n`,
  ],
])('every watermark is kept if the file ends with %s', async (_, end) => {
  appendFileSync(file, end);
  await createStore().shrink(never);
  expectExactHistory();
});

test('a restored copy stays suspect after its compaction, also for a key that is listed later', async () => {
  truncateSync(file, statSync(file).size - 1_000);
  await createStore().shrink(never);
  const store = createStore();
  store.open({ keys: others, floor, unknown });
  store.open({ keys: publicKeys, floor, unknown });
  expect(store.get(first)?.vote).toMatchObject({ target: epochs, signingRoot: null });
});

test.each([1, 1_000_000])(
  'a file with %i damaged bytes is refused, kept, and read once',
  async (bytes) => {
    damage(bytes);
    const content = readFileSync(file);
    const onRead = vi.fn();
    const store = createStore({ openReader: beforeEachRead(onRead) });
    await expect(store.shrink(never)).rejects.toThrow(wording('GuardRefused'));
    onRead.mockClear();
    await expect(store.shrink(never)).rejects.toMatchObject({ code: 'GuardRefused' });
    expect(onRead).not.toHaveBeenCalled();
    expect(readFileSync(file).equals(content)).toBe(true);
  },
);

test('a guard that stops while it reads leaves the file to the next', async () => {
  const stop = new AbortController();
  const store = createStore({ openReader: beforeEachRead(() => stop.abort()) });
  await expect(store.shrink(stop.signal)).rejects.toMatchObject({ name: 'AbortError' });
  await createStore().shrink(never);
  expectExactHistory();
});

test('a file that is removed while it is read does not come back', async () => {
  const store = createStore({ openReader: beforeEachRead(() => rmSync(file, { force: true })) });
  await expect(store.shrink(never)).rejects.toThrow();
  expect(store.exists).toBe(false);
});

test.each(['openSync', 'writeSync', 'renameSync', 'fsyncSync'] as const)(
  'after a full disk in %s, the file is not read again',
  async (call) => {
    const onRead = vi.fn();
    const store = createStore({
      openReader: beforeEachRead(onRead),
      [call]: vi.fn(storeDisk[call]).mockImplementationOnce(() => {
        throw Object.assign(new Error('full'), { code: 'ENOSPC' });
      }),
    });
    await expect(store.shrink(never)).rejects.toMatchObject({ code: 'ENOSPC' });
    onRead.mockClear();
    await store.shrink(never);
    expect(onRead).not.toHaveBeenCalled();
    expectExactHistory();
  },
);

describe.each(['release', 'gate'])('a guard in custody %s', (custody) => {
  /** Its disk does not respond before `finishReading`. */
  const startDriver = async (clock: Clock = patientClock) => {
    const { promise: disk, resolve: finishReading } = Promise.withResolvers<void>();
    const reads = vi.spyOn(storeDisk, 'openReader').mockImplementation(beforeEachRead(() => disk));
    const beacon = await serveBeacon(makeBeaconState());
    const signerPort = await freePort();
    const chain = parseNode({
      kind: 'ethereum',
      mode: 'signer',
      publicKeys,
      genesisValidatorsRoot: chainRoot,
      slotsPerEpoch: 8,
      beacon: beacon.url,
      signerPort,
    });
    const state = new StateFile(join(folder, 'watermark.json'));
    state.save({ watermark: unknown, detail: null });
    const options = {
      config: { validator: v, node: amber, chain, paths: { stateDir: folder } },
      state,
      clock,
      maySign: () => true,
      claim: async ({ claimed }: { claimed: unknown }) => ({ outcome: 'repeat', claimed }),
    } as never;
    const driver =
      custody === 'gate' ? new EthereumMemberDriver(options) : new SignerDriver(options);
    const stop = new AbortController();
    const running = driver.run(stop.signal);
    onTestFinished(async () => {
      stop.abort();
      finishReading();
      await Promise.all([running, beacon.close(), driver.demote()]);
      reads.mockRestore();
    });
    const url = `http://127.0.0.1:${signerPort}/api/v1/eth2/sign/${first}`;
    return {
      driver,
      reads,
      finishReading,
      activate: (): Promise<void> => {
        if (driver instanceof EthereumMemberDriver) return driver.activate(keyFile());
        expect(driver.lostWatermark()).toBe(false);
        driver.prepare(floor);
        return driver.activate({ key: keyFile(), floor });
      },
      vote: async (target: number): Promise<number> => {
        const body = JSON.stringify(makeVoteRequest(target - 1, target));
        return (await fetch(url, { method: 'POST', body })).status;
      },
      awaitDistress: (code: string | undefined): Promise<void> =>
        waitFor(async () => {
          expect((await driver.health(false, never)).distress?.code).toBe(code);
        }),
    };
  };

  test('compacts it without a key, and is not ready until then', async () => {
    const { awaitDistress, finishReading } = await startDriver();
    await awaitDistress('Starting');
    finishReading();
    await awaitDistress(undefined);
    expectExactHistory();
  });

  test('reports damage before it is given the key, until the file is removed', async () => {
    damage(1);
    const { awaitDistress, finishReading, activate } = await startDriver();
    finishReading();
    await awaitDistress('GuardRefused');
    await expect(activate()).rejects.toMatchObject({ code: 'GuardRefused' });
    rmSync(file);
    await awaitDistress(undefined);
  });

  test('stops waiting when its gate closes, and later signs above the history', async () => {
    const { driver, activate, finishReading, vote, reads } = await startDriver();
    const interrupted = activate();
    driver.closeGate();
    await expect(interrupted).rejects.toThrow(NotReadyError);
    const activation = activate();
    expect(await vote(5)).toBe(412);
    finishReading();
    await activation;
    expect([await vote(4), await vote(5)]).toEqual([412, 200]);
    expect(reads).toHaveBeenCalledOnce();
  });

  test('gives up an activation on a slow disk, and goes on reading', async () => {
    const { activate, finishReading, awaitDistress } = await startDriver({
      ...patientClock,
      sleep: (ms, signal) => systemClock.sleep(durationMs(ms / 1_000), signal),
    });
    await expect(activate()).rejects.toThrow(NotReadyError);
    finishReading();
    await awaitDistress(undefined);
  });
});
