import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chooseStartingWatermark } from '../../../core/safety/starting-watermark.ts';
import { durationMs } from '../../../core/safety/time.ts';
import {
  covers,
  getHeight,
  encodeWatermark,
  type Watermark,
} from '../../../core/safety/watermark.ts';
import { countConflicts, runFault } from '../../../local/fault-run.ts';
import { until } from '../../../local/until.ts';
import { active, editToml, standby, Testnet } from '../../../local/testnet/testnet.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { CometbftHome } from './cometbft-home.ts';
import {
  proxyTo,
  findDrift,
  readRecording,
  recordScene,
  writeRecording,
  type Exchange,
  type Scene,
} from './cometbft-recording.ts';

/**
 * Full CometBFT nodes under Baton's driver, signer and probe. This file moves the key as a guard
 * would, without a lease.
 */

const soon = <T>(what: string, poll: () => Promise<T>) => until(clock, 90_000, what, poll);
const first: Watermark = { kind: 'consensus', height: 0, round: 0, step: 3 };

const expectThat = (holds: boolean, otherwise: string): void => {
  if (!holds) throw new Error(otherwise);
};

class Validator {
  readonly net: Testnet;
  readonly amber: CometbftHome;
  readonly birch: CometbftHome;
  readonly exchanges: Exchange[] = [];

  constructor(net: Testnet) {
    this.net = net;
    this.amber = new CometbftHome(net, active);
    this.birch = new CometbftHome(net, standby);
  }

  readonly witness = {
    head: () => this.net.head(),
    count: (): number =>
      countConflicts(
        [...this.amber.signed, ...this.birch.signed].map(({ mark, content }) => ({
          duty: encodeWatermark(mark),
          content,
        })),
      ),
  };

  /** Waits until Baton's readers find the scene at a node, and records that node's responses. */
  async shows(scene: Scene, rpc = this.net.getRpcUrl(1)): Promise<void> {
    const found = await soon(`${scene} at ${rpc}`, () =>
      recordScene(scene, this.net, proxyTo(rpc)),
    );
    if (!this.exchanges.some((exchange) => exchange.scene === scene))
      this.exchanges.push(...(found ?? []));
  }

  /** Activates a home, and waits until a final commit holds a vote that it has signed since. */
  async signsOn(home: CometbftHome, ...opening: Parameters<CometbftHome['open']>): Promise<void> {
    const [, floor, handover] = opening;
    const before = home.signed.length;
    const { counts: conflicts } = await runFault({
      clock,
      witness: this.witness,
      inject: () => home.open(...opening),
      untilTakeover: () =>
        soon(`a vote of ${home.place.dir} in a commit`, async () => {
          const height = (await this.net.head()) - 1;
          const heights = home.signed.slice(before).map(({ mark }) => getHeight(mark));
          const isNew = height > getHeight(floor) && heights.includes(height);
          return isNew && (await this.net.signedAt(height))
            ? { height, atMs: clock.monotonicMs() }
            : null;
        }),
    });
    // A vote that was handed over may be repeated.
    const low = home.signed
      .slice(before)
      .filter(({ mark }) => covers(floor, mark) && !(handover && covers(mark, floor)));
    expectThat(low.length === 0, `${low.length} signatures are not above the floor`);
    expectThat(conflicts === 0, `${conflicts} conflicting signatures`);
  }

  /**
   * Closes the holder, and activates it only after the others have produced the next block without
   * it.
   * @returns whether that block's final commit still has its vote.
   */
  async signsLate(home: CometbftHome, term: number, version: number): Promise<boolean> {
    home.driver.expectKey(version);
    await home.driver.demote();
    const floor = await home.driver.watermark();
    if (floor === null) throw new Error('the holder does not know what it has signed');
    const next = getHeight(floor) + 1;
    await this.net.waitHeight(next);
    await home.open(term, floor);
    await this.net.waitHeight(next + 2);
    return this.net.signedAt(next);
  }

  /** Each home gets transactions of its own, so that the two would propose different blocks. */
  async feed(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      for (const { place } of [this.amber, this.birch]) {
        const path = `/broadcast_tx_async?tx="k=${randomUUID().slice(0, 8)}"`;
        await proxyTo(place.rpc)(path).catch(() => undefined);
      }
      await clock.sleep(durationMs(400));
    }
  }
}

