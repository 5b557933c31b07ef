import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { NotReadyError, toDistress, type Distress } from '../../../core/guard/distress.ts';
import { isDown, type ClientPhase } from '../../../core/guard/next-action.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { ClientUnit } from './client-unit.ts';
import {
  untilAborted,
  type Activation,
  type Driver,
  type Health,
  type InheritedClient,
} from '../../interface/node/driver.ts';
import type { KeyFolder } from './key-folder.ts';
import { throwIfClosing, type NodeDeps } from './node.ts';
import { unreadLaunch, type ClientLaunch } from '../../interface/node/launch.ts';

/** The client's first reply. A driver adds whatever else it shows, so that `query` need not ask again. */
export interface KeyReply {
  readonly hasKey: boolean;
}

/** What a responding client says about itself. */
export interface ClientReply {
  readonly synced: boolean;
  readonly height: number;
  /** Why it could not take the key, or could not do its duties with it. */
  readonly obstacle: Distress | null;
  /** It would refuse the key for now. */
  readonly isLoading?: boolean;
}

export interface HotClientRules {
  /** Reported if the client has lost the guard's key. */
  readonly keyLost: Distress;
  /** Reported if it has a key that the guard did not give it. */
  readonly keyUnasked: Distress;
  /**
   * What a new process does with the key of the one before.
   * - `loses-key`: the key was only in memory.
   * - `resumes`: it loads the key, and knows all that it has signed.
   * - `forgets`: it loads the key, but may have lost its last signatures.
   */
  readonly onRestart: 'loses-key' | 'resumes' | 'forgets';
}

/**
 * The common part of the drivers whose client runs on holder and standby, and takes the key while it
 * runs. Such a client needs minutes to start, so it is stopped only if it may have the key.
 */
export abstract class HotDriver<
  Node extends { readonly rpc: string },
  Reply extends KeyReply = KeyReply,
