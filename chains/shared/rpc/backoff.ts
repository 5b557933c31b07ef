import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';

/** Pauses the requests to an endpoint that answered 429, for all validators that use it. */

const firstPauseMs = 1_000;

export class Backoff {
  readonly #clock: Clock;
  readonly #maxPauseMs: number;
  #pause: { readonly fromMs: MonotonicMs; readonly lengthMs: number } | undefined;

  constructor(clock: Clock, maxPauseMs: number) {
    this.#clock = clock;
    this.#maxPauseMs = maxPauseMs;
  }

  getRemainingMs(): number {
    if (this.#pause === undefined) return 0;
    const { fromMs, lengthMs } = this.#pause;
    return Math.max(0, lengthMs - elapsedMs(fromMs, this.#clock.monotonicMs()));
  }

  /**
   * Waits for the end of a short pause, so that a single 429 costs no other request its response.
   * @returns false if the pause is too long for that.
   */
  async wait(signal: AbortSignal): Promise<boolean> {
    const remainingMs = this.getRemainingMs();
    if (remainingMs > firstPauseMs) return false;
    if (remainingMs > 0) await this.#clock.sleep(durationMs(Math.ceil(remainingMs)), signal);
    return true;
  }

  /** A response during a pause is to an earlier request, and neither doubles nor ends the pause. */
  record(status: number, retryAfter: string | undefined): void {
    if (this.getRemainingMs() > 0) return;
    if (status !== 429) {
      this.#pause = undefined;
      return;
    }
    const doubledMs = this.#pause === undefined ? firstPauseMs : this.#pause.lengthMs * 2;
    const lengthMs = Math.min(Math.max(doubledMs, this.#parse(retryAfter)), this.#maxPauseMs);
    this.#pause = { fromMs: this.#clock.monotonicMs(), lengthMs };
  }

  /** `retry-after` holds seconds or a date. */
  #parse(retryAfter = ''): number {
    if (/^\d+(\.\d+)?$/.test(retryAfter)) return Number(retryAfter) * 1_000;
    return Date.parse(retryAfter) - this.#clock.epochMs() || 0;
  }
}
