import { mkdirSync } from 'node:fs';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import {
  DistressError,
  NotReadyError,
  starting,
  type Distress,
} from '../../../core/guard/distress.ts';
import { isDown } from '../../../core/guard/next-action.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { ClientUnit } from '../../shared/node/client-unit.ts';
import {
  untilAborted,
  type Activation,
  type Driver,
  type Health,
  type InheritedClient,
} from '../../interface/node/driver.ts';
import { KeyFolder } from '../../shared/node/key-folder.ts';
import { StartupDelay, throwIfClosing } from '../../shared/node/node.ts';
import { callRpc, type RpcCall } from '../../shared/rpc/rpc.ts';
import { FinalityWait, slotMs, type Resumption } from './finality-wait.ts';
import { KeyInspector, type Inspection } from './key-inspector.ts';
import type { Standing } from './key-record.ts';
import { checkRole, fetchProgress, type PolkadotOptions } from './node-status.ts';

/**
 * Used without a witness. In this time the chain finalizes what was voted for, unless finality has
 * stalled.
 */
const startupDelayMs = durationMs(120_000);

const needsLease = (standing: Standing): boolean =>
  standing === 'leased' || standing === 'partly-leased';

/**
 * No key moves: a node can sign only while its own keys are registered on chain, and an operator
 * uses the stash to choose which keys those are. Such a node votes as soon as it is up.
 */
export class DistinctKeysDriver implements Driver {
  readonly keyMode = 'cold';
  readonly hasDistinctKeys = true;
  readonly #options: PolkadotOptions;
  readonly #unit: ClientUnit;
  readonly #keyFolder: KeyFolder;
  readonly #call: RpcCall;
  readonly #finality: FinalityWait;
  readonly #keys: KeyInspector;
  #inspected: (Inspection & { readonly height: number; readonly atMs: MonotonicMs }) | null = null;
  /** Without a witness: the delay for this starting watermark, counted from the first activation. */
  #delay: { readonly floor: number; readonly delay: StartupDelay } | null = null;
  /** Without a witness: the starting watermark, which the node's head must have passed. */
  #floorToVerify: number | null = null;
  /** The run of the unit that has lost no vote: the guard started it, or it could not vote yet. */
  #trusted: { readonly run: string | null } | null = null;
  /** Somebody else has started the node while the guard waits to do so. */
  #isStartedEarly = false;
  #isClosing = false;
  /** The run of the unit that was activated. Any other may have lost votes. */
  #active: { readonly run: string | null } | null = null;

  constructor(options: PolkadotOptions) {
    const { paths, clock } = options;
    this.#options = options;
    this.#unit = new ClientUnit(options);
    this.#call = options.call ?? callRpc;
    this.#finality = new FinalityWait(this.#call, clock, null);
    this.#keys = new KeyInspector(options);
    mkdirSync(paths.stateDir, { recursive: true, mode: 0o700 });
    this.#keyFolder = new KeyFolder(paths);
  }

  get keyRun(): string | null {
    return this.#active?.run ?? null;
  }

  /** The guard stops a node that somebody else has started, but that can be after its first vote. */
  get signsOnStart(): boolean {
    return this.#keys.hasRegisteredKeys;
  }

  inherit(client: InheritedClient): void {
    if (client.kind === 'signing') this.#onActivated(client.run);
  }

  #onActivated(run: string | null): void {
    this.#active = this.#trusted = { run };
    this.#inspected = null;
    this.#keys.record.onActivated();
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
    const standing = await this.#keys.recall(signal);
    if (!this.#mayStartAsStandby(standing)) return;
    if (standing === 'absent') return this.#unit.start();
    this.#isClosing = false;
    await this.#startAboveWatermark({ floor: { kind: 'slot', slot: 0 }, isResumed: true }, signal);
  }

