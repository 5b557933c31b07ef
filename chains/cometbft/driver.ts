import type { Term } from '../../core/safety/ids.ts';
import { isSameMark, type Watermark } from '../../core/safety/watermark.ts';
import { deadForGood } from '../../core/watch/holder-word.ts';
import { Death } from '../death.ts';
import type { Activation, Driver, DriverOptions, Handover, Health } from '../driver.ts';
import { getJson } from '../http.ts';
import { RecordFile } from '../own-record.ts';
import type { StateFile } from '../watermark-file.ts';
import { nodeOf, type CometbftNode } from './config.ts';
import { Doubt } from './doubt.ts';
import { requireOwnSeed } from './key-file.ts';
import { KeyWait } from './key-wait.ts';
import { lastVoteOf, takeOver } from './last-vote.ts';
import { NodeHealth } from './node-health.ts';
import { orderIn, OwnVote } from './own-vote.ts';
import { Connection, type ConnectionOptions } from './privval/connection.ts';
import { Signer } from './privval/signer.ts';
import { addressOf } from './probe.ts';
import { Reminder } from './reminder.ts';

/**
 * CometBFT: the guard is the signer. The node runs on active and standby alike; only the gate
 * moves.
 */

export interface CometbftOptions extends Pick<
  DriverOptions<CometbftNode>,
  'config' | 'state' | 'clock' | 'maySign'
> {
  /**
   * The way to the node's privval socket and to its RPC; others than the real ones are for
   * simulations.
   */
  readonly dial?: (options: ConnectionOptions) => Pick<Connection, 'connected' | 'run'>;
  readonly ask?: typeof getJson;
  /** Starts the node anew when it runs. Without it nobody does. */
  readonly restart?: () => Promise<unknown>;
  /** Without it the guard is never sure that its node is dead. */
  readonly death?: Pick<Death, 'look'>;
  /**
   * Keeps the term over a restart of the guard: without it the last vote is not handed over then.
   */
  readonly record?: Pick<RecordFile, 'load' | 'save'>;
  /** What this node itself has signed. Without it no floor ever falls here. */
  readonly ownVote?: Pick<OwnVote, 'before' | 'lower'>;
}

export class CometbftDriver implements Driver {
  readonly #signer: Signer;
  readonly #options: CometbftOptions;
  readonly #state: StateFile;
  readonly #node: NodeHealth;
  readonly #reminder: Reminder;
  readonly #doubt: Doubt;
  readonly #keyWait: KeyWait;
  #gate = false;
  /** In which this node was opened last; null when nobody knows. */
  #term: Term | null;
  #connection: Pick<Connection, 'connected' | 'run'> | null = null;

  constructor(options: CometbftOptions) {
    this.#options = options;
    this.#term = options.record?.load()?.term ?? null;
    this.#state = options.state;
    const { clock, config, ask = getJson, restart = async () => false } = options;
    const { rpc, publicKey } = config.chain;
    this.#node = new NodeHealth({ clock, rpc, ask, signed: () => this.#signer.watermark() });
    const address = addressOf(publicKey);
    this.#reminder = new Reminder({ clock, rpc, ask, restart, address });
    this.#doubt = new Doubt({ clock, rpc, ask, address });
    this.#keyWait = new KeyWait(clock);
    this.#signer = new Signer({
      chainId: options.config.chain.chainId,
      state: options.state,
      isOpen: () => this.#gate && options.maySign(),
    });
  }

  async run(signal: AbortSignal): Promise<void> {
    const { config, clock, dial = (options) => new Connection(options) } = this.#options;
    this.#connection = dial({
      path: config.chain.socket.replace('unix://', ''),
      publicKey: Buffer.from(config.chain.publicKey, 'base64'),
      signer: this.#signer,
      horizon: this.#node.horizon,
      beforeDuty: async (height) => {
        this.#keyWait.saw(height);
        if (!this.#gate) await this.#keyWait.wait(signal);
      },
      clock,
      signal,
    });
    await this.#connection.run();
  }

  expectKey(version: number | null): void {
    this.#keyWait.expect(version);
  }

  prepare(floor: Watermark): void {
    this.#options.ownVote?.before(floor);
    this.#signer.raise(floor);
  }

  async activate({ key, floor, handover, term }: Activation): Promise<void> {
    requireOwnSeed(key, this.#options.config.chain.publicKey);
    const order = handover ? orderIn(handover, term) : null;
    if (order !== null && isSameMark(order.lowerFloor.to, floor)) {
      this.#options.ownVote?.lower(order);
    } else if (handover) takeOver(this.#state, { floor, handover });
    this.#term = term ?? null;
    if (term !== undefined) this.#options.record?.save({ term, exact: true });
    this.#signer.load(key, floor);
    this.#gate = true;
    this.#keyWait.end();
  }

  closeGate(): void {
    this.#gate = false;
  }

  // Signing is synchronous: when this runs, no signature is under way, and without a key none can
  // begin.
  async demote(): Promise<void> {
    this.#gate = false;
    this.#signer.unload();
  }

  async watermark(): Promise<Watermark | null> {
    return this.#signer.watermark();
  }

  async handover(): Promise<Handover | null> {
    const bytes = lastVoteOf(this.#state.load());
    return bytes === null || this.#term === null ? null : { term: this.#term, bytes };
  }

  lostWatermark(): boolean {
    return this.#state.load() === null;
  }

  async #nodeHealth(active: boolean, signal: AbortSignal): Promise<Health> {
    const connected = this.#connection?.connected === true;
    const health = await this.#node.look(connected, signal);
    const isAway = active && !connected && health.height === null;
    if (await this.#options.death?.look(isAway)) return { ...health, distress: deadForGood };
    const doubts =
      health.synced && health.height !== null && (await this.#doubt.look(health.height, signal));
    return doubts ? { ...health, doubts } : health;
  }

  async health(active: boolean, signal: AbortSignal): Promise<Health> {
    const health = await this.#nodeHealth(active, signal);
    this.#reminder.saw(health.height);
    if (!active || !this.#gate) return health;
    if (!this.#signer.loaded) {
      return {
        ...health,
        stalled: true,
        distress: 'SignerStopped: the watermark could not be written, so nothing more is signed.',
      };
    }
    return {
      ...health,
      distress: health.distress ?? (await this.#reminder.look(this.#signer.watermark(), signal)),
    };
  }
}

/** As the guard of a node has it. */
export const driverOf = (options: DriverOptions): CometbftDriver => {
  const { config, systemctl, state } = options;
  const { stateDir } = config.paths;
  return new CometbftDriver({
    ...options,
    config: { ...config, chain: nodeOf(config.chain) },
    restart: () => systemctl.restart(config.unit),
    death: new Death(systemctl, config.unit),
    record: new RecordFile(stateDir),
    ownVote: new OwnVote({ stateDir, state }),
  });
};
