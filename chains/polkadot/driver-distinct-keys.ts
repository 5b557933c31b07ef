import { mkdirSync } from 'node:fs';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { DistressError, type Distress } from '../../core/guard/distress.ts';
import { isDown } from '../../core/guard/next-action.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { ClientUnit } from '../client-unit.ts';
import {
  untilAborted,
  type Activation,
  type Driver,
  type Health,
  type InheritedClient,
} from '../driver.ts';
import { KeyFolder } from '../key-folder.ts';
import { StartupDelay } from '../node.ts';
import { callRpc, type RpcCall } from '../rpc.ts';
import { FinalityWait, type Resumption } from './finality-wait.ts';
import { fetchHealth, fetchStorage, hasSessionKeys } from './node-rpc.ts';
import { checkRole, fetchProgress, type PolkadotOptions } from './node-status.ts';
import { babeAuthorities, nextKeys, queuedKeys } from './storage.ts';
import { UnregisteredCache } from './unregistered-cache.ts';

/**
 * Used without a witness. In this time the chain finalizes what was voted for, unless finality has
 * stalled.
 */
const startupDelayMs = durationMs(120_000);

/**
 * No key moves: a node can sign only while its own keys are registered on chain, and an operator
 * uses the stash to choose which keys those are. Such a node votes as soon as it is up.
 */
export class DistinctKeysDriver implements Driver {
  readonly keyMode = 'cold';
  readonly #options: PolkadotOptions;
  readonly #unit: ClientUnit;
  readonly #keyFolder: KeyFolder;
  readonly #call: RpcCall;
  readonly #finality: FinalityWait;
  readonly #unregistered: UnregisteredCache;
  /** When the node last stopped with registered keys, at the latest. */
  #stoppedMs: MonotonicMs;
  /** Without a witness: the delay for this starting watermark, counted from the first activation. */
  #delay: { readonly floor: number; readonly delay: StartupDelay } | null = null;
  /** Without a witness: the starting watermark, which the node's head must have passed. */
  #floorToVerify: number | null = null;
  /** Its keys are or may be registered on chain, so it starts only above its watermark. */
  #keepDown = false;
  #isClosing = false;
  /** The run of the unit that was activated. Any other may have lost votes. */
  #active: { readonly run: string | null; isVerified: boolean } | null = null;

  constructor(options: PolkadotOptions) {
    const { paths, clock } = options;
    this.#options = options;
    this.#unit = new ClientUnit(options);
    this.#call = options.call ?? callRpc;
    this.#finality = new FinalityWait(this.#call, clock, null);
    this.#unregistered = new UnregisteredCache({ stateDir: paths.stateDir, clock });
    this.#stoppedMs = clock.monotonicMs();
    mkdirSync(paths.stateDir, { recursive: true, mode: 0o700 });
    this.#keyFolder = new KeyFolder(paths);
  }

  get keyRun(): string | null {
    return this.#active?.run ?? null;
  }

  inherit(client: InheritedClient): void {
    if (client.kind === 'signing') this.#active = { run: client.run, isVerified: false };
  }

  onAdopted(floor: Watermark): void {
    if (floor.kind === 'slot' && this.#options.chain.witness === undefined) {
      this.#floorToVerify = floor.slot;
    }
  }

  run(signal: AbortSignal): Promise<void> {
    return untilAborted(signal);
  }

  prepare(): void {
    this.#options.clearWatermark();
  }

  /**
   * The stash may have registered its keys while it ran as a standby. No other node can then sign, so
   * it starts as a holder would.
   */
  async start(signal: AbortSignal): Promise<void> {
    if (this.#keepDown && this.#unregistered.wasUnregistered) {
      this.#isClosing = false;
      await this.#startAboveWatermark(
        { floor: { kind: 'slot', slot: 0 }, isResumed: true },
        signal,
      );
      this.#keepDown = false;
    } else if (await this.#isUnregisteredWhileDown(signal)) await this.#unit.start();
    else this.#onStoppedWithKeys();
  }

