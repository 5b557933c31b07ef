import type { Distress } from '../../../core/guard/distress.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';

/**
 * Remembers the requests that no guard can sign. The chain need not show the loss: a validator that
 * never proposes still votes. Only a node that signs reports it, because distress would disqualify
 * a standby that is no worse than the holder.
 */

/** A node may repeat the request only at its next turn to propose. */
const rememberMs = 3_600_000;
/** As many as fit into a report. */
const maxKinds = 3;
const otherKinds = 'and others';

export class UnsupportedRequests {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** In the order of their first arrival, because each change of the message costs a report. */
  readonly #lastSeenMs = new Map<string, MonotonicMs>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  #listKinds(): string[] {
    for (const [kind, atMs] of this.#lastSeenMs) {
      if (elapsedMs(atMs, this.#clock.monotonicMs()) >= rememberMs) this.#lastSeenMs.delete(kind);
    }
    return [...this.#lastSeenMs.keys()];
  }

  /** @returns whether this changes the report. */
  record(kind: string): boolean {
    const known = this.#listKinds();
    const entry = known.includes(kind) || known.length < maxKinds ? kind : otherKinds;
    this.#lastSeenMs.set(entry, this.#clock.monotonicMs());
    return !known.includes(entry);
  }

  get distress(): Distress | null {
    const kinds = this.#listKinds();
    if (kinds.length === 0) return null;
    return {
      code: 'RequestUnsupported',
      message: `within the last hour the node sent a request that the guard cannot sign (${kinds.join('; ')}). The validator may be missing duties, and a failover would not help. See docs/runbooks/NeedsPerson.md.`,
    };
  }
}
