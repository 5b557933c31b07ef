import { mkdirSync, readdirSync } from 'node:fs';
import type { Distress } from '../../core/guard/distress.ts';
import { durationMs, elapsedMs, type SteadyMs } from '../../core/safety/time.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { wipe } from '../../adapters/os/key-files.ts';
import type { Activation, Driver, DriverOptions, Health } from '../driver.ts';
import {
  bringDown,
  RestartWatermark,
  chownToUser,
  buildNodeDeps,
  StartupDelay,
  NodeLifecycle,
  findUnitUser,
  pollUntil,
  type NodeDeps,
} from '../node.ts';
import { callRpc, type RpcCall } from '../rpc.ts';
import { nodeOf, type PolkadotNode } from './config.ts';
import {
  finalizedAt,
  hasSessionKeysAt,
  headerAt,
  healthAt,
  isAuthorityAt,
  storedAt,
} from './node-rpc.ts';
import { parseSessionKeys, requireOwnSessionKeys } from './session-keys.ts';
import { babeAuthorities, nextKeysOf, queuedKeys } from './storage.ts';
import { Unnamed } from './unnamed.ts';

/**
 * Polkadot. With distinct keys no key ever moves: a node can sign only while the chain names its
 * keys, and a person says on chain, with the stash, whose keys count. With insert-key one set of
 * keys moves, into a keystore in memory; no RPC takes a key out, so it goes with the process.
 */

const tickMs = durationMs(100);
const longestWaitMs = 30_000;
const longestStartMs = 20_000;
/** A minute: what a node votes for, and what its disk may have lost with the power. */
const marginBlocks = 10;
/**
 * Without a witness: in this time the chain finalises what was voted for, unless it finalises
 * nothing.
 */
const restMs = durationMs(120_000);

export interface PolkadotOptions extends NodeDeps {
  readonly chain: PolkadotNode;
  readonly ask?: RpcCall;
}

export class PolkadotDriver implements Driver {
  readonly #options: PolkadotOptions;
  readonly #ask: RpcCall;
  readonly #standing = new NodeLifecycle();
  readonly #earlier = new RestartWatermark(marginBlocks);
  readonly #unnamed: Unnamed;
  readonly #startedMs: SteadyMs;
  /** Without a witness: the wait for this floor, which begins with the first activation. */
  #rest: { readonly floor: number; readonly rest: StartupDelay } | null = null;
  /** The finalised height that the node showed at its last demotion. */
  #finalized = 0;
  /**
   * The chain names the keys of this node, or may, or it has keys from somewhere else: it stays
   * down until it is opened.
   */
  #keepDown = false;
  /** When this guard looked first, as after a power cut. */
  #wasDown: boolean | null = null;
  /**
   * This guard itself has seen the node with its keys in memory: its power did not go since it
   * voted, so it knows what for.
   */
  #sawKeys = false;

  constructor(options: PolkadotOptions) {
    this.#options = options;
    this.#ask = options.ask ?? callRpc;
    this.#unnamed = new Unnamed({ stateDir: options.paths.stateDir, clock: options.clock });
    this.#startedMs = options.clock.steadyMs();
    mkdirSync(options.paths.stateDir, { recursive: true, mode: 0o700 });
    mkdirSync(options.paths.keyDir, { recursive: true, mode: 0o700 });
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#standing.keepUp({ ...this.#options, mayStart: () => !this.#keepDown }, signal);
  }

  prepare(): void {
    this.#options.clearWatermark();
  }

