import { sign, type KeyObject } from 'node:crypto';
import { logFailure } from '../../../../adapters/os/failure-log.ts';
import {
  formatDuty,
  maxWatermark,
  checkDuty,
  type Watermark,
} from '../../../../core/safety/watermark.ts';
import { toPrivateKey } from '../../../../adapters/os/ed25519.ts';
import type { StateFile, SignState } from '../../../shared/signer/watermark-file.ts';
import { isSignable, toWatermark, toLastDuty } from './duty.ts';
import { rawSignBytes, type RawBytes } from './raw-bytes.ts';
import type { Proposal, Vote } from './read.ts';
import {
  hashContent,
  extensionBytes,
  refusalCodes,
  signBytes,
  hasExtension,
  type Signed,
} from './write.ts';

/**
 * Signs votes and proposals while the gate is open, each duty at most once. All connections of a
 * node share one signer.
 */

export interface SignRefusal {
  readonly ok: false;
  readonly code: number;
  readonly reason: string;
}
export type SignOutcome<Result = Signed> =
  { readonly ok: true; readonly signed: Result } | SignRefusal;

export const refuse = (code: number, reason: string): SignRefusal => ({ ok: false, code, reason });

export const seedBytes = 32;

export class Signer {
  readonly #chainId: string;
  readonly #state: StateFile;
  readonly #isOpen: () => boolean;
  #key: KeyObject | null = null;
  #last: SignState | null = null;
  #floor: Watermark | null = null;

  /**
   * @param options.isOpen whether this node may sign. Checked before each signature, and again
   * before it is released.
   */
  constructor(options: { chainId: string; state: StateFile; isOpen: () => boolean }) {
    this.#chainId = options.chainId;
    this.#state = options.state;
    this.#isOpen = options.isOpen;
  }

  /**
   * Loads the key and raises the watermark to `floor`. The caller wipes `seed`.
   * @throws if the watermark cannot be read or written.
   */
  load(seed: Buffer, floor: Watermark): void {
    if (seed.length !== seedBytes) {
      throw new Error(`the key has ${seed.length} bytes, expected ${seedBytes}`);
    }
    this.raise(floor);
    this.#key = toPrivateKey(seed);
  }

  /**
   * Raises the durable watermark to at least `floor`.
   * @throws if the disk cannot be read or written.
   */
  raise(floor: Watermark): void {
    const isCurrent = this.#state.load() !== null;
    this.#last = this.#state.loadPossiblyStale();
    const raised = maxWatermark(this.#last?.watermark ?? null, floor);
    if (raised !== null && (!isCurrent || raised !== this.#last?.watermark)) {
      this.#state.save({ watermark: raised, detail: null });
      this.#last = { watermark: raised, detail: null };
    }
    this.#floor = floor;
  }

  get floor(): Watermark | null {
    return this.#floor;
  }

  /** False after `unload`, and after a failed watermark write until the key is loaded again. */
  get loaded(): boolean {
    return this.#key !== null;
  }

  /** Drops the key. Nothing more can be signed. */
  unload(): void {
    this.#key = null;
  }

  /** The highest duty that may have been signed here, or null if there is none. */
  watermark(): Watermark | null {
    return this.#last?.watermark ?? this.#state.load()?.watermark ?? null;
  }

  /**
   * Signs one duty, or returns a refusal. It is synchronous from the check to the durable write, so
   * no other request can come in between.
   */
  sign(duty: Vote | Proposal, chainId: string): SignOutcome {
    if (!isSignable(duty)) {
      return refuse(refusalCodes.wrongChain, 'the request is not a valid vote or proposal');
    }
    const key = this.#getKey(chainId);
    if ('ok' in key) return key;
    const content = hashContent(duty, chainId);
    const watermark = toWatermark(duty);
    const last = this.#last;
    const verdict = checkDuty({
      last: toLastDuty(last),
      startingWatermark: this.#floor,
      duty: { watermark, content },
    });
    if (verdict === 'refuse') {
      return {
        ok: false,
        code: refusalCodes.watermark,
        reason: `a duty at or above ${formatDuty(watermark)} may have been signed`,
      };
    }
    const extensionSignature = hasExtension(duty)
      ? sign(null, extensionBytes(duty, chainId), key)
      : null;
    if (verdict === 'repeat' && last?.detail) {
      const { signature, seconds, nanos } = last.detail;
      return this.#release({
        signature: Buffer.from(signature, 'base64'),
        timestamp: { seconds: BigInt(seconds), nanos },
        extensionSignature,
      });
    }
    const signature = sign(null, signBytes(duty, chainId), key);
    const next: SignState = {
      watermark,
      detail: {
        content,
        signature: signature.toString('base64'),
        seconds: String(duty.timestamp.seconds),
        nanos: duty.timestamp.nanos,
      },
    };
    try {
      this.#state.save(next);
    } catch (error) {
      // The state on disk is now unknown, so sign nothing until the key is loaded again.
      this.#key = null;
      logFailure('Writing the watermark', error);
      return { ok: false, code: refusalCodes.state, reason: 'the watermark could not be written' };
    }
    this.#last = next;
    return this.#release({ signature, timestamp: duty.timestamp, extensionSignature });
  }

  signRaw(raw: RawBytes): SignOutcome<Buffer> {
    const key = this.#getKey(raw.chainId);
    return 'ok' in key ? key : this.#release(sign(null, rawSignBytes(raw), key));
  }

  #getKey(chainId: string): KeyObject | SignRefusal {
    if (chainId !== this.#chainId) {
      return refuse(refusalCodes.wrongChain, `this signer is for chain ${this.#chainId}`);
    }
    const key = this.#key;
    if (key === null || !this.#isOpen()) {
      return refuse(refusalCodes.notHolder, 'this node does not hold the lease');
    }
    return key;
  }

  // The machine may have been frozen since the first check.
  #release<Result>(signed: Result): SignOutcome<Result> {
    return this.#isOpen()
      ? { ok: true, signed }
      : { ok: false, code: refusalCodes.notHolder, reason: 'the lease ran out while signing' };
  }
}
