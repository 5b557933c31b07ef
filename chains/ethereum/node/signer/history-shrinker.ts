import { logFailure } from '../../../../adapters/os/failure-log.ts';
import { NotReadyError, type Distress } from '../../../../core/guard/distress.ts';
import { durationMs, type Clock } from '../../../../core/safety/time.ts';
import type { HistoryStore } from './store.ts';

/** Half the time after which a guard takes an action to hang. */
const maxWaitMs = durationMs(30_000);
const retryMs = durationMs(5_000);

const shrinking: Distress = {
  code: 'Starting',
  message: 'the guard is compacting a large record of what was signed, and can sign after that.',
};

/**
 * Compacts an oversized history in the background. That begins when the guard starts, so that a
 * standby does not do it during a failover, and it outlasts an activation that gives up waiting.
 */
export class HistoryShrinker {
  readonly #store: HistoryStore;
  readonly #clock: Clock;
  /** Aborts when the guard stops. */
  #signal = new AbortController().signal;
  #attempt: Promise<void> | null = null;
  #failure: Error | null = null;
  #waiting: AbortController | null = null;

  constructor(store: HistoryStore, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  /** Why this node could not sign yet, or null. */
  get distress(): Distress | null {
    if (!this.#store.isOversized) return null;
    return this.#failure ? { code: 'GuardRefused', message: this.#failure.message } : shrinking;
  }

  #shrink(): Promise<void> {
    this.#attempt ??= this.#store.shrink(this.#signal).finally(() => {
      this.#attempt = null;
    });
    return this.#attempt;
  }

  /** Resolves when the history is compacted, or the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    this.#signal = signal;
    while (!signal.aborted) {
      try {
        await this.#shrink();
        this.#failure = null;
        return;
      } catch (error) {
        if (signal.aborted) return;
        this.#failure = error as Error;
        logFailure('Compacting the signing history', error);
        await this.#clock.sleep(retryMs, signal).catch(() => undefined);
      }
    }
  }

  /**
   * Resolves when the history can be opened quickly.
   * @throws NotReadyError if that takes too long or is cancelled, or else why it has failed.
   */
  async wait(): Promise<void> {
    if (!this.#store.isOversized) return;
    const waiting = new AbortController();
    this.#waiting = waiting;
    const giveUp = (): never => {
      throw new NotReadyError(shrinking.code, shrinking.message);
    };
    try {
      await Promise.race([
        this.#shrink(),
        this.#clock.sleep(maxWaitMs, waiting.signal).then(giveUp, giveUp),
      ]);
    } finally {
      waiting.abort();
    }
  }

  /** A guard runs one action at a time, so a waiting activation would delay a relinquish. */
  cancelWait(): void {
    this.#waiting?.abort();
  }
}
