import {
  alertMs,
  isAlert,
  isPeekUnchanged,
  mayPeek,
  initialPace,
  onWakeSignal,
  onLocalWake,
  getReadDelayMs,
  getReportIntervalMs,
  type Pace,
} from '../../core/guard/pace.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import {
  elapsedMs,
  type Clock,
  type DurationMs,
  type MonotonicMs,
} from '../../core/safety/time.ts';
import type { Timing } from '../../core/safety/timing.ts';

export interface PacerOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly config: { readonly node: NodeId; readonly timing: Timing };
  /** An eventually consistent read, which rejects if the table does not respond in time. */
  readonly peekLease: (signal: AbortSignal) => Promise<Lease | undefined>;
}

/** Schedules one guard's reads and reports, by applying core/guard/pace.ts to what it has read. */
export class Pacer {
  readonly #options: PacerOptions;
  #pace: Pace = initialPace;
  #lease: Lease | undefined;
  #peeks = 0;
  #lastFailureMs: MonotonicMs | null = null;
  #reportRequested = new AbortController();
  #woken = new AbortController();

  constructor(options: PacerOptions) {
    this.#options = options;
  }

  get #alert(): boolean {
    return isAlert(this.#pace, this.#lease, this.#options.clock.monotonicMs());
  }

  /** The last successful read. */
  get lease(): Lease | undefined {
    return this.#lease;
  }

  onLeaseRead(lease: Lease | undefined): void {
    const before = this.#pace;
    this.#pace = onWakeSignal(before, lease, this.#options.clock.monotonicMs());
    if (this.#pace !== before) this.#reportRequested.abort();
    this.#lease = lease;
  }

  /** The guard expects a failover, so it speeds up without waiting for a wake-up signal. */
  wake(): void {
    this.#pace = onLocalWake(this.#pace, this.#options.clock.monotonicMs());
    this.#woken.abort();
    this.#woken = new AbortController();
  }

  /** Aborts when the next read should start immediately. */
  get woken(): AbortSignal {
    return this.#woken.signal;
  }

  /** True if a peek is sufficient now and shows no change. Rejects like `peekLease`. */
  async isQuiet(holds: boolean, signal: AbortSignal): Promise<boolean> {
    const { config, peekLease } = this.#options;
    if (
      !mayPeek({
        alert: this.#alert,
        holds,
        lease: this.#lease,
        node: config.node,
        peeks: this.#peeks,
      })
    ) {
      this.#peeks = 0;
      return false;
    }
    this.#peeks += 1;
    return isPeekUnchanged(await peekLease(signal), this.#lease);
  }

  /**
   * A node that holds a term, or soon may, must be the proven writer of its report. A quiet standby
   * reports too rarely for that.
   */
  isAwake(holds: boolean): boolean {
    return holds || this.#alert;
  }

  /** A read or a report has failed. */
  onFailure(): void {
    this.#lastFailureMs = this.#options.clock.monotonicMs();
  }

  /**
   * A holder stays at the pace of its retries for a while after a failure. In a brownout, that fits
   * more attempts before each deadline.
   */
  #isRetrying(holds: boolean): boolean {
    if (!holds || this.#lastFailureMs === null) return false;
    return elapsedMs(this.#lastFailureMs, this.#options.clock.monotonicMs()) < alertMs;
  }

  getReadDelayMs(holds: boolean, failed: boolean): DurationMs {
    const state = { alert: this.#alert, failed: failed || this.#isRetrying(holds) };
    return getReadDelayMs(state, this.#options.config.timing);
  }

  getReportIntervalMs(holds: boolean, failed: boolean): DurationMs {
    const state = { alert: this.#alert, holds, failed: failed || this.#isRetrying(holds) };
    return getReportIntervalMs(state, this.#options.config.timing);
  }

  /** Aborts when a wake-up signal requests a report. */
  get reportRequested(): AbortSignal {
    return this.#reportRequested.signal;
  }

  /** Returns true once for each wake-up signal. */
  takeReportRequest(): boolean {
    const requested = this.#reportRequested.signal.aborted;
    if (requested) this.#reportRequested = new AbortController();
    return requested;
  }
}
