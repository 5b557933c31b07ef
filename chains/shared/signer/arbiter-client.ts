import { logFailure } from '../../../adapters/os/failure-log.ts';
import {
  precheckClaim,
  type Arbiter,
  type ClaimOutcome,
  type DutyClaim,
  type SignatureQuery,
  type UnknownOutcome,
} from '../../../core/safety/arbiter.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import type { ArbiterVersions } from './arbiter-versions.ts';

/**
 * Timeout of one claim attempt. All attempts together stay well below the time that a node waits
 * for its signer (5 s on CometBFT, 4 s of a slot for an Ethereum vote).
 */
export const claimTimeoutMs = durationMs(400);
export const maxClaimAttempts = 2;

/**
 * How long a follower waits before each read, to give the signer that won last time a head start.
 */
export const followDelayMs = durationMs(30);
export const maxFollowReads = 2;
const readTimeoutMs = durationMs(200);

/** One consistent read of the arbiter's item. Rejects on failure or abort. */
export type ReadArbiter = (
  key: Pick<DutyClaim, 'validator' | 'lane'>,
  signal: AbortSignal,
) => Promise<Arbiter | undefined>;

/** One claim request to the arbiter. Never rejects, even on abort. */
export type ClaimDuty = (
  claim: DutyClaim,
  signal: AbortSignal,
) => Promise<ClaimOutcome | UnknownOutcome>;

/**
 * The arbiter's version went down: its table was restored from a backup, and has lost the record of
 * what was signed since.
 */
export class ArbiterWentBack extends Error {
  override readonly name = 'ArbiterWentBack';
}

const getVersion = (outcome: ClaimOutcome | UnknownOutcome): number | undefined => {
  if (outcome.outcome === 'won') return outcome.item.version;
  return outcome.outcome === 'refused' ? outcome.found?.version : undefined;
};

const createInMemoryVersions = (): Pick<ArbiterVersions, 'advance' | 'highestSeen'> => {
  const versions = new Map<string, number>();
  const highestSeen = (lane: string): number => versions.get(lane) ?? 0;
  return {
    highestSeen,
    advance: (lane, version) => {
      if (version < highestSeen(lane)) return false;
      versions.set(lane, version);
      return true;
    },
  };
};

/**
 * A signer's client for the arbiter. When several signers race for each message, all but one write
 * in vain, and a write costs as much as five reads. So a signer that lost the last race *follows*:
 * it waits briefly, then reads whether the message is already claimed. If it is not, the follower
 * claims it, and stops following if it wins. There is no elected leader, so a dead signer is simply
 * no longer followed.
 */
export class ArbiterClient {
  readonly #claim: ClaimDuty;
  readonly #read: ReadArbiter | undefined;
  readonly #clock: Pick<Clock, 'timeout' | 'sleep'>;
  /** Lanes in which this signer did not win the last claim. */
  readonly #followedLanes = new Set<string>();
  /** The highest arbiter version seen in each lane. */
  readonly #versions: Pick<ArbiterVersions, 'advance' | 'highestSeen'>;

  /**
   * @param options.readArbiter without it, every message is claimed.
   * @param options.memory arbiter versions that persist across restarts.
   */
  constructor(options: {
    readonly claim: ClaimDuty;
    readonly readArbiter?: ReadArbiter | undefined;
    readonly clock: Pick<Clock, 'timeout' | 'sleep'>;
    readonly memory?: Pick<ArbiterVersions, 'advance' | 'highestSeen'> | undefined;
  }) {
    this.#versions = options.memory ?? createInMemoryVersions();
    this.#claim = options.claim;
    this.#read = options.readArbiter;
    this.#clock = options.clock;
  }

  /**
   * In a followed lane, reads the arbiter's outcome for this message. Returns null if the message
   * must be claimed. Never rejects.
   */
  async findExistingClaim(message: SignatureQuery): Promise<ClaimOutcome | null> {
    if (!this.#read || !this.#followedLanes.has(message.lane ?? '')) return null;
    for (let reads = 0; reads < maxFollowReads; reads += 1) {
      const outcome = await this.#readOnce(message, this.#read);
      if (outcome !== null) return outcome;
    }
    return null;
  }

  async #readOnce(message: SignatureQuery, read: ReadArbiter): Promise<ClaimOutcome | null> {
    try {
      await this.#clock.sleep(followDelayMs);
      const item = await read(message, this.#clock.timeout(readTimeoutMs));
      // If the version went down, fall through to the claim, which reports it.
      return item !== undefined && this.#versions.advance(message.lane ?? '', item.version)
        ? precheckClaim(item, message)
        : null;
    } catch (error) {
      logFailure('Reading the arbiter', error);
      return null;
    }
  }

  /**
   * Claims the duty, and retries if the outcome is unknown. The retry repeats the same claim, so it
   * finds a claim that won but lost its response. Never rejects.
   */
  async claim(claim: DutyClaim): Promise<ClaimOutcome | UnknownOutcome> {
    let outcome: ClaimOutcome | UnknownOutcome = {
      outcome: 'unknown',
      cause: new Error('no claim was sent'),
    };
    for (
      let attempts = 0;
      attempts < maxClaimAttempts && outcome.outcome === 'unknown';
      attempts += 1
    ) {
      outcome = await this.#claim(claim, this.#clock.timeout(claimTimeoutMs));
    }
    const lane = claim.lane ?? '';
    if (outcome.outcome === 'won') this.#followedLanes.delete(lane);
    else this.#followedLanes.add(lane);
    return this.#checkVersion(lane, outcome);
  }

  #checkVersion(
    lane: string,
    outcome: ClaimOutcome | UnknownOutcome,
  ): ClaimOutcome | UnknownOutcome {
    const version = getVersion(outcome);
    if (version === undefined || this.#versions.advance(lane, version)) return outcome;
    return {
      outcome: 'unknown',
      cause: new ArbiterWentBack(
        `the arbiter is at version ${version}, but was already at version ${this.#versions.highestSeen(lane)}`,
      ),
    };
  }
}