> implements Driver {
  readonly keyMode = 'hot';
  protected readonly options: NodeDeps & { readonly chain: Node };
  protected readonly unit: ClientUnit;
  protected abstract readonly rules: HotClientRules;
  /** Null if the key reaches the client without a file. */
  protected abstract readonly keyFolder: KeyFolder | null;
  /** `none` lasts from a verified demotion until just before the client gets the key. */
  #key: 'unknown' | 'given' | 'none' = 'unknown';
  /** The run of the unit that got the key. */
  #keyRun: string | null = null;
  /** It got a key from elsewhere, which a restart may bring back. */
  #hadForeignKey = false;
  #isClosing = false;

  constructor(options: NodeDeps & { readonly chain: Node }) {
    this.options = options;
    this.unit = new ClientUnit(options);
  }

  /** @throws Error if the client does not respond. */
  protected abstract queryKey(signal: AbortSignal): Promise<Reply>;
  /** @throws Error if the client does not respond. */
  protected abstract query(reply: Reply, signal: AbortSignal): Promise<ClientReply>;
  /** Why the client might start with a key that is not the guard's, or null. */
  protected abstract checkLaunch(): Promise<Distress | null>;
  /** Must call `beforeKey` before any part of the key leaves the guard. */
  protected abstract loadKey(activation: Activation, signal: AbortSignal): Promise<void>;
  /** @throws Error unless it has verified that the client cannot sign. */
  protected abstract removeKey(signal: AbortSignal): Promise<void>;

  protected get key(): 'unknown' | 'given' | 'none' {
    return this.#key;
  }

  protected get isClosing(): boolean {
    return this.#isClosing;
  }

  protected async readLaunch(): Promise<ClientLaunch> {
    return (await this.options.readLaunch?.()) ?? unreadLaunch;
  }

  protected requireOpening(): void {
    throwIfClosing(this.#isClosing);
  }

  protected async beforeKey(): Promise<void> {
    if (this.runsOnce) this.#keyRun = await this.unit.readRun();
    this.requireOpening();
    this.#key = 'given';
  }

  /** Keeps the client down once it has stopped. */
  protected onForeignKey(): void {
    this.#hadForeignKey = true;
  }

  get runsOnce(): boolean {
    return this.rules.onRestart === 'forgets';
  }

  get keyRun(): string | null {
    return this.#keyRun;
  }

  inherit(client: InheritedClient): void {
    this.#key = client.kind === 'signing' ? 'given' : 'none';
    if (client.kind === 'signing') this.#keyRun = client.run;
  }

  run(signal: AbortSignal): Promise<void> {
    return untilAborted(signal);
  }

  prepare(_floor?: Watermark): void {
    this.options.clearWatermark();
  }

  async start(): Promise<void> {
    if (this.#key !== 'given') this.keyFolder?.empty();
    await this.unit.start();
  }

  async activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#isClosing = false;
    try {
      await this.loadKey(activation, signal);
    } catch (error) {
      const { code, message } = toDistress(error);
      throw this.#key === 'none' && code !== 'KeyInvalid'
        ? new NotReadyError(code, message)
        : error;
    }
  }

  // The client has no gate that closes at once. `demote` follows, and an activation in progress
  // aborts at its next step.
  closeGate(): void {
    this.#isClosing = true;
  }

  async demote(signal: AbortSignal): Promise<void> {
    this.#isClosing = true;
    if (this.#key === 'none') {
      if (await this.#isStillKeyless(signal)) return;
      this.#key = 'unknown';
    }
    await this.removeKey(signal);
    this.#key = 'none';
  }

  /** The guard has given it no key. This rules out one from elsewhere. */
  async #isStillKeyless(signal: AbortSignal): Promise<boolean> {
    const { clock, stopMs, startsWithoutKey } = this.options;
    if (this.keyFolder?.isEmpty() === false) return false;
    const deadline = AbortSignal.any([signal, clock.timeout(durationMs(stopMs / 2))]);
    const reply = await this.queryKey(deadline).catch(logAndReturn('Querying the client', null));
    if (reply?.hasKey === true) this.onForeignKey();
    if (reply !== null) return !reply.hasKey;
    const { phase } = await this.unit.observe();
    return phase === 'starting' && startsWithoutKey() && (await this.#findStartObstacle()) === null;
  }

  async #findStartObstacle(): Promise<Distress | null> {
    return (await this.checkLaunch()) ?? (this.#hadForeignKey ? this.rules.keyUnasked : null);
  }

  async #mayHaveForgotten(): Promise<boolean> {
    if (!this.runsOnce) return false;
    const run = await this.unit.readRun();
    return run !== null && run !== this.#keyRun;
  }

  /** Only the client knows its last duty. */
  async watermark(): Promise<Watermark | null> {
    return null;
  }

  lostWatermark(): boolean {
    return false;
  }

  async health(isOpen: boolean, signal: AbortSignal): Promise<Health> {
    this.keyFolder?.preserveForeign();
    const health = await this.#checkResponding(isOpen, signal).catch((error: unknown) =>
      this.#checkSilent(isOpen, error),
    );
    return isOpen && (await this.#mayHaveForgotten()) ? { ...health, stalled: true } : health;
  }

  async #checkResponding(isOpen: boolean, signal: AbortSignal): Promise<Health> {
    const wasGiven = this.#key === 'given';
    const reply = await this.queryKey(signal);
    const { hasKey } = reply;
    await this.unit.onResponse();
    const { synced, height, obstacle, isLoading = false } = await this.query(reply, signal);
    let phase: ClientPhase = hasKey ? 'signing' : 'ready';
    if (!synced) phase = 'catching-up';
    if (isLoading) phase = 'starting';
    const client = { phase, mayHaveKey: hasKey || this.#key === 'given', mayStart: false };
    if (isOpen) {
      const distress = hasKey ? null : this.rules.keyLost;
      // Before it is ready, it might not confirm a demotion, and would be stopped.
      return { synced, height, client, distress, stalled: phase === 'ready' };
    }
    const isUnasked = hasKey && !wasGiven && this.#key !== 'given';
    return { synced, height, client, distress: isUnasked ? this.rules.keyUnasked : obstacle };
  }

  async #checkSilent(isOpen: boolean, error: unknown): Promise<Health> {
    const seen = await this.unit.observe();
    const obstacle = isDown(seen) && !seen.isHeldDown ? await this.#findStartObstacle() : null;
    const mayHaveKey = this.#key === 'given';
    const mustDropKey = mayHaveKey && this.rules.onRestart !== 'resumes';
    const mayStart = !seen.isHeldDown && obstacle === null && !mustDropKey;
    return {
      synced: false,
      height: null,
      distress: obstacle ?? this.unit.explain(seen, this.options.chain.rpc, error),
      client: { phase: seen.phase, mayHaveKey, mayStart },
      stalled: isOpen && isDown(seen) && mustDropKey,
    };
  }
}
