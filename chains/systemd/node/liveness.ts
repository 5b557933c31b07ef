import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';

const intervalMs = 5_000;
const maxFailures = 2;

/** Repeats the readiness check during one run of a daemon, which systemd shows as active even if it hangs. */
export class Liveness {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #check: () => Promise<boolean>;
  #startedMs: MonotonicMs;
  #isChecking = false;
  #failures = 0;

  /** @param check has just passed, and never rejects. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, check: () => Promise<boolean>) {
    this.#clock = clock;
    this.#check = check;
    this.#startedMs = clock.monotonicMs();
  }

  /** A check that is due runs in the background, because it may hang with the daemon. */
  poll(): 'responding' | 'unresponsive' {
    const nowMs = this.#clock.monotonicMs();
    if (!this.#isChecking && elapsedMs(this.#startedMs, nowMs) >= intervalMs) {
      this.#isChecking = true;
      this.#startedMs = nowMs;
      void this.#check().then((hasPassed) => {
        this.#isChecking = false;
        this.#failures = hasPassed ? 0 : this.#failures + 1;
      });
    }
    return this.#failures < maxFailures ? 'responding' : 'unresponsive';
  }
}
