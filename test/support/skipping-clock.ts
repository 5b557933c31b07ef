import {
  type Clock,
  type DurationMs,
  type EpochMs,
  epochMs,
  type MonotonicMs,
  monotonicMs,
} from '../../core/safety/time.ts';

/** Each sleep moves the time forward and returns at once. For one task that does real I/O. */
export class SkippingClock implements Clock {
  #nowMs = 0;

  epochMs(): EpochMs {
    return epochMs(1_700_000_000_000 + this.#nowMs);
  }

  monotonicMs(): MonotonicMs {
    return monotonicMs(this.#nowMs);
  }

  async sleep(length: DurationMs, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    this.#nowMs += length;
  }

  timeout(): AbortSignal {
    return new AbortController().signal;
  }
}