  #mayStartAsStandby(standing: Standing): boolean {
    const { role } = this.#keys.record;
    return role === 'leased' ? standing === 'absent' || standing === 'changed' : role !== null;
  }

  async #stop(): Promise<void> {
    await this.#unit.stop();
    this.#keys.record.onStopped();
    this.#onStopped();
  }

  #onStopped(): void {
    this.#trusted = this.#inspected = this.#delay = this.#floorToVerify = null;
    this.#isStartedEarly = false;
    this.#finality.onStopped();
  }

  async #isTrustedRun(): Promise<boolean> {
    const run = await this.#unit.readRun();
    return this.#trusted !== null && (run === null || run === this.#trusted.run);
  }

  /** It does not depend on the node's keys, which can change at any time. `health` reports them. */
  async activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#isClosing = false;
    const { chain, unit, units } = this.#options;
    // A standby that was running when its keys were registered has lost no vote.
    if ((await units.isDown(unit)) || !(await this.#isTrustedRun())) {
      await this.#startAboveWatermark(activation, signal);
    }
    const obstacle = await checkRole(this.#call, chain.rpc, signal).catch(
      logAndReturn('Querying the node', null),
    );
    if (obstacle) throw new DistressError(obstacle.code, obstacle.message);
    this.#onActivated(await this.#unit.readRun());
  }

  async #startAboveWatermark(activation: Resumption, signal: AbortSignal): Promise<void> {
    const { chain, clock, unit, units } = this.#options;
    const { floor } = activation;
    if (floor.kind !== 'slot') {
      throw new Error(`the starting watermark is of kind ${floor.kind}: expected a height`);
    }
    const requireOpening = (): void => {
      throwIfClosing(this.#isClosing);
      if (this.#isStartedEarly) throw new NotReadyError(null, `${unit} was started too early`);
    };
    if (this.#trusted || this.#isStartedEarly) this.#onStopped();
    if (floor.slot > 0 || this.#finality.mayHaveLostVotes(activation)) {
      // systemd may have started it at boot, and it may have voted since.
      if (!(await units.isDown(unit))) await this.#stop();
      if (chain.witness === undefined) {
        if (this.#delay?.floor !== floor.slot) {
          this.#delay = { floor: floor.slot, delay: new StartupDelay(clock, startupDelayMs) };
        }
        this.#floorToVerify = floor.slot;
        await this.#delay.delay.wait(requireOpening, signal);
      } else await this.#finality.wait(activation, { url: chain.witness, requireOpening }, signal);
    }
    requireOpening();
    await this.#unit.start();
    this.#trusted = { run: await this.#unit.readRun() };
  }

  // A node has no gate that closes immediately. `demote` follows.
  closeGate(): void {
    this.#isClosing = true;
  }

  /** @throws Error if it cannot be verified that nothing can be signed. */
  async demote(signal: AbortSignal): Promise<void> {
    const { unit, units, clock, stopMs } = this.#options;
    if (await units.isDown(unit)) {
      if (this.#trusted) this.#onStopped();
    } else {
      const deadline = AbortSignal.any([signal, clock.timeout(durationMs(stopMs / 2))]);
      const { standing, hasAnswered } = await this.#inspect(deadline);
      // A standby that is loading or syncing cannot answer, so its record counts.
      const mayRun = standing === 'absent' && (hasAnswered || !this.#active);
      if (!mayRun) await this.#stop();
    }
    this.#active = this.#inspected = null;
  }

  async #inspect(signal: AbortSignal): Promise<Inspection> {
    const run = await this.#unit.readRun();
    const inspection = await this.#keys.inspect(() => this.#active !== null, signal);
    if (inspection.standing === 'absent' && run !== null) this.#trusted = { run };
    return inspection;
  }

  async #inspectEachBlock(height: number, signal: AbortSignal): Promise<Inspection> {
    const atMs = this.#options.clock.monotonicMs();
    const last = this.#inspected;
    if (last?.hasAnswered && last.height === height && elapsedMs(last.atMs, atMs) < slotMs)
      return last;
    this.#inspected = { ...(await this.#inspect(signal)), height, atMs };
    return this.#inspected;
  }

  /** For a node that runs without an activation, as after a boot, a rejoin or an operator's start. */
  async #mustStop(standing: Standing): Promise<boolean> {
    const mayHaveLostVotes = standing === 'chosen' && !(await this.#isTrustedRun());
    const mustStop = this.#active === null && (needsLease(standing) || mayHaveLostVotes);
    this.#isStartedEarly ||= mustStop;
    return mustStop;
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
      this.#checkSilent(isOpen, error, signal),
    );
    const run = isOpen ? await this.#unit.readRun() : null;
    return run !== null && run !== this.#active?.run ? { ...health, stalled: true } : health;
  }

  async #checkResponding(isOpen: boolean, signal: AbortSignal): Promise<Health> {
    const { rpc } = this.#options.chain;
    const { synced, height } = await fetchProgress(this.#call, rpc, signal);
    await this.#unit.onResponse();
    if (synced && isOpen) this.#finality.lastStop.onHead(height);
    const wrongRole = await checkRole(this.#call, rpc, signal);
    const { standing, distress } = await this.#inspectEachBlock(height, signal);
    // A former holder may run until it can answer, but not if it refuses to.
    const hidesKeys =
      distress?.code === 'GuardRefused' &&
      standing === 'unknown' &&
      this.#keys.record.role === 'leased';
    const mustStop = !isOpen && (hidesKeys || (await this.#mustStop(standing)));
    const phase = isOpen ? 'signing' : 'ready';
    return {
      synced: synced && !mustStop,
      height,
      distress: mustStop
        ? this.#explainKeptDown(standing)
        : (wrongRole ?? (synced ? distress : null)),
      client: {
        phase: synced ? phase : 'catching-up',
        mayHaveKey: isOpen || mustStop,
        mayStart: false,
      },
      ...(isOpen && (await this.#verifyFloor(signal))),
    };
  }

  /** Without a witness, only the node itself can confirm that the delay was long enough. */
  async #verifyFloor(signal: AbortSignal): Promise<Partial<Health>> {
    const floor = this.#floorToVerify;
    if (floor === null) return {};
    const head = await this.#finality
      .readHead(this.#options.chain.rpc, signal)
      .catch(logAndReturn('Reading the head', null));
    if (head === null) return {};
    if (head <= floor) {
      const message = `the chain has not passed ${floor}: it is at ${head}. Set chain.witness in the guard's file, so that the node starts only when it has`;
      return { stalled: true, distress: { code: null, message } };
    }
    this.#floorToVerify = null;
    return {};
  }

  async #checkSilent(isOpen: boolean, error: unknown, signal: AbortSignal): Promise<Health> {
    this.#inspected = null;
    const standing = isOpen ? 'unknown' : await this.#keys.recall(signal);
    const seen = await this.#unit.observe();
    const isLoading = seen.phase === 'starting';
    if (isLoading && standing === 'absent') this.#trusted = { run: await this.#unit.readRun() };
    // Once it has loaded, it votes before the guard can ask it anything.
    const mustStop = isLoading && (await this.#mustStop(standing));
    const mayStart = !isOpen && this.#mayStartAsStandby(standing);
    return {
      synced: false,
      height: null,
      distress:
        !isOpen && !mayStart && isDown(seen) && !seen.isMasked
          ? this.#explainKeptDown(standing)
          : this.#unit.explain(seen, this.#options.chain.rpc, error),
      client: {
        phase: seen.phase,
        mayHaveKey: isOpen || mustStop,
        mayStart: mayStart && !seen.isHeldDown,
      },
    };
  }

  #explainKeptDown(standing: Standing): Distress {
    const { unit } = this.#options;
    if (standing === 'chosen') return starting(unit, 'finality must pass its last vote first.');
    if (!needsLease(standing)) {
      const message = `this node may have the stash's active keys, so it could sign. If it has no copy of the holder's keys, run: systemctl start ${unit}`;
      return { code: 'NodeKeptDown', message };
    }
    return {
      code: standing === 'leased' ? 'StoppedWithKeys' : 'NodeKeptDown',
      message: `this node has session keys of the stash, so it starts only as the holder, once finality has passed their last vote. If you have removed them, delete ${this.#keys.record.file} and restart the guard`,
    };
  }
}
