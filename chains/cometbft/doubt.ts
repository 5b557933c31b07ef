import { elapsedMs, type Clock, type SteadyMs } from '../../core/safety/time.ts';
import type { getJson } from '../http.ts';
import { commitIn } from './commit.ts';

/**
 * A node sees missed commits before any vantage is asked. Its doubt wakes the watch, and decides
 * nothing. A doubt that passes raises the bar, so a validator that often misses wakes nobody.
 */

const fewestMisses = 3;
const mostMisses = 20;
const forgottenMs = 3_600_000;

interface DoubtOptions {
  readonly clock: Pick<Clock, 'steadyMs'>;
  readonly rpc: string;
  readonly ask: typeof getJson;
  /** Of the validator, in upper-case hex. */
  readonly address: string;
}

export class Doubt {
  readonly #of: DoubtOptions;
  #looked = 0;
  /** Null until a signature is seen: a validator outside the set owes none. */
  #signed: number | null = null;
  #misses = fewestMisses;
  #sinceMs: SteadyMs | null = null;
  #doubts = false;

  constructor(of: DoubtOptions) {
    this.#of = of;
  }

  async #newestSigned(final: number, signal: AbortSignal): Promise<number | null> {
    const { ask, rpc, address } = this.#of;
    const lowest = Math.max(this.#looked, final - this.#misses) + 1;
    for (let height = final; height >= lowest; height -= 1) {
      const { signers } = commitIn(await ask(rpc, `/commit?height=${height}`, signal), height);
      if (signers.has(address)) return height;
    }
    return this.#signed;
  }

  /** Whether the newest final commits lack the validator's signature. */
  async look(head: number, signal: AbortSignal): Promise<boolean> {
    const final = head - 1;
    if (final <= this.#looked) return this.#doubts;
    try {
      this.#signed = await this.#newestSigned(final, signal);
    } catch {
      return this.#doubts;
    }
    this.#looked = final;
    const nowMs = this.#of.clock.steadyMs();
    const doubts = this.#signed !== null && final - this.#signed >= this.#misses;
    if (this.#doubts && !doubts) {
      this.#misses = Math.min(mostMisses, this.#misses + 2);
      this.#sinceMs = nowMs;
    } else if (this.#sinceMs !== null && elapsedMs(this.#sinceMs, nowMs) > forgottenMs) {
      this.#misses = fewestMisses;
    }
    this.#doubts = doubts;
    return doubts;
  }
}
