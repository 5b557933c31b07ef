import { ArbiterMemory } from '../arbiter-memory.ts';
import type { Health } from '../driver.ts';
import { getJson } from '../http.ts';
import type { MemberDriver, MemberDriverOptions, MemberKey } from '../member-driver.ts';
import type { CometbftNode } from './config.ts';
import { requireOwnSeed } from './key-file.ts';
import { NodeHealth } from './node-health.ts';
import { Connection, type ConnectionOptions } from './privval/connection.ts';
import { MemberSigner } from './privval/member-signer.ts';
import { addressOf } from './probe.ts';
import { Reminder } from './reminder.ts';

/** CometBFT, active-active: the node runs, and its signer asks the arbiter for each signature. */

export interface CometbftMemberOptions extends MemberDriverOptions<CometbftNode> {
  /**
   * The way to the node's privval socket and to its RPC; others than the real ones are for tests.
   */
  readonly dial?: (options: ConnectionOptions) => Pick<Connection, 'connected' | 'run'>;
  readonly ask?: typeof getJson;
}

export class CometbftMemberDriver implements MemberDriver {
  readonly #options: CometbftMemberOptions;
  readonly #signer: MemberSigner;
  readonly #node: NodeHealth;
  readonly #reminder: Reminder;
  readonly #publicKey: Buffer;
  #gate = false;
  #connection: Pick<Connection, 'connected' | 'run'> | null = null;

  constructor(options: CometbftMemberOptions) {
    const {
      config,
      state,
      clock,
      maySign,
      claim,
      look,
      ask = getJson,
      restart = async () => false,
    } = options;
    const { validator, node, chain } = config;
    this.#options = options;
    this.#publicKey = Buffer.from(chain.publicKey, 'base64');
    this.#node = new NodeHealth({
      clock,
      rpc: chain.rpc,
      ask,
      signed: () => this.#signer.watermark(),
    });
    this.#reminder = new Reminder({
      clock,
      rpc: chain.rpc,
      ask,
      restart,
      address: addressOf(chain.publicKey),
    });
    this.#signer = new MemberSigner({
      chainId: chain.chainId,
      validator,
      node,
      publicKey: this.#publicKey,
      state,
      isOpen: () => this.#gate && maySign(),
      claim,
      look,
      clock,
      memory: new ArbiterMemory({ stateDir: config.paths.stateDir, clock }),
    });
  }

  async run(signal: AbortSignal): Promise<void> {
    const { config, clock, dial = (options) => new Connection(options) } = this.#options;
    this.#connection = dial({
      path: config.chain.socket.replace('unix://', ''),
      publicKey: this.#publicKey,
      signer: this.#signer,
      horizon: this.#node.horizon,
      clock,
      signal,
    });
    await this.#connection.run();
  }

  async activate(key: MemberKey): Promise<void> {
    // A key in KMS is compared when it is opened.
    if (Buffer.isBuffer(key)) requireOwnSeed(key, this.#options.config.chain.publicKey);
    this.#signer.load(key);
    this.#gate = true;
  }

  closeGate(): void {
    this.#gate = false;
  }

  // A claim that is under way publishes nothing without its key; once it has ended, nothing is
  // left.
  async demote(): Promise<void> {
    this.#gate = false;
    this.#signer.unload();
    await this.#signer.idle();
  }

  async health(active: boolean, signal: AbortSignal): Promise<Health> {
    const health = await this.#node.look(this.#connection?.connected === true, signal);
    this.#reminder.saw(health.height);
    if (!active || !this.#gate) return health;
    if (!this.#signer.loaded) {
      return {
        ...health,
        stalled: true,
        distress: 'SignerStopped: the watermark could not be written, so nothing more is signed.',
      };
    }
    // What the arbiter did not answer was refused, and the node does not ask for it again. Here is
    // no floor that could forbid it.
    await this.#reminder.look(null, signal);
    return { ...health, distress: health.distress ?? this.#signer.trouble };
  }
}
