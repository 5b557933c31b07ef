import {
  epochMs,
  monotonicMs,
  type Clock,
  type DurationMs,
  type EpochMs,
  type MonotonicMs,
} from '../../core/safety/time.ts';

interface Sleeper {
  readonly at: number;
  readonly wake: () => void;
}

/** A virtual clock: when every task is waiting, time jumps to the next sleeper. */
export class VirtualClock implements Clock {
  #now = 0;
  /** In the order in which they wake. */
  #sleepers: Sleeper[] = [];

  epochMs(): EpochMs {
    return epochMs(1_700_000_000_000 + this.#now);
  }

  monotonicMs(): MonotonicMs {
    return monotonicMs(this.#now);
  }

  sleep(length: DurationMs, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) {
        reject(new Error('aborted', { cause: signal.reason }));
        return;
      }
      const abort = (): void => {
        this.#sleepers = this.#sleepers.filter((sleeper) => sleeper.wake !== wake);
        reject(new Error('aborted', { cause: signal?.reason }));
      };
      const wake = (): void => {
        signal?.removeEventListener('abort', abort);
        resolve();
      };
      this.#schedule(length, wake);
      signal?.addEventListener('abort', abort, { once: true });
    });
  }

  timeout(length: DurationMs): AbortSignal {
    const controller = new AbortController();
    this.#schedule(length, () => controller.abort(new DOMException('timed out', 'TimeoutError')));
    return controller.signal;
  }

  #schedule(length: DurationMs, wake: () => void): void {
    const at = this.#now + length;
    const previous = this.#sleepers.findLastIndex((sleeper) => sleeper.at <= at);
    this.#sleepers.splice(previous + 1, 0, { at, wake });
  }

  /** Runs `work` to completion, jumping to the next sleeper whenever the event loop is idle. */
  async run<T>(work: Promise<T>, limitMs = 10_000_000): Promise<T> {
    let settled = false;
    const done = work.finally(() => {
      settled = true;
    });
    done.catch(() => undefined);
    for (;;) {
      for (let turn = 0; turn < 8 && !settled; turn += 1) {
        await new Promise<void>((resolve) => {
          setImmediate(resolve);
        });
      }
      if (settled) return done;
      const [next] = this.#sleepers;
      if (!next) continue;
      if (next.at > limitMs) throw new Error(`nothing ended within ${limitMs} ms of virtual time`);
      this.#sleepers.shift();
      this.#now = Math.max(this.#now, next.at);
      next.wake();
    }
  }
}
