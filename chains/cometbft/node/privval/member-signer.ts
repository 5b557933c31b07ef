import { sign, verify, type KeyObject } from 'node:crypto';
import { logFailure } from '../../../../adapters/os/failure-log.ts';
import { BatonError } from '../../../../core/errors.ts';
import type { Distress } from '../../../../core/guard/distress.ts';
import {
  buildClaim,
  type ClaimedSignature,
  type ClaimOutcome,
  type DutyClaim,
  type SignatureQuery,
  type UnknownOutcome,
} from '../../../../core/safety/arbiter.ts';
import type { NodeId, ValidatorId } from '../../../../core/safety/ids.ts';
import { durationMs, type Clock } from '../../../../core/safety/time.ts';
import { formatDuty, checkDuty, type Watermark } from '../../../../core/safety/watermark.ts';
import { toPrivateKey, toPublicKey } from '../../../../adapters/os/ed25519.ts';
import type { ArbiterVersions } from '../../../shared/signer/arbiter-versions.ts';
import { ArbiterClient, type ReadArbiter } from '../../../shared/signer/arbiter-client.ts';
import type { MemberKey } from '../../../interface/node/member-driver.ts';
import type { SignState, StateFile } from '../../../shared/signer/watermark-file.ts';
import { isSignable, toWatermark, toLastDuty } from './duty.ts';
import { rawSignBytes, type RawBytes } from './raw-bytes.ts';
import type { Proposal, Vote } from './read.ts';
import { refuse, seedBytes, type SignOutcome, type SignRefusal } from './signer.ts';
import { hashContent, extensionBytes, refusalCodes, signBytes, hasExtension } from './write.ts';

/**
 * The active-active signer (custody `gate`). It signs a duty once, locally or in KMS, saves that to
 * disk, and claims it from the arbiter. It releases only the signature that the arbiter returns:
 * its own if the claim won, or the stored one if any signer already claimed the same message. A
 * claim without a response is repeated unchanged and never signed again, so a lost response is
 * recovered and no duty is signed twice.
 */

export interface MemberSignerOptions {
  readonly chainId: string;
  readonly validator: ValidatorId;
  readonly node: NodeId;
  /** Raw 32 bytes. Every released signature is verified against it. */
  readonly publicKey: Buffer;
  readonly state: StateFile;
  /** Checked before a duty is claimed, and again before its signature is released. */
  readonly isOpen: () => boolean;
  /** One claim request to the arbiter. Never rejects, even on abort. */
  readonly claim: (claim: DutyClaim, signal: AbortSignal) => Promise<ClaimOutcome | UnknownOutcome>;
  /** A consistent read of the arbiter's item. Without it, every duty is claimed. */
  readonly readArbiter?: ReadArbiter | undefined;
  readonly clock: Pick<Clock, 'timeout' | 'sleep'>;
  /** Arbiter versions seen before this process started. */
  readonly memory?: ArbiterVersions;
}

/**
 * Timeout for a remote key. Together with two claim attempts, it stays well below the 5 s that
 * CometBFT waits.
 */
export const remoteSignTimeoutMs = durationMs(1_500);

const maxKmsMessageBytes = 4_096;

/** Each `load` creates a new function, so its identity shows whether the key has changed. */
type SignFunction = (message: Uint8Array) => Promise<Buffer>;

interface CheckedDuty {
  readonly sought: SignatureQuery;
  /** The earlier signature of this same message, if any. */
  readonly previous: NonNullable<SignState['detail']> | null;
}

interface PreparedClaim {
  readonly claim: DutyClaim;
  readonly extensionSignature: Buffer | null;
}

const explainRefusal = (
  outcome: ClaimOutcome & { outcome: 'refused' },
  duty: Watermark,
): SignRefusal => {
  const { found: item } = outcome;
  if (item === undefined) {
    return refuse(refusalCodes.arbiter, 'this validator has no arbiter');
  }
  if (item.phase === 'closed') {
    return refuse(refusalCodes.arbiter, 'the arbiter of this validator is closed');
  }
  const origin = item.claimed === null ? 'it was opened with' : `${item.claimed.signer} claimed`;
  return refuse(
    refusalCodes.watermark,
    `the arbiter refuses ${formatDuty(duty)}: ${origin} ${formatDuty(item.watermark)}`,
  );
};