  /**
   * @throws Error SetKeysNeeded with the call that a person must sign, or that the node cannot be
   * shown to be the validator.
   */
  async activate(of: Activation, signal: AbortSignal): Promise<void> {
    this.#standing.begin();
    const { chain } = this.#options;
    if (chain.mode === 'distinct-keys') await this.#startAboveFloor(of, signal);
    else await this.#startWithoutKeys(signal);
    if ((await healthAt(this.#ask, chain.rpc, signal)).isSyncing) {
      throw new Error('the node is syncing');
    }
    if (!(await isAuthorityAt(this.#ask, chain.rpc, signal))) {
      throw new Error('the node was not started with --validator');
    }
    if (chain.mode === 'distinct-keys') await this.#distinct(signal);
    else await this.#insert(of, signal);
    this.#standing.open();
    this.#keepDown = false;
  }

  /** Starts the unit if it is down, and waits until `query` succeeds or the time is over. */
  async #start(query: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
    const { unit, units, clock } = this.#options;
    if (!(await units.isDown(unit))) return;
    if (!(await units.start(unit))) throw new Error(`${unit} does not start`);
    await pollUntil({ clock, timeoutMs: longestStartMs, signal, intervalMs: tickMs }, async () => {
      if (this.#standing.isClosing) throw new Error('closed before it was started');
      return query().then(
        () => true,
        () => false,
      );
    });
  }

  async #startWithoutKeys(signal: AbortSignal): Promise<void> {
    const { chain, unit, units, paths } = this.#options;
    if (!(await units.property(unit, 'ExecStart')).includes(paths.keyDir)) {
      throw new Error(
        `GuardRefused: ${unit} must start the node with --keystore-path ${paths.keyDir}`,
      );
    }
    await this.#start(() => healthAt(this.#ask, chain.rpc, signal), signal);
  }

  /**
   * A node with keys of its own votes as soon as it is up, so it stays down until the floor has
   * passed. A standby that was running when the chain named its keys has lost no vote, and runs on.
   */
  async #startAboveFloor(of: Activation, signal: AbortSignal): Promise<void> {
    const { chain, unit, units } = this.#options;
    if (of.floor.kind !== 'slot') throw new Error(`the floor is no height but ${of.floor.kind}`);
    const mayHaveLostVotes = of.again === true && this.#wasDown !== false;
    const isRunningStandby = !this.#keepDown && !(await units.isDown(unit));
    if (!isRunningStandby && (mayHaveLostVotes || this.#finalized < of.floor.slot)) {
      // systemd may have started it at boot.
      this.#keepDown = true;
      await bringDown(this.#options);
      if (chain.witness === undefined) await this.#restAndStart(of.floor.slot, signal);
      else await this.#waitFor({ ...of, again: mayHaveLostVotes }, chain.witness, signal);
    }
    await this.#start(() => healthAt(this.#ask, chain.rpc, signal), signal);
  }

  /** Without a witness, only the node itself can confirm that the rest was long enough. */
  async #restAndStart(floor: number, signal: AbortSignal): Promise<void> {
    const { chain, clock } = this.#options;
    if (this.#rest?.floor !== floor) this.#rest = { floor, rest: new StartupDelay(clock, restMs) };
    await this.#rest.rest.wait(() => this.#standing.isClosing, signal);
    const readHead = (): Promise<number> => this.#headAt(chain.rpc, signal);
    await this.#start(readHead, signal);
    const head = await readHead();
    if (head > floor) return;
    this.#rest = null;
    await bringDown(this.#options);
    throw new Error(
      `the chain has not passed ${floor}: it is at ${head}. Set chain.witness in the guard's file, so that the node starts only when it has`,
    );
  }

  async #distinct(signal: AbortSignal): Promise<void> {
    const { rpc, sessionKeys, stash } = this.#options.chain;
    if (!(await hasSessionKeysAt(this.#ask, { url: rpc, keys: sessionKeys }, signal))) {
      throw new Error(
        'SessionKeysMissing: the keystore of the node has not the keys of its configuration; run author_rotateKeysWithOwner and write them there',
      );
    }
    if ((await storedAt(this.#ask, { url: rpc, key: nextKeysOf(stash) }, signal)) !== sessionKeys) {
      throw new Error(
        `SetKeysNeeded: sign stakingRcClient.setKeys(keys: ${sessionKeys}, proof: as author_rotateKeysWithOwner gave it) on the Hub ` +
          'with the stash or its staking proxy; it counts from the session after next',
      );
    }
  }

  async #insert(of: Activation, signal: AbortSignal): Promise<void> {
    const { chain, paths } = this.#options;
    const keys = parseSessionKeys(of.key, chain.sessionKeys);
    if (await this.#hasKeys(signal)) {
      throw new Error('the node has the keys already, and nobody gave it them');
    }
    await this.#waitFor({ ...of, again: of.again === true && !this.#sawKeys }, chain.rpc, signal);
    await requireOwnSessionKeys(this.#ask, chain, keys, signal);
    chownToUser(await findUnitUser(this.#options), paths.keyDir);
    for (const { type, suri, public: publicKey } of keys) {
      if (this.#standing.isClosing) throw new Error('closed before it was started');
      await this.#ask(
        chain.rpc,
        { method: 'author_insertKey', params: [type, suri, publicKey] },
        signal,
      );
    }
    if (readdirSync(paths.keyDir).length < keys.length) {
      throw new Error(`the keys did not go to ${paths.keyDir}`);
    }
    if (!(await this.#hasKeys(signal))) throw new Error('the node does not show the session keys');
  }

  /**
   * Finality has passed everything that the holder before may have voted for, and this node in an
   * earlier life.
   */
  async #waitFor(of: Activation, url: string, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const floor = await this.#earlier.resolve(of, () => this.#headAt(url, signal));
    let head = 0;
    const passed = await pollUntil(
      { clock, timeoutMs: longestWaitMs, signal, intervalMs: tickMs },
      async () => {
        if (this.#standing.isClosing) throw new Error('closed before it was started');
        head = (await finalizedAt(this.#ask, url, signal).catch(() => ({ number: head }))).number;
        return head > floor;
      },
    );
    if (!passed) throw new Error(`finality has not passed ${floor}: it is at ${head}`);
  }

  /** A node without peers shows what it knew before. */
  async #headAt(url: string, signal: AbortSignal): Promise<number> {
    const { peers, shouldHavePeers, isSyncing } = await healthAt(this.#ask, url, signal);
    if (isSyncing || (shouldHavePeers && peers === 0)) {
      throw new Error('the node does not know the head of the chain yet');
    }
    return (await headerAt(this.#ask, { url }, signal)).number;
  }

  #hasKeys(signal: AbortSignal): Promise<boolean> {
    return hasSessionKeysAt(
      this.#ask,
      { url: this.#options.chain.rpc, keys: this.#options.chain.sessionKeys },
      signal,
    );
  }

  // A node has no gate that could be closed at once: `demote` follows.
  closeGate(): void {
    this.#standing.close();
  }

  /** @throws Error when it cannot be shown that nothing can be signed. */
  async demote(signal: AbortSignal): Promise<void> {
    await this.#standing.demote(() => this.#takeKeys(signal));
  }

  async #takeKeys(signal: AbortSignal): Promise<void> {
    const { chain, unit, units, paths, clock, stopMs } = this.#options;
    const isDown = await units.isDown(unit);
    this.#wasDown ??= isDown;
    if (chain.mode === 'distinct-keys') {
      const ending = AbortSignal.any([signal, clock.timeout(durationMs(stopMs / 2))]);
      if (isDown) {
        this.#keepDown ||= !(await this.#isUnnamedWhileDown(ending));
        return;
      }
      const [isUnnamed, finalized] = await Promise.all([
        this.#isUnnamed(chain.rpc, ending).catch(() => false),
        finalizedAt(this.#ask, chain.rpc, ending).catch(() => null),
      ]);
      this.#finalized = finalized?.number ?? this.#finalized;
      this.#unnamed.note(isUnnamed);
      if (isUnnamed) return;
      this.#keepDown = true;
      await bringDown(this.#options);
      return;
    }
    // Taking the file away does not take the key from a node that runs.
    const isEmpty = readdirSync(paths.keyDir).length === 0;
    const shows = isDown ? false : await this.#hasKeys(signal).catch(() => null);
    const hasKeys = shows !== false;
    this.#sawKeys ||= shows === true;
    if (!isDown && isEmpty && !hasKeys) return;
    await bringDown(this.#options);
    wipe(paths.keyDir);
    // With keys that are somewhere else it would be a validator again.
    this.#keepDown ||=
      (!isDown && isEmpty) || !(await units.property(unit, 'ExecStart')).includes(paths.keyDir);
    if (!isDown && !this.#keepDown) await units.start(unit);
  }

  /**
   * The chain names the keys of this node nowhere: neither now, nor for the next session, nor for
   * the one after.
   */
  async #isUnnamed(url: string, signal: AbortSignal): Promise<boolean> {
    const { stash, sessionKeys, babeKey } = this.#options.chain;
    if ((await healthAt(this.#ask, url, signal)).isSyncing) return false;
    const [next, queued, authorities] = await Promise.all(
      [nextKeysOf(stash), queuedKeys, babeAuthorities].map((key) =>
        storedAt(this.#ask, { url, key }, signal),
      ),
    );
    if (typeof queued !== 'string' || typeof authorities !== 'string') return false;
    return (
      next !== sessionKeys &&
      !queued.includes(sessionKeys.slice(2)) &&
      !authorities.includes(babeKey.slice(2))
    );
  }

  async #isUnnamedWhileDown(signal: AbortSignal): Promise<boolean> {
    const { witness } = this.#options.chain;
    if (witness === undefined) return this.#unnamed.holds;
    return this.#isUnnamed(witness, signal).catch(() => this.#unnamed.holds);
  }

  /** Asked once a minute, so that this node comes up by itself after a reboot. */
  async #lookAtNames(signal: AbortSignal): Promise<void> {
    if (!this.#unnamed.isOld) return;
    const isUnnamed = await this.#isUnnamed(this.#options.chain.rpc, signal);
    this.#unnamed.note(isUnnamed);
    if (isUnnamed) this.#keepDown = false;
  }

  /**
   * systemd at boot and a rejoin start the node although it is kept down. It may have lost its last
   * votes with the power, so it is stopped unless the rest is over.
   */
  async #stopIfStartedEarly(signal: AbortSignal): Promise<boolean> {
    const { chain, clock } = this.#options;
    if (!this.#keepDown || elapsedMs(this.#startedMs, clock.steadyMs()) >= restMs) return false;
    // Until it knows the head, it cannot show that the stash has set other keys.
    const head = await this.#headAt(chain.rpc, signal).catch(() => null);
    if (head === null || (await this.#isUnnamed(chain.rpc, signal))) return false;
    if (this.#standing.isActivationRequested) return false;
    await bringDown(this.#options);
    return true;
  }

  async watermark(): Promise<Watermark | null> {
    return null;
  }

  lostWatermark(): boolean {
    return false;
  }

  async health(active: boolean, signal: AbortSignal): Promise<Health> {
    const { chain } = this.#options;
    try {
      const { isSyncing } = await healthAt(this.#ask, chain.rpc, signal);
      const seen = {
        synced: !isSyncing,
        height: (await headerAt(this.#ask, { url: chain.rpc }, signal)).number,
      };
      const hasKeys = await this.#hasKeys(signal);
      if (chain.mode === 'distinct-keys') {
        if (!active) await this.#lookAtNames(signal);
        if (!active && (await this.#stopIfStartedEarly(signal))) {
          return { synced: false, height: null, distress: this.#whyDown() };
        }
        return {
          ...seen,
          synced: seen.synced && hasKeys,
          distress: hasKeys
            ? null
            : {
                code: 'SessionKeysMissing',
                message: 'the keystore has not the keys of this node.',
              },
        };
      }
      if (active && !hasKeys) {
        return {
          ...seen,
          stalled: true,
          distress: {
            code: 'KeysLost',
            message: 'the node shows no session keys; it has started anew.',
          },
        };
      }
      if (active || this.#standing.isActivationRequested || !hasKeys)
        return { ...seen, distress: null };
      // It has the keys from somewhere else: it is taken down before anything is told.
      await this.demote(signal).catch(() => undefined);
      return {
        ...seen,
        distress: {
          code: 'KeysUnasked',
          message: 'the node showed the session keys, and nobody gave it them.',
        },
      };
    } catch (error) {
      return {
        synced: false,
        height: null,
        distress: active
          ? { code: 'ValidatorDown', message: (error as Error).message.slice(0, 200) }
          : this.#whyDown(),
      };
    }
  }

  #whyDown(): Distress | null {
    const { unit, chain } = this.#options;
    if (!this.#keepDown || chain.mode !== 'distinct-keys') return null;
    return {
      code: 'NodeKeptDown',
      message: `the chain names the keys of this node, or nobody can tell, so it would sign. When the stash has set other keys: systemctl start ${unit}`,
    };
  }
}

export const polkadotDriver = (options: DriverOptions): Driver =>
  new PolkadotDriver({ ...buildNodeDeps(options), chain: nodeOf(options.config.chain) });
