import { join } from 'node:path';
import type { Distress } from '../../../core/guard/distress.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import { untilAborted, type Health, type DriverOptions } from '../../driver.ts';
import { Horizon } from '../../horizon.ts';
import { createEndpoint, type Endpoint } from '../../round-cache.ts';
import type { SignState, StateFile } from '../../watermark-file.ts';
import { beacon } from '../beacon.ts';
import type { EthereumNode } from '../config.ts';
import { beaconHealth } from '../health.ts';
import { ethereumMark, type EthereumMark } from '../mark.ts';
import { Callers } from './callers.ts';
import { feeRecipientOf, isForBuilders, signRequest } from './duties.ts';
import { serveSigner, type Served } from './server.ts';
import { EthereumSigner, slashable } from './signer.ts';
import { HistoryStore } from './store.ts';

const mainnetForkVersion = '0x00000000';

const markOf = (state: SignState | null): EthereumMark | null =>
  state === null ? null : ethereumMark(state.watermark);

/**
 * The signer of a node, whoever decides what leaves: with its record on the disk, served on
 * loopback, and how it is.
 */
export class SignerHost {
  readonly signer: EthereumSigner;
  readonly store: HistoryStore;
  readonly #chain: EthereumNode;
  readonly #clock: Clock;
  #forkVersion: string | undefined;
  #capellaVersion: string | undefined;
  readonly #horizon: Horizon;
  readonly #callers: Callers;
  #serves = false;

  /**
   * @param of.isOpen the rule that holds before each block or vote, and again before its signature
   * leaves.
   */
  constructor(of: {
    readonly chain: EthereumNode;
    readonly stateDir: string;
    readonly state: StateFile;
    readonly isOpen: () => boolean;
    readonly clock: Clock;
    readonly unitUid?: DriverOptions['unitUid'];
    readonly containerUid?: DriverOptions['containerUid'];
  }) {
    const { chain, stateDir, state, isOpen } = of;
    this.#chain = chain;
    this.#clock = of.clock;
    this.#forkVersion = chain.genesisForkVersion;
    const { unitUid = async () => process.getuid?.() ?? null } = of;
    const { clientUid } = chain;
    this.#callers = new Callers(
      clientUid === undefined
        ? { clock: of.clock, unitUid, containerUid: of.containerUid }
        : { clock: of.clock, unitUid: async () => clientUid },
    );
    this.#horizon = new Horizon({
      clock: of.clock,
      slack: chain.slotsPerEpoch,
      minBlockMs: 4_000,
      passesWithoutBlocks: true,
      readHead: async (signal) => (await beacon.sync(createEndpoint(chain.beacon, signal))).nowSlot,
      signed: () => this.#slotOf(this.signer.watermark()),
    });
    this.store = new HistoryStore({
      file: join(stateDir, 'signed.jsonl'),
      chain: chain.genesisValidatorsRoot,
    });
    this.signer = new EthereumSigner({
      publicKeys: chain.publicKeys,
      genesisValidatorsRoot: chain.genesisValidatorsRoot,
      genesisForkVersion: () => this.#forkVersion ?? mainnetForkVersion,
      capellaForkVersion: () => this.#capellaVersion,
      slotsPerEpoch: chain.slotsPerEpoch,
      store: this.store,
      mark: {
        load: () => markOf(state.load()),
        known: () => markOf(state.loadPossiblyStale()),
        save: (watermark) => {
          state.save({ watermark, detail: null });
        },
      },
      isOpen,
    });
  }

  #slotOf(mark: EthereumMark | null): number {
    return mark === null
      ? 0
      : Math.max(mark.slot, Math.max(mark.source, mark.target) * this.#chain.slotsPerEpoch);
  }

  /**
   * Why not even the client gets this signed, or null. The signer itself refuses what it cannot
   * parse.
   */
  async #objection(publicKey: string, body: unknown): Promise<string | null> {
    const { data: duty } = signRequest.safeParse(body);
    if (duty === undefined) return null;
    const node = (): Endpoint =>
      createEndpoint(this.#chain.beacon, this.#clock.timeout(durationMs(1_000)));
    if (duty.type === 'VOLUNTARY_EXIT') {
      const key = `0x${publicKey.slice(-96).toLowerCase()}`;
      if (this.#chain.exitKeys?.includes(key) !== true) {
        return `${key} is not in chain.exitKeys of the guard: an exit cannot be taken back`;
      }
      this.#capellaVersion ??= await beacon.capellaForkVersion(node()).catch(() => undefined);
    }
    if (isForBuilders(duty)) {
      this.#forkVersion ??= await beacon.genesisForkVersion(node()).catch(() => undefined);
    }
    const recipient = feeRecipientOf(duty)?.toLowerCase();
    if (recipient !== undefined) {
      const isAllowed =
        this.#chain.feeRecipients?.some((one) => one.toLowerCase() === recipient) ?? true;
      return isAllowed ? null : `${recipient} is not in chain.feeRecipients of the guard`;
    }
    const mark = slashable(duty);
    return mark ? this.#horizon.check(this.#slotOf(mark)) : null;
  }

  /** Serves until the signal. */
  async run(sign: Served['sign'], signal: AbortSignal): Promise<void> {
    const { signerPort: port } = this.#chain;
    if (port === undefined) throw new Error('signerPort is not set');
    const { ended } = await serveSigner({
      signer: {
        publicKeys: this.signer.publicKeys,
        admits: (caller) => this.#callers.admits(caller),
        sign: async (publicKey, body) => {
          const reason = await this.#objection(publicKey, body);
          return reason === null ? sign(publicKey, body) : { ok: false, status: 412, reason };
        },
      },
      port,
      signal,
    });
    this.#serves = true;
    await Promise.all([ended, untilAborted(signal)]);
    this.#serves = false;
  }

  /**
   * @param of.isOpened keys should be loaded.
   * @param of.trouble what else keeps it from signing; told where nothing worse is.
   */
  async health(
    of: { readonly isOpened: boolean; readonly trouble: Distress | null },
    signal: AbortSignal,
  ): Promise<Health> {
    this.#callers.refresh();
    const { synced, height, answers } = await beaconHealth(this.#chain.beacon, signal);
    this.#horizon.recordHead(height);
    if (of.isOpened && !this.signer.loaded) {
      return {
        synced,
        height,
        stalled: true,
        distress: {
          code: 'SignerStopped',
          message: 'the record of what was signed could not be written, so nothing more is signed.',
        },
      };
    }
    if (!this.#serves) {
      return {
        synced,
        height,
        distress: { code: 'SignerDown', message: 'the signer does not listen.' },
      };
    }
    return {
      synced,
      height,
      distress:
        of.trouble ??
        this.#callers.trouble ??
        (answers ? null : { code: 'ValidatorDown', message: 'no answer from the beacon node.' }),
    };
  }
}
