import type { Health } from '../../chains/interface/node/driver.ts';
import { elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';

/**
 * When a guard wakes Watch: on a new suspicion, and when the holder's distress has a new code. All
 * guards share one item for this signal, so it may be overwritten. The guard retries until Watch
 * responds with its own wake-up signal in the lease.
 */

const maxAttempts = 3;
const retryMs = 1_000;

/** A one-word reason for Watch to probe now, or null. */
export const getWakeReason = ({ distress, doubts }: Health, isHolder: boolean): string | null => {
  if (isHolder && distress !== null) return distress.code ?? distress.message;
  return doubts === true ? 'doubt' : null;
};

export class WakeSchedule {
  #reason: string | null = null;
  #call: string | undefined;
  #attempts = 0;
  #lastAttemptMs: MonotonicMs | null = null;

  /** @param call the last wake-up signal in the lease. */
  isDue(reason: string | null, call: string | undefined, nowMs: MonotonicMs): boolean {
    if (reason !== this.#reason) {
      this.#reason = reason;
      this.#call = call;
      this.#attempts = 0;
    }
    if (reason === null || call !== this.#call || this.#attempts >= maxAttempts) return false;
    if (this.#lastAttemptMs !== null && elapsedMs(this.#lastAttemptMs, nowMs) < retryMs)
      return false;
    this.#attempts += 1;
    this.#lastAttemptMs = nowMs;
    return true;
  }
}