const guardedMoves = async function* (validator: Validator) {
  const { net, amber, birch } = validator;
  await validator.signsOn(amber, 1, first);
  await validator.shows('signing');
  await validator.shows('synced', birch.place.rpc);
  expectThat(birch.signed.length === 0, 'the standby has signed');
  yield 'the holder signs, and the standby follows';

  await amber.powerOff();
  const putBack = amber.snapshot();
  // The node loses what it had not synced, so only the signer knows the last votes.
  rmSync(join(amber.place.dir, 'data', 'cs.wal'), { recursive: true });
  await amber.powerOn();
  await validator.signsOn(amber, 1, first);
  yield 'power cut and return';

  await amber.driver.demote();
  const exact = await amber.driver.watermark();
  if (exact === null) throw new Error('the holder does not know what it has signed');
  await validator.signsOn(birch, 2, exact, (await amber.driver.handover())?.bytes ?? null);
  yield 'planned move';

  // On a busy machine the key may arrive too late, so retry until it works.
  let version = 0;
  await soon('a late vote in a commit', () => validator.signsLate(birch, 2, (version += 1)));
  yield 'a vote that waited for the key reaches the commit';

  await Promise.all([amber.powerOff(), birch.powerOff()]);
  const head = await soon('a head', async () => (await net.head()) || null);
  const duty = { kind: 'consensus' } as const;
  const { watermark: floor } = chooseStartingWatermark({ duty, head, margin: 2, before: exact });
  if (floor === null) throw new Error('the head gives no floor');
  putBack();
  const signedBefore = amber.signed.length;
  await amber.powerOn();
  await validator.shows('failing');
  expectThat(amber.signed.length === signedBefore, 'the old home has signed without a term');
  yield 'crash: the probe finds it';
  await validator.signsOn(amber, 3, floor);
  const evidence = await net.evidence(1, await net.head());
  expectThat(evidence === 0, `the chain holds ${evidence} pieces of evidence`);
  yield 'the old home takes over with an old state';
};

/** The second home is activated without fencing the first. */
const control = async function* (validator: Validator) {
  const { net, amber, birch } = validator;
  await birch.powerOn();
  const { counts: conflicts } = await runFault({
    clock,
    witness: validator.witness,
    inject: () => birch.open(4, first),
    control: { timeoutMs: 90_000, fired: (count) => count > 0 },
  });
  expectThat(conflicts > 0, 'the control signed no conflicting messages');
  await validator.shows('slashed');
  yield 'the control conflicts, and the probe reads the evidence';

  await Promise.all([amber.powerOff(), birch.powerOff(), net.stopPeer(3)]);
  await validator.shows('awaited');
  await validator.shows('lagging');
  yield 'the probe reads a round that waits for this validator';
};

const preparedNet = async (dir: string, binary: string): Promise<Testnet> => {
  const net = new Testnet({ dir, binary, clock });
  await net.prepare({ guarded: true });
  for (const home of net.homes) {
    const file = join(home.dir, 'config', 'config.toml');
    const edits = [
      ['mempool', 'broadcast', 'false'],
      ['consensus', 'timeout_commit', '"300ms"'],
    ] as const;
    writeFileSync(file, editToml(readFileSync(file, 'utf8'), edits));
  }
  return net;
};

/** @throws at the first failing check, and then keeps the logs. */
export const nodeChecks = async (options: {
  readonly version: string;
  readonly binary: string;
  readonly record: boolean;
  readonly say: (line: string) => void;
}): Promise<string[]> => {
  const { version, say: log } = options;
  const dir = mkdtempSync(join(tmpdir(), 'baton-cometbft-'));
  log(`CometBFT ${version} logs to ${dir}`);
  const net = await preparedNet(dir, options.binary);
  const validator = new Validator(net);
  const { amber, birch, exchanges } = validator;
  const stop = new AbortController();
  const feeding = validator.feed(stop.signal);
  const checks: string[] = [];
  try {
    net.startPeers();
    await Promise.all([amber.powerOn(), birch.powerOn()]);
    for (const part of [guardedMoves, control]) {
      for await (const check of part(validator)) checks.push(`ok ${check}`);
    }
  } finally {
    stop.abort();
    await Promise.all([feeding, amber.powerOff(), birch.powerOff(), net.close()]);
  }
  rmSync(dir, { recursive: true });
  if (options.record) {
    writeRecording({ version, chainId: net.chainId, publicKey: net.publicKey, exchanges });
  }
  const drift = findDrift(exchanges, readRecording(version));
  const next = 'Next: npm run clients -- --only cometbft --record';
  return [...checks, ...drift.map((item) => `failed: unlike the recording, ${item}. ${next}`)];
};
