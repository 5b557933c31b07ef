import type { Distress } from '../../../core/guard/distress.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';

/**
 * Remembers a request that no guard can sign. The chain need not show the loss: a validator that
 * never proposes still votes. Only a node that signs reports it, because distress would disqualify
 * a standby that is no worse than the holder.
 */

/** A node may repeat the request only at its next turn to propose. */
const rememberMs = 3_600_000;

export class UnsupportedRequests {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #last: { readonly reason: string; readonly atMs: MonotonicMs } | null = null;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  record(reason: string): void {
    this.#last = { reason, atMs: this.#clock.monotonicMs() };
  }

  get distress(): Distress | null {
    const last = this.#last;
    if (last === null || elapsedMs(last.atMs, this.#clock.monotonicMs()) >= rememberMs) return null;
    return {
      code: 'RequestUnsupported',
      message: `within the last hour the node sent a request that the guard cannot sign (${last.reason}). The validator may be losing proposals, and a failover would not help. See docs/runbooks/NeedsPerson.md.`,
    };
  }
}