export class MemberSigner {
  readonly #options: MemberSignerOptions;
  readonly #publicKey: KeyObject;
  #key: SignFunction | null = null;
  #last: SignState | null = null;
  readonly #arbiter: ArbiterClient;
  #queue: Promise<unknown> = Promise.resolve();
  #fault: Distress | null = null;
  #floor: Watermark | null = null;

  constructor(options: MemberSignerOptions) {
    this.#options = options;
    this.#publicKey = toPublicKey(options.publicKey);
    this.#arbiter = new ArbiterClient({
      claim: options.claim,
      readArbiter: options.readArbiter,
      clock: options.clock,
      memory: options.memory,
    });
  }

  /** Loads the key. The caller wipes its own copy. @throws if the watermark cannot be read. */
  load(key: MemberKey): void {
    const signWith = this.#createSignFunction(key);
    this.#last = this.#options.state.loadPossiblyStale();
    this.#key = signWith;
  }

  #createSignFunction(key: MemberKey): SignFunction {
    if (!Buffer.isBuffer(key)) {
      return (message) => key.sign(message, this.#options.clock.timeout(remoteSignTimeoutMs));
    }
    if (key.length !== seedBytes) {
      throw new Error(`the key has ${key.length} bytes, expected ${seedBytes}`);
    }
    const privateKey = toPrivateKey(key);
    return async (message) => sign(null, message, privateKey);
  }

  get loaded(): boolean {
    return this.#key !== null;
  }

  /** Drops the key. Nothing more is signed, and a claim in progress releases nothing. */
  unload(): void {
    this.#key = null;
  }

  /** The highest duty that may have been signed here, or null if there is none. */
  watermark(): Watermark | null {
    return this.#last?.watermark ?? this.#options.state.load()?.watermark ?? null;
  }

  /**
   * Why the last request released nothing: the KMS key failed, or the arbiter was unresponsive,
   * missing or closed.
   */
  get fault(): Distress | null {
    return this.#fault;
  }

  /** The arbiter's watermark at its last refusal. */
  get floor(): Watermark | null {
    return this.#floor;
  }

  /** Resolves when no request is in progress. */
  async idle(): Promise<void> {
    await this.#queue;
  }

  /**
   * Signs one duty, or returns a refusal. Requests are serialized across all connections. Never
   * rejects.
   */
  sign(duty: Vote | Proposal, chainId: string): Promise<SignOutcome> {
    return this.#enqueue(() => this.#sign(duty, chainId));
  }

  /** Claims nothing from the arbiter: see raw-bytes.ts. Never rejects. */
  signRaw(raw: RawBytes): Promise<SignOutcome<Buffer>> {
    return this.#enqueue(() => this.#signRaw(raw));
  }

  #enqueue<Result>(task: () => Promise<Result>): Promise<Result> {
    const result = this.#queue.then(task);
    this.#queue = result;
    return result;
  }

  #getKey(chainId: string): SignFunction | SignRefusal {
    const { chainId: expectedChainId, isOpen } = this.#options;
    if (chainId !== expectedChainId)
      return refuse(refusalCodes.wrongChain, `this signer is for chain ${expectedChainId}`);
    const key = this.#key;
    if (key === null || !isOpen()) {
      return refuse(refusalCodes.notHolder, 'this node is not a member of the validator');
    }
    return key;
  }

  async #signRaw(raw: RawBytes): Promise<SignOutcome<Buffer>> {
    const key = this.#getKey(raw.chainId);
    if ('ok' in key) return key;
    const message = rawSignBytes(raw);
    try {
      const signed = await key(message);
      return this.#getKey(raw.chainId) === key
        ? { ok: true, signed }
        : refuse(refusalCodes.notHolder, 'this node ceased to be a member while it signed');
    } catch (error) {
      logFailure('Signing raw bytes', error);
      return message.length > maxKmsMessageBytes
        ? refuse(refusalCodes.unsupported, `KMS signs at most ${maxKmsMessageBytes} bytes`)
        : refuse(refusalCodes.key, 'signing with the key failed');
    }
  }

  async #sign(duty: Vote | Proposal, chainId: string): Promise<SignOutcome> {
    if (!isSignable(duty))
      return refuse(refusalCodes.wrongChain, 'the request is not a valid vote or proposal');
    const key = this.#getKey(chainId);
    if ('ok' in key) return key;
    const checked = this.#checkDuty(duty);
    if ('ok' in checked) return checked;
    const existing =
      checked.previous === null ? await this.#arbiter.findExistingClaim(checked.sought) : null;
    if (existing !== null) this.#recordOutcome(existing, checked.sought.duty);
    if (existing?.outcome === 'refused') return explainRefusal(existing, checked.sought.duty);
    if (existing?.outcome === 'repeat') return this.#follow(duty, existing.claimed, key);
    const prepared = await this.#prepare(duty, key, checked);
    if ('ok' in prepared) return prepared;
    const outcome = await this.#claim(prepared.claim);
    if (outcome === null) return refuse(refusalCodes.arbiter, 'the arbiter does not answer');
    if (outcome.outcome === 'refused') return explainRefusal(outcome, prepared.claim.duty);
    return this.#release(duty, outcome.claimed, {
      key,
      extensionSignature: prepared.extensionSignature,
    });
  }

  /** Checks the duty against the local watermark, and finds any earlier signature of it. */
  #checkDuty(duty: Vote | Proposal): CheckedDuty | SignRefusal {
    const { chainId, validator } = this.#options;
    const content = hashContent(duty, chainId);
    const watermark = toWatermark(duty);
    const last = this.#last;
    const verdict = checkDuty({
      last: toLastDuty(last),
      startingWatermark: null,
      duty: { watermark, content },
    });
    if (verdict === 'refuse') {
      return refuse(
        refusalCodes.watermark,
        `a duty at or above ${formatDuty(watermark)} may have been signed`,
      );
    }
    return {
      sought: { validator, duty: watermark, claimed: { content } },
      previous: verdict === 'repeat' ? (last?.detail ?? null) : null,
    };
  }

  /**
   * Adopts another signer's signature of this same message. It is saved like a local one before it
   * is released, so that this node signs nothing else for the duty.
   */
  async #follow(
    duty: Vote | Proposal,
    claimed: ClaimedSignature,
    key: SignFunction,
  ): Promise<SignOutcome> {
    const signatures = await this.#createSignatures(duty, key, false);
    if ('ok' in signatures) return signatures;
    const outcome = this.#release(duty, claimed, {
      key,
      extensionSignature: signatures.extensionSignature,
    });
    const { content, signature, time } = claimed;
    if (!outcome.ok || time === null) return outcome;
    const isSaved = this.#save({
      watermark: toWatermark(duty),
      detail: { content, signature, ...time },
    });
    return isSaved ? outcome : refuse(refusalCodes.state, 'the watermark could not be written');
  }

  /** Signs the duty at most once, and saves the signature to disk before the claim. */
  async #prepare(
    duty: Vote | Proposal,
    key: SignFunction,
    { sought, previous }: CheckedDuty,
  ): Promise<PreparedClaim | SignRefusal> {
    const { validator, node } = this.#options;
    const { duty: watermark, claimed } = sought;
    const { content } = claimed;
    const signed = await this.#createSignatures(duty, key, previous === null);
    if ('ok' in signed) return signed;
    const { seconds, nanos } = duty.timestamp;
    const detail = previous ?? {
      content,
      signature: String(signed.signature?.toString('base64')),
      seconds: String(seconds),
      nanos,
    };
    if (previous === null && !this.#save({ watermark, detail })) {
      return refuse(refusalCodes.state, 'the watermark could not be written');
    }
    const time = { seconds: detail.seconds, nanos: detail.nanos };
    const claim = buildClaim({
      validator,
      node,
      duty: watermark,
      claimed: { content, signature: detail.signature, time },
    });
    return { claim, extensionSignature: signed.extensionSignature };
  }

  /**
   * Signs the duty (only if `fresh`) and its extension in parallel. KMS may be slow, and the key
   * may be unloaded meanwhile.
   */
  async #createSignatures(
    duty: Vote | Proposal,
    key: SignFunction,
    fresh: boolean,
  ): Promise<
    { readonly signature: Buffer | null; readonly extensionSignature: Buffer | null } | SignRefusal
  > {
    const { chainId, isOpen } = this.#options;
    try {
      const [signature, extensionSignature] = await Promise.all([
        fresh ? key(signBytes(duty, chainId)) : null,
        hasExtension(duty) ? key(extensionBytes(duty, chainId)) : null,
      ]);
      if (this.#key !== key || !isOpen()) {
        return refuse(refusalCodes.notHolder, 'this node ceased to be a member while it signed');
      }
      return { signature, extensionSignature };
    } catch (error) {
      const known = error instanceof BatonError ? error : undefined;
      const code = known?.code === 'KeyInvalid' ? known.code : 'KeyServiceFailed';
      const reason = known?.message ?? (error as Error).name;
      this.#fault = { code, message: `${formatDuty(toWatermark(duty))} is not signed: ${reason}.` };
      return refuse(refusalCodes.key, 'signing with the key failed');
    }
  }

  #save(state: SignState): boolean {
    try {
      this.#options.state.save(state);
    } catch (error) {
      // The state on disk is now unknown, so sign nothing until the key is loaded again.
      this.#key = null;
      logFailure('Writing the watermark', error);
      return false;
    }
    this.#last = state;
    return true;
  }

  /** Returns null if the outcome is unknown. */
  async #claim(claim: DutyClaim): Promise<ClaimOutcome | null> {
    const outcome = await this.#arbiter.claim(claim);
    if (outcome.outcome === 'unknown') {
      const reason = (outcome.cause as Error).name;
      const code = reason === 'ArbiterWentBack' ? reason : 'ArbiterSilent';
      this.#fault = {
        code,
        message: `no response to the claim of ${formatDuty(claim.duty)} (${reason}), so nothing is signed.`,
      };
      return null;
    }
    this.#recordOutcome(outcome, claim.duty);
    return outcome;
  }

  /**
   * A signature that lost must never be released, even by an arbiter restored from a backup, so the
   * duty is blocked on disk.
   */
  #recordOutcome(outcome: ClaimOutcome, duty: Watermark): void {
    if (outcome.outcome === 'refused' && outcome.found?.phase === 'open') {
      this.#floor = outcome.found.watermark;
      this.#save({ watermark: duty, detail: null });
    }
    const isClosed = outcome.outcome === 'refused' && outcome.found?.phase !== 'open';
    this.#fault = isClosed
      ? { code: 'ArbiterClosed', message: `${explainRefusal(outcome, duty).reason}.` }
      : null;
  }

  /**
   * Releases only a valid signature of this message. It checks the gate again, because the machine
   * may have been frozen, or the key unloaded, during the claim.
   */
  #release(
    duty: Vote | Proposal,
    claimed: ClaimedSignature,
    { key, extensionSignature }: { key: SignFunction; extensionSignature: Buffer | null },
  ): SignOutcome {
    const { chainId, isOpen } = this.#options;
    if (this.#key !== key || !isOpen()) {
      return refuse(
        refusalCodes.notHolder,
        'this node ceased to be a member while the arbiter was asked',
      );
    }
    const signature = Buffer.from(claimed.signature, 'base64');
    if (claimed.time === null) {
      return refuse(refusalCodes.arbiter, 'the arbiter holds a signature without a timestamp');
    }
    const timestamp = { seconds: BigInt(claimed.time.seconds), nanos: claimed.time.nanos };
    if (!verify(null, signBytes(duty, chainId, timestamp), this.#publicKey, signature)) {
      return refuse(
        refusalCodes.arbiter,
        'the signature in the arbiter does not match this message',
      );
    }
    return { ok: true, signed: { signature, timestamp, extensionSignature } };
  }
}