  #onStoppedWithKeys(): void {
    this.#keepDown = true;
    this.#stoppedMs = this.#options.clock.monotonicMs();
    this.#delay = this.#floorToVerify = null;
    this.#finality.onStopped();
  }

  /**
   * A node that is still starting counts as activated, and `health` verifies it later.
   * @throws DistressError SetKeysNeeded, with the call that an operator must sign.
   */
  async activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#isClosing = false;
    const { chain, unit, units } = this.#options;
    // A standby that was running when its keys were registered has lost no vote.
    if (this.#keepDown || (await units.isDown(unit))) {
      await this.#startAboveWatermark(activation, signal);
    }
    const progress = await fetchProgress(this.#call, chain.rpc, signal).catch(
      logAndReturn('Querying the node', null),
    );
    const obstacle = progress?.synced === true ? await this.#checkRegistration(signal) : null;
    if (obstacle) throw new DistressError(obstacle.code, obstacle.message);
    this.#active = { run: await this.#unit.readRun(), isVerified: false };
    this.#unregistered.onActivated();
    this.#keepDown = false;
  }

  async #startAboveWatermark(activation: Resumption, signal: AbortSignal): Promise<void> {
    const { chain, clock, unit, units } = this.#options;
    const { floor } = activation;
    if (floor.kind !== 'slot') {
      throw new Error(`the starting watermark is of kind ${floor.kind}: expected a height`);
    }
    const requireOpening = (): void => {
      if (this.#isClosing) throw new Error('the gate closed before the activation finished');
    };
    if (floor.slot > 0 || this.#finality.mayHaveLostVotes(activation)) {
      this.#keepDown = true;
      // systemd may have started it at boot, and it may have voted since.
      if (!(await units.isDown(unit))) {
        await this.#unit.stop();
        this.#onStoppedWithKeys();
      }
      if (chain.witness === undefined) {
        if (this.#delay?.floor !== floor.slot) {
          this.#delay = { floor: floor.slot, delay: new StartupDelay(clock, startupDelayMs) };
        }
        this.#floorToVerify = floor.slot;
        await this.#delay.delay.wait(() => this.#isClosing, signal);
      } else await this.#finality.wait(activation, { url: chain.witness, requireOpening }, signal);
    }
    requireOpening();
    await this.#unit.start();
  }

  async #checkNode(signal: AbortSignal): Promise<Distress | null> {
    const { rpc: url, sessionKeys: keys } = this.#options.chain;
    if (await hasSessionKeys(this.#call, { url, keys }, signal)) {
      return checkRole(this.#call, url, signal);
    }
    return {
      code: 'SessionKeysMissing',
      message:
        'the keystore of the node lacks the keys in chain.sessionKeys. Run author_rotateKeysWithOwner, and write the new keys to the guard’s file',
    };
  }

  async #checkRegistration(signal: AbortSignal): Promise<Distress | null> {
    const { rpc: url, sessionKeys, stash } = this.#options.chain;
    const obstacle = await this.#checkNode(signal);
    if (obstacle) return obstacle;
    const registered = await fetchStorage(this.#call, { url, key: nextKeys(stash) }, signal);
    if (registered === sessionKeys) return null;
    return {
      code: 'SetKeysNeeded',
      message:
        `sign stakingRcClient.setKeys(keys: ${sessionKeys}, proof: the one from author_rotateKeysWithOwner) on Asset Hub ` +
        'with the stash or its staking proxy. The keys take effect in the session after next',
    };
  }

  // A node has no gate that closes immediately. `demote` follows.
  closeGate(): void {
    this.#isClosing = true;
  }

  /** @throws Error if it cannot be verified that nothing can be signed. */
  async demote(signal: AbortSignal): Promise<void> {
    const { chain, unit, units, clock, stopMs } = this.#options;
    const getDeadline = (): AbortSignal =>
      AbortSignal.any([signal, clock.timeout(durationMs(stopMs / 2))]);
    if (await units.isDown(unit)) {
      if (this.#active) this.#onStoppedWithKeys();
      else this.#keepDown ||= !(await this.#isUnregisteredWhileDown(getDeadline()));
    } else {
      const isUnregistered = await this.#isUnregistered(chain.rpc, getDeadline()).catch(
        logAndReturn('Reading the registered keys', null),
      );
      if (isUnregistered !== null) this.#unregistered.record(isUnregistered);
      // A standby that is loading or syncing cannot say. It may run if it could be started.
      const mayRun =
        isUnregistered ?? (!this.#active && (await this.#isUnregisteredWhileDown(getDeadline())));
      if (!mayRun) {
        await this.#unit.stop();
        this.#onStoppedWithKeys();
      }
    }
    this.#active = null;
  }

  /**
   * True if this node's keys are not registered for the current session, the next, or the one
   * after. Null if that node is syncing.
   */
  async #isUnregistered(url: string, signal: AbortSignal): Promise<boolean | null> {
    const { stash, sessionKeys, babeKey } = this.#options.chain;
    if ((await fetchHealth(this.#call, url, signal)).isSyncing) return null;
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
    const isUnregistered = await this.#isUnregistered(witness, signal).catch(
      logAndReturn('Querying the witness', null),
    );
    return isUnregistered ?? this.#unregistered.isValid;
  }

  /** Queries the chain once a minute, so that this node can start automatically after a reboot. */
  async #refreshRegistration(signal: AbortSignal): Promise<void> {
    if (!this.#unregistered.needsRefresh) return;
    const isUnregistered = await this.#isUnregistered(this.#options.chain.rpc, signal);
    if (isUnregistered !== null) this.#unregistered.record(isUnregistered);
    if (isUnregistered) this.#keepDown = false;
  }

  /**
   * systemd at boot, or a rejoin, may start the node while it should stay down. It may have lost
   * its last votes, so it must stop unless the startup delay has passed.
   */
  async #isStartedEarly(signal: AbortSignal): Promise<boolean> {
    const { chain, clock } = this.#options;
    const sinceStopMs = elapsedMs(this.#stoppedMs, clock.monotonicMs());
    if (!this.#keepDown || sinceStopMs >= startupDelayMs) return false;
    // Until it knows the head, it cannot show that the stash has set other keys.
    const head = await this.#tryHead(signal);
    return head !== null && !(await this.#isUnregistered(chain.rpc, signal));
  }

  #tryHead(signal: AbortSignal): Promise<number | null> {
    return this.#finality
      .readHead(this.#options.chain.rpc, signal)
      .catch(logAndReturn('Reading the head', null));
  }

  async watermark(): Promise<Watermark | null> {
    return null;
  }

  lostWatermark(): boolean {
    return false;
  }

  async health(isOpen: boolean, signal: AbortSignal): Promise<Health> {
    this.#keyFolder.preserveForeign();
    const health = await this.#checkResponding(isOpen, signal).catch((error: unknown) =>
      this.#checkSilent(isOpen, error),
    );
    const run = isOpen ? await this.#unit.readRun() : null;
    return run !== null && run !== this.#active?.run ? { ...health, stalled: true } : health;
  }

  async #checkResponding(isOpen: boolean, signal: AbortSignal): Promise<Health> {
    const { synced, height } = await fetchProgress(this.#call, this.#options.chain.rpc, signal);
    await this.#unit.onResponse();
    if (synced && isOpen) this.#finality.lastStop.onHead(height);
    if (!isOpen) await this.#refreshRegistration(signal);
    const isEarly = !isOpen && (await this.#isStartedEarly(signal));
    const distress = isEarly ? this.#explainKeptDown() : await this.#checkNode(signal);
    const phase = isOpen ? 'signing' : 'ready';
    return {
      synced: synced && !isEarly && distress?.code !== 'SessionKeysMissing',
      height,
      distress,
      client: {
        phase: synced ? phase : 'catching-up',
        mayHaveKey: isOpen || isEarly,
        mayStart: false,
      },
      ...(isOpen && (await this.#verifyActivation(signal))),
    };
  }

  /** Without a witness, only the node itself can confirm that the delay was long enough. */
  async #verifyActivation(signal: AbortSignal): Promise<Partial<Health>> {
    const active = this.#active;
    const head = active?.isVerified === false ? await this.#tryHead(signal) : null;
    if (active === null || head === null) return {};
    if (this.#floorToVerify !== null && head <= this.#floorToVerify) {
      const message = `the chain has not passed ${this.#floorToVerify}: it is at ${head}. Set chain.witness in the guard's file, so that the node starts only when it has`;
      return { stalled: true, distress: { code: null, message } };
    }
    const distress = await this.#checkRegistration(signal);
    active.isVerified = distress === null;
    return { distress };
  }

  async #checkSilent(isOpen: boolean, error: unknown): Promise<Health> {
    const seen = await this.#unit.observe();
    const isFenced = this.#keepDown && !this.#unregistered.wasUnregistered;
    const mayStart = !isOpen && !isFenced && !seen.isHeldDown;
    return {
      synced: false,
      height: null,
      distress:
        isFenced && isDown(seen)
          ? this.#explainKeptDown()
          : this.#unit.explain(seen, this.#options.chain.rpc, error),
      client: { phase: seen.phase, mayHaveKey: isOpen, mayStart },
    };
  }

  #explainKeptDown(): Distress {
    return {
      code: 'NodeKeptDown',
      message: `the keys of this node are or may be registered on the chain, so it could sign. When the stash has set other keys, run: systemctl start ${this.#options.unit}`,
    };
  }
}
