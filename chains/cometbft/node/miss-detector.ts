import { logFailure } from '../../../adapters/os/failure-log.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import type { getJson } from '../../shared/rpc/http.ts';
import { parseCommit } from '../protocol/commit.ts';

/**
 * Detects missed commits on the node itself, before any vantage is probed. This only wakes the
 * Watch function, and decides nothing. Each false alarm raises the threshold, so a validator that
 * misses often does not keep waking it.
 */

const minMisses = 3;
const maxMisses = 20;
const thresholdResetMs = 3_600_000;

export interface MissDetectorOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly rpc: string;
  readonly fetchJson: typeof getJson;
  /** The validator's address, in upper-case hex. */
  readonly address: string;
}

export class MissDetector {
  readonly #options: MissDetectorOptions;
  #checkedHeight = 0;
  /** Null until a signature is seen, because a validator outside the set owes none. */
  #lastSigned: number | null = null;
  #missThreshold = minMisses;
  #raisedAtMs: MonotonicMs | null = null;
  #isMissing = false;

  constructor(options: MissDetectorOptions) {
    this.#options = options;
  }

  /** The newest commit that was seen to have the validator's signature. */
  get lastSigned(): number | null {
    return this.#lastSigned;
  }

  async #findLastSigned(final: number, signal: AbortSignal): Promise<number | null> {
    const { fetchJson, rpc, address } = this.#options;
    const lowest = Math.max(this.#checkedHeight, final - this.#missThreshold) + 1;
    for (let height = final; height >= lowest; height -= 1) {
      const { signers } = parseCommit(
        await fetchJson(rpc, `/commit?height=${height}`, signal),
        height,
      );
      if (signers.has(address)) return height;
    }
    return this.#lastSigned;
  }

  /**
   * Whether the latest final commits lack the validator's signature.
   * @param options.isLazy reads no commit until enough have passed to change the result.
   */
  async check(head: number, signal: AbortSignal, { isLazy = false } = {}): Promise<boolean> {
    const final = head - 1;
    if (final <= this.#checkedHeight) return this.#isMissing;
    if (isLazy && this.#lastSigned !== null && final - this.#lastSigned < minMisses) return false;
    try {
      this.#lastSigned = await this.#findLastSigned(final, signal);
    } catch (error) {
      logFailure('Reading the latest commits', error);
      return this.#isMissing;
    }
    this.#checkedHeight = final;
    const nowMs = this.#options.clock.monotonicMs();
    const isMissing = this.#lastSigned !== null && final - this.#lastSigned >= this.#missThreshold;
    if (this.#isMissing && !isMissing) {
      this.#missThreshold = Math.min(maxMisses, this.#missThreshold + 2);
      this.#raisedAtMs = nowMs;
    } else if (this.#raisedAtMs !== null && elapsedMs(this.#raisedAtMs, nowMs) > thresholdResetMs) {
      this.#missThreshold = minMisses;
    }
    this.#isMissing = isMissing;
    return isMissing;
  }
}
