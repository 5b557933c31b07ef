import { mkdirSync, readdirSync } from 'node:fs';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import { DistressError, validatorDown, type Distress } from '../../core/guard/distress.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { KeyFolder } from '../key-folder.ts';
import type { Activation, Driver, DriverOptions, Health } from '../driver.ts';
import {
  ensureStopped,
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
import { parseNode, type PolkadotNode } from './config.ts';
import {
  fetchFinalizedHeader,
  hasSessionKeys,
  fetchHeader,
  fetchHealth,
  isAuthority,
  fetchStorage,
} from './node-rpc.ts';
import { parseSessionKeys, requireOwnSessionKeys } from './session-keys.ts';
import { babeAuthorities, nextKeys, queuedKeys } from './storage.ts';
import { UnregisteredCache } from './unregistered-cache.ts';

/**
 * Polkadot. With distinct-keys, no key moves: a node can sign only while its keys are registered on
 * chain, and an operator uses the stash to choose which keys those are. With insert-key, one set of
 * keys moves into an in-memory keystore. No RPC removes a key, so removing it means stopping the
 * process.
 */

const tickMs = durationMs(100);
const maxWaitMs = 30_000;
const maxStartMs = 20_000;
/** A node's options change only when it restarts. */
const launchCheckMs = 10_000;
/** One minute of blocks: what a node may have voted for and then lost in a power cut. */
const marginBlocks = 10;
/**
 * Used without a witness. In this time the chain finalizes what was voted for, unless finality has
 * stalled.
 */
const startupDelayMs = durationMs(120_000);

export interface PolkadotOptions extends NodeDeps {
  readonly chain: PolkadotNode;
  readonly call?: RpcCall;
}

export class PolkadotDriver implements Driver {
  readonly #options: PolkadotOptions;
  readonly #keyFolder: KeyFolder;
  readonly #call: RpcCall;
  readonly #lifecycle = new NodeLifecycle();
  readonly #restartWatermark = new RestartWatermark(marginBlocks);
  readonly #unregistered: UnregisteredCache;
  readonly #startedMs: MonotonicMs;
  /**
   * Without a witness: the delay for this starting watermark, counted from the first activation.
   */
  #delay: { readonly floor: number; readonly delay: StartupDelay } | null = null;
  /** The finalized height that the node reported at its last demotion. */
  #finalized = 0;
  /**
   * This node's keys are or may be registered on chain, or it got keys from elsewhere. It stays
   * down until it is activated.
   */
  #keepDown = false;
  /** Whether the unit was down at this guard's first check, as it is after a power cut. */
  #wasDown: boolean | null = null;
  /**
   * This guard has seen the node with keys in memory. So the node has not lost power since it
   * voted, and remembers its votes.
   */
  #sawKeys = false;
  #launchPassedMs: MonotonicMs | null = null;

  constructor(options: PolkadotOptions) {
    this.#options = options;
    this.#call = options.call ?? callRpc;
    this.#unregistered = new UnregisteredCache({
      stateDir: options.paths.stateDir,
      clock: options.clock,
    });
    this.#startedMs = options.clock.monotonicMs();
    mkdirSync(options.paths.stateDir, { recursive: true, mode: 0o700 });
    this.#keyFolder = new KeyFolder(options.paths);
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#lifecycle.keepUp({ ...this.#options, mayStart: () => !this.#keepDown }, signal);
  }

  prepare(): void {
    this.#options.clearWatermark();
  }

  /**
   * @throws Error SetKeysNeeded, with the call that an operator must sign, or another error if the
   * node cannot be verified as the validator.
   */
  async activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#lifecycle.begin();
    const { chain } = this.#options;
    if (chain.mode === 'distinct-keys') await this.#startAboveWatermark(activation, signal);
    else await this.#startWithoutKeys(signal);
    if ((await fetchHealth(this.#call, chain.rpc, signal)).isSyncing) {
      throw new Error('the node is syncing');
    }
    if (!(await isAuthority(this.#call, chain.rpc, signal))) {
      throw new Error('the node was not started with --validator');
    }
    if (chain.mode === 'distinct-keys') await this.#requireRegisteredKeys(signal);
    else await this.#insertKeys(activation, signal);
    this.#lifecycle.open();
    this.#keepDown = false;
  }

  /** Starts the unit if it is down, and waits until `query` succeeds or times out. */
  async #start(query: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
    const { unit, units, clock } = this.#options;
    if (!(await units.isDown(unit))) return;
    if (!(await units.start(unit))) throw new Error(`${unit} did not start`);
    await pollUntil({ clock, timeoutMs: maxStartMs, signal, intervalMs: tickMs }, async () => {
      if (this.#lifecycle.isClosing)
        throw new Error('the gate closed before the activation finished');
      return query().then(
        () => true,
        () => false,
      );
    });
  }

  async #checkKeystorePath(): Promise<Distress | null> {
    const { unit, units, paths } = this.#options;
    if ((await units.property(unit, 'ExecStart')).includes(paths.keyDir)) return null;
    const message = `${unit} must start the node with --keystore-path ${paths.keyDir}`;
    return { code: 'GuardRefused', message };
  }

  /** What `activate` would refuse about how the node was started. */
  async #checkLaunch(signal: AbortSignal): Promise<Distress | null> {
    const { chain, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const checkedMs = this.#launchPassedMs;
    if (checkedMs !== null && elapsedMs(checkedMs, nowMs) < launchCheckMs) return null;
    if (!(await isAuthority(this.#call, chain.rpc, signal))) {
      return { code: 'GuardRefused', message: 'the node was not started with --validator' };
    }
    const obstacle = chain.mode === 'insert-key' ? await this.#checkKeystorePath() : null;
    if (obstacle === null) this.#launchPassedMs = nowMs;
    return obstacle;
  }

  async #startWithoutKeys(signal: AbortSignal): Promise<void> {
    const { chain } = this.#options;
    const obstacle = await this.#checkKeystorePath();
    if (obstacle) throw new DistressError(obstacle.code, obstacle.message);
    await this.#start(() => fetchHealth(this.#call, chain.rpc, signal), signal);
  }

  /**
   * A node with its own keys votes as soon as it is up, so it stays down until the chain has passed
   * the starting watermark. A standby that was running when its keys were registered has lost no
   * vote, and keeps running.
   */
  async #startAboveWatermark(activation: Activation, signal: AbortSignal): Promise<void> {
    const { chain, unit, units } = this.#options;
    if (activation.floor.kind !== 'slot')
      throw new Error(
        `the starting watermark is of kind ${activation.floor.kind}: expected a height`,
      );
    const mayHaveLostVotes = activation.isResumed === true && this.#wasDown !== false;
    const isRunningStandby = !this.#keepDown && !(await units.isDown(unit));
    if (!isRunningStandby && (mayHaveLostVotes || this.#finalized < activation.floor.slot)) {
      // systemd may have started it at boot.
      this.#keepDown = true;
      await ensureStopped(this.#options);
      if (chain.witness === undefined) await this.#delayAndStart(activation.floor.slot, signal);
      else
        await this.#waitForFinality(
          { ...activation, isResumed: mayHaveLostVotes },
          chain.witness,
          signal,
        );
    }
    await this.#start(() => fetchHealth(this.#call, chain.rpc, signal), signal);
  }

  /** Without a witness, only the node itself can confirm that the delay was long enough. */
  async #delayAndStart(floor: number, signal: AbortSignal): Promise<void> {
    const { chain, clock } = this.#options;
    if (this.#delay?.floor !== floor)
      this.#delay = { floor, delay: new StartupDelay(clock, startupDelayMs) };
    await this.#delay.delay.wait(() => this.#lifecycle.isClosing, signal);
    const readHead = (): Promise<number> => this.#readHead(chain.rpc, signal);
    await this.#start(readHead, signal);
    const head = await readHead();
    if (head > floor) return;
    this.#delay = null;
    await ensureStopped(this.#options);
    throw new Error(
      `the chain has not passed ${floor}: it is at ${head}. Set chain.witness in the guard's file, so that the node starts only when it has`,
    );
  }

  async #requireRegisteredKeys(signal: AbortSignal): Promise<void> {
    const { rpc, sessionKeys, stash } = this.#options.chain;
    if (!(await hasSessionKeys(this.#call, { url: rpc, keys: sessionKeys }, signal))) {
      throw new DistressError(
        'SessionKeysMissing',
        'the keystore of the node lacks the keys in chain.sessionKeys. Run author_rotateKeysWithOwner, and write the new keys to the guard’s file',
      );
    }
    if (
      (await fetchStorage(this.#call, { url: rpc, key: nextKeys(stash) }, signal)) !== sessionKeys
    ) {
      throw new DistressError(
        'SetKeysNeeded',
        `sign stakingRcClient.setKeys(keys: ${sessionKeys}, proof: the one from author_rotateKeysWithOwner) on Asset Hub ` +
          'with the stash or its staking proxy. The keys take effect in the session after next',
      );
    }
  }

  async #insertKeys(activation: Activation, signal: AbortSignal): Promise<void> {
    const { chain, paths } = this.#options;
    const keys = parseSessionKeys(activation.key, chain.sessionKeys);
    if (await this.#hasKeys(signal)) {
      throw new Error(
        'the node already has the session keys, although the guard has not inserted them',
      );
    }
    await this.#waitForFinality(
      { ...activation, isResumed: activation.isResumed === true && !this.#sawKeys },
      chain.rpc,
      signal,
    );
    await requireOwnSessionKeys(this.#call, chain, keys, signal);
    chownToUser(await findUnitUser(this.#options), paths.keyDir);
    for (const { type, suri, public: publicKey } of keys) {
      if (this.#lifecycle.isClosing)
        throw new Error('the gate closed before the activation finished');
      // The keystore names each file after the key's type and public key.
      this.#keyFolder.claim(Buffer.from(type).toString('hex') + publicKey.slice(2).toLowerCase());
      await this.#call(
        chain.rpc,
        { method: 'author_insertKey', params: [type, suri, publicKey] },
        signal,
      );
    }
    if (readdirSync(paths.keyDir).length < keys.length) {
      throw new Error(`the node did not store the keys in ${paths.keyDir}`);
    }
    if (!(await this.#hasKeys(signal)))
      throw new Error('the node does not report the session keys');
  }

  /**
   * Waits until finality has passed everything that the previous holder, or this node before a
   * restart, may have voted for.
   */
  async #waitForFinality(activation: Activation, url: string, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const floor = await this.#restartWatermark.resolve(activation, () =>
      this.#readHead(url, signal),
    );
    let head = 0;
    const passed = await pollUntil(
      { clock, timeoutMs: maxWaitMs, signal, intervalMs: tickMs },
      async () => {
        if (this.#lifecycle.isClosing)
          throw new Error('the gate closed before the activation finished');
        head = (
          await fetchFinalizedHeader(this.#call, url, signal).catch(
            logAndReturn('Reading the finalized head', { number: head }),
          )
        ).number;
        return head > floor;
      },
    );
    if (!passed) throw new Error(`finality has not passed ${floor}: it is at ${head}`);
  }

  /** A node without peers reports a stale head. */
  async #readHead(url: string, signal: AbortSignal): Promise<number> {
    const { peers, shouldHavePeers, isSyncing } = await fetchHealth(this.#call, url, signal);
    if (isSyncing || (shouldHavePeers && peers === 0)) {
      throw new Error('the node does not know the head of the chain yet');
    }
    return (await fetchHeader(this.#call, { url }, signal)).number;
  }

  #hasKeys(signal: AbortSignal): Promise<boolean> {
    return hasSessionKeys(
      this.#call,
      { url: this.#options.chain.rpc, keys: this.#options.chain.sessionKeys },
      signal,
    );
  }

  // A node has no gate that closes immediately. `demote` follows.
  closeGate(): void {
    this.#lifecycle.close();
  }

  /** @throws Error if it cannot be verified that nothing can be signed. */
  async demote(signal: AbortSignal): Promise<void> {
    await this.#lifecycle.demote(() => this.#removeKeys(signal));
  }

  async #removeKeys(signal: AbortSignal): Promise<void> {
    const { chain, unit, units, paths, clock, stopMs } = this.#options;
    const isDown = await units.isDown(unit);
    this.#wasDown ??= isDown;
    if (chain.mode === 'distinct-keys') {
      const deadline = AbortSignal.any([signal, clock.timeout(durationMs(stopMs / 2))]);
      if (isDown) {
        this.#keepDown ||= !(await this.#isUnregisteredWhileDown(deadline));
        return;
      }
      const [isUnregistered, finalized] = await Promise.all([
        this.#isUnregistered(chain.rpc, deadline).catch(
          logAndReturn('Reading the registered keys', false),
        ),
        fetchFinalizedHeader(this.#call, chain.rpc, deadline).catch(
          logAndReturn('Reading the finalized head', null),
        ),
      ]);
      this.#finalized = finalized?.number ?? this.#finalized;
      this.#unregistered.record(isUnregistered);
      if (isUnregistered) return;
      this.#keepDown = true;
      await ensureStopped(this.#options);
      return;
    }
    // Deleting the file does not remove the key from a running node.
    const isEmpty = readdirSync(paths.keyDir).length === 0;
    const reportsKeys = isDown
      ? false
      : await this.#hasKeys(signal).catch(logAndReturn('Checking the session keys', null));
    const hasKeys = reportsKeys !== false;
    this.#sawKeys ||= reportsKeys === true;
    if (!isDown && isEmpty && !hasKeys) return;
    await ensureStopped(this.#options);
    this.#keyFolder.empty();
    // With a keystore elsewhere, a restart would make it a validator again.
    this.#keepDown ||=
      (!isDown && isEmpty) || !(await units.property(unit, 'ExecStart')).includes(paths.keyDir);
    if (!isDown && !this.#keepDown) await units.start(unit);
  }

  /**
   * True if this node's keys are not registered for the current session, the next, or the one
   * after.
   */
  async #isUnregistered(url: string, signal: AbortSignal): Promise<boolean> {
    const { stash, sessionKeys, babeKey } = this.#options.chain;
    if ((await fetchHealth(this.#call, url, signal)).isSyncing) return false;
    const [next, queued, authorities] = await Promise.all(
      [nextKeys(stash), queuedKeys, babeAuthorities].map((key) =>
        fetchStorage(this.#call, { url, key }, signal),
      ),
    );
    if (typeof queued !== 'string' || typeof authorities !== 'string') return false;
    return (
      next !== sessionKeys &&
      !queued.includes(sessionKeys.slice(2)) &&
      !authorities.includes(babeKey.slice(2))
    );
  }

  async #isUnregisteredWhileDown(signal: AbortSignal): Promise<boolean> {
    const { witness } = this.#options.chain;
    if (witness === undefined) return this.#unregistered.isValid;
    return this.#isUnregistered(witness, signal).catch((error: unknown) => {
      logFailure('Querying the witness', error);
      return this.#unregistered.isValid;
    });
  }

  /** Queries the chain once a minute, so that this node can start automatically after a reboot. */
  async #refreshRegistration(signal: AbortSignal): Promise<void> {
    if (!this.#unregistered.needsRefresh) return;
    const isUnregistered = await this.#isUnregistered(this.#options.chain.rpc, signal);
    this.#unregistered.record(isUnregistered);
    if (isUnregistered) this.#keepDown = false;
  }

  /**
   * systemd at boot, or a rejoin, may start the node while it should stay down. It may have lost
   * its last votes in a power cut, so it is stopped unless the startup delay has passed.
   */
  async #stopIfStartedEarly(signal: AbortSignal): Promise<boolean> {
    const { chain, clock } = this.#options;
    if (!this.#keepDown || elapsedMs(this.#startedMs, clock.monotonicMs()) >= startupDelayMs)
      return false;
    // Until it knows the head, it cannot show that the stash has set other keys.
    const head = await this.#readHead(chain.rpc, signal).catch(
      logAndReturn('Reading the head', null),
    );
    if (head === null || (await this.#isUnregistered(chain.rpc, signal))) return false;
    if (this.#lifecycle.isActivationRequested) return false;
    await ensureStopped(this.#options);
    return true;
  }

  async watermark(): Promise<Watermark | null> {
    return null;
  }

  lostWatermark(): boolean {
    return false;
  }

  async health(isHolder: boolean, signal: AbortSignal): Promise<Health> {
    this.#keyFolder.preserveForeign();
    const { chain } = this.#options;
    try {
      const { isSyncing } = await fetchHealth(this.#call, chain.rpc, signal);
      const progress = {
        synced: !isSyncing,
        height: (await fetchHeader(this.#call, { url: chain.rpc }, signal)).number,
      };
      const hasKeys = await this.#hasKeys(signal);
      const obstacle = isHolder
        ? null
        : await this.#checkLaunch(signal).catch(
            logAndReturn('Checking how the node was started', null),
          );
      if (chain.mode === 'distinct-keys') {
        if (!isHolder) await this.#refreshRegistration(signal);
        if (!isHolder && (await this.#stopIfStartedEarly(signal))) {
          return { synced: false, height: null, distress: this.#explainKeptDown() };
        }
        return {
          ...progress,
          synced: progress.synced && hasKeys,
          distress: hasKeys
            ? obstacle
            : {
                code: 'SessionKeysMissing',
                message: 'the keystore lacks the session keys of this node.',
              },
        };
      }
      if (isHolder && !hasKeys) {
        return {
          ...progress,
          stalled: true,
          distress: {
            code: 'KeysLost',
            message: 'the node has lost its session keys, probably in a restart.',
          },
        };
      }
      if (isHolder || this.#lifecycle.isActivationRequested || !hasKeys)
        return { ...progress, distress: obstacle };
      // It got the keys from somewhere else. Demote it before reporting.
      await this.demote(signal).catch(logAndReturn('Demoting an unexpected validator', undefined));
      return {
        ...progress,
        distress: {
          code: 'KeysUnasked',
          message: 'the node had the session keys, although the guard had not inserted them.',
        },
      };
    } catch (error) {
      return {
        synced: false,
        height: null,
        distress: isHolder
          ? validatorDown(this.#options.chain.rpc, error)
          : this.#explainKeptDown(),
      };
    }
  }

  #explainKeptDown(): Distress | null {
    const { unit, chain } = this.#options;
    if (!this.#keepDown || chain.mode !== 'distinct-keys') return null;
    return {
      code: 'NodeKeptDown',
      message: `the keys of this node are or may be registered on the chain, so it could sign. When the stash has set other keys, run: systemctl start ${unit}`,
    };
  }
}

export const createDriver = (options: DriverOptions): Driver =>
  new PolkadotDriver({ ...buildNodeDeps(options), chain: parseNode(options.config.chain) });
