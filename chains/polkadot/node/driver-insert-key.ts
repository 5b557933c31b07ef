import { mkdirSync, readdirSync } from 'node:fs';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { DistressError, type Distress } from '../../../core/guard/distress.ts';
import { elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import type { Activation, Health } from '../../interface/node/driver.ts';
import {
  HotDriver,
  type ClientReply,
  type HotClientRules,
  type KeyReply,
} from '../../shared/node/hot-driver.ts';
import { KeyFolder } from '../../shared/node/key-folder.ts';
import { chownToUser, findUnitUser } from '../../shared/node/node.ts';
import { callRpc, type RpcCall } from '../../shared/rpc/rpc.ts';
import { getSealedKeys, type PolkadotNode } from '../config.ts';
import { FinalityWait, slotMs } from './finality-wait.ts';
import { explainReplaced, explainUnreadable } from './key-distress.ts';
import { hasSessionKeys } from '../protocol/node-rpc.ts';
import { checkRole, fetchProgress, type PolkadotOptions } from './node-status.ts';
import { parseSessionKeys, requireOwnSessionKeys } from '../keys/session-keys.ts';
import {
  fetchOwned,
  getPublicKey,
  listEffective,
  StashKeysReader,
} from '../protocol/stash-keys.ts';
import { usesKeyFolder } from './layout.ts';

/** A node's options change only when it restarts. */
const launchCheckMs = 10_000;

/**
 * One set of keys moves into an in-memory keystore. No RPC removes a key, so removing it means
 * stopping the process.
 */
export class InsertKeyDriver extends HotDriver<PolkadotNode> {
  protected readonly rules: HotClientRules = {
    keyLost: {
      code: 'KeysLost',
      message: 'the node has lost its session keys, probably in a restart.',
    },
    keyUnasked: {
      code: 'KeysUnasked',
      message: 'the node had the session keys, although the guard had not inserted them.',
    },
    onRestart: 'forgets',
  };
  protected readonly keyFolder: KeyFolder;
  readonly #call: RpcCall;
  readonly #finality: FinalityWait;
  readonly #sealedKeys: string;
  readonly #reader: StashKeysReader;
  #keysPassedMs: MonotonicMs | null = null;
  #launchPassedMs: MonotonicMs | null = null;

  constructor(options: PolkadotOptions) {
    super(options);
    this.#call = options.call ?? callRpc;
    this.#finality = new FinalityWait(this.#call, options.clock, options.paths.stateDir);
    this.#sealedKeys = getSealedKeys(options.chain);
    this.#reader = new StashKeysReader(this.#call, options.chain.stash);
    mkdirSync(options.paths.stateDir, { recursive: true, mode: 0o700 });
    this.keyFolder = new KeyFolder(options.paths);
  }

  #hasKey(signal: AbortSignal): Promise<boolean> {
    const { rpc: url } = this.options.chain;
    return hasSessionKeys(this.#call, { url, keys: this.#sealedKeys }, signal);
  }

  protected async queryKey(signal: AbortSignal): Promise<KeyReply> {
    return { hasKey: await this.#hasKey(signal) };
  }

  protected async query({ hasKey }: KeyReply, signal: AbortSignal): Promise<ClientReply> {
    const progress = await fetchProgress(this.#call, this.options.chain.rpc, signal);
    if (progress.synced && this.key === 'given') this.#finality.lastStop.onHead(progress.height);
    return { ...progress, obstacle: hasKey ? null : await this.#findObstacle(signal) };
  }

  override async health(isOpen: boolean, signal: AbortSignal): Promise<Health> {
    const health = await super.health(isOpen, signal);
    if (!health.synced || health.distress !== null) return health;
    const distress = await this.#checkRotation(isOpen, signal).catch(explainUnreadable);
    return { ...health, distress };
  }

  /** After a rotation, a move would stop a holder that signs, and insert retired keys elsewhere. */
  async #checkRotation(isOpen: boolean, signal: AbortSignal): Promise<Distress | null> {
    const { rpc: url } = this.options.chain;
    const nowMs = this.options.clock.monotonicMs();
    if (this.#keysPassedMs !== null && elapsedMs(this.#keysPassedMs, nowMs) < slotMs) return null;
    const active = listEffective(await this.#reader.read(url, signal));
    const keys = active.filter((name) => !this.#sealedKeys.includes(getPublicKey(name).slice(2)));
    if (active.length > 0 && keys.length === 0) {
      this.#keysPassedMs = nowMs;
      return null;
    }
    const isStandby = !isOpen && this.key === 'none';
    return explainReplaced(
      isStandby && (await fetchOwned(this.#call, { url, keys }, signal)).size > 0,
    );
  }

  async #findObstacle(signal: AbortSignal): Promise<Distress | null> {
    const { chain, clock } = this.options;
    const nowMs = clock.monotonicMs();
    const passedMs = this.#launchPassedMs;
    if (passedMs !== null && elapsedMs(passedMs, nowMs) < launchCheckMs) return null;
    const obstacle = (await checkRole(this.#call, chain.rpc, signal)) ?? (await this.checkLaunch());
    if (obstacle === null) this.#launchPassedMs = nowMs;
    return obstacle;
  }

  protected async checkLaunch(): Promise<Distress | null> {
    const { unit, paths } = this.options;
    const launch = await this.readLaunch();
    if (usesKeyFolder(launch, paths.keyDir)) return null;
    const rule = `${unit} must start the node with --keystore-path ${paths.keyDir}`;
    const [gap] = launch.gaps;
    const message = gap ? `${rule}, which the guard cannot verify: ${gap.cause}` : rule;
    return { code: 'GuardRefused', message };
  }

  protected async loadKey(activation: Activation, signal: AbortSignal): Promise<void> {
    const { chain, paths } = this.options;
    const obstacle = (await this.checkLaunch()) ?? (await checkRole(this.#call, chain.rpc, signal));
    if (obstacle) throw new DistressError(obstacle.code, obstacle.message);
    const { synced } = await fetchProgress(this.#call, chain.rpc, signal);
    if (!synced) throw new Error('the node is syncing');
    const keys = parseSessionKeys(activation.key, this.#sealedKeys);
    if (await this.#hasKey(signal)) {
      throw new Error(
        'the node already has the session keys, although the guard has not inserted them',
      );
    }
    const requireOpening = (): void => this.requireOpening();
    await this.#finality.wait(activation, { url: chain.rpc, requireOpening }, signal);
    await requireOwnSessionKeys(this.#call, chain, keys, signal);
    chownToUser(await findUnitUser(this.options), paths.keyDir);
    this.#finality.lastStop.clear();
    await this.beforeKey();
    for (const { type, suri, public: publicKey } of keys) {
      requireOpening();
      // The keystore names each file after the key's type and public key.
      this.keyFolder.claim(Buffer.from(type).toString('hex') + publicKey.slice(2).toLowerCase());
      const params = [type, suri, publicKey];
      await this.#call(chain.rpc, { method: 'author_insertKey', params }, signal);
    }
    if (readdirSync(paths.keyDir).length < keys.length) {
      this.onForeignKey();
      throw new Error(`the node did not store the keys in ${paths.keyDir}`);
    }
    if (!(await this.#hasKey(signal))) throw new Error('the node does not report the session keys');
  }

  protected async removeKey(signal: AbortSignal): Promise<void> {
    const hadKeys = this.key === 'given' || !this.keyFolder.isEmpty();
    if (this.keyFolder.isEmpty()) {
      const hasKeys = await this.#hasKey(signal).catch(logAndReturn('Checking the keys', null));
      if (hasKeys === false && !hadKeys) return;
      // With a keystore elsewhere, a restart would make it a validator again.
      if (hasKeys === true) this.onForeignKey();
    }
    await this.unit.stop();
    if (hadKeys) this.#finality.onStopped();
    this.keyFolder.empty();
  }
}
