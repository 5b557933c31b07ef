import type { Health } from '../chains/driver.ts';
import { elapsedMs, type SteadyMs } from '../core/safety/time.ts';

/**
 * When a guard rings the watch: at a new doubt, and when the holder's distress has a new code. All
 * guards share one bell, so a ring may be lost. The guard rings again until the watch calls.
 */

const mostRings = 3;
const againMs = 1_000;

/** Why the watch should look, in one word; null for no reason. */
export const worryOf = ({ distress, doubts }: Health, isActive: boolean): string | null => {
  if (isActive && distress !== null) return distress.code ?? distress.message;
  return doubts === true ? 'doubt' : null;
};

export class Bell {
  #worry: string | null = null;
  #call: string | undefined;
  #rings = 0;
  #rangMs: SteadyMs | null = null;

  /** @param call the lease's last call. */
  isDue(worry: string | null, call: string | undefined, nowMs: SteadyMs): boolean {
    if (worry !== this.#worry) {
      this.#worry = worry;
      this.#call = call;
      this.#rings = 0;
    }
    if (worry === null || call !== this.#call || this.#rings >= mostRings) return false;
    if (this.#rangMs !== null && elapsedMs(this.#rangMs, nowMs) < againMs) return false;
    this.#rings += 1;
    this.#rangMs = nowMs;
    return true;
  }
}
