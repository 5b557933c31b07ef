import { epochMs, monotonicMs, type Clock, type DurationMs } from '../../../../core/safety/time.ts';
import type { Scheduler } from '../scheduler.ts';

const timedOut = new DOMException('timed out', 'TimeoutError');
export const epochAtStartMs = 1_700_000_000_000;

/**
 * A process: code that can be paused and killed, with its own clock. Everything reaches it through
 * `deliver`: a paused process gets it when it resumes, and a dead one never. Its monotonic clock
 * keeps running while it is paused, as a real machine's does.
 */
export class Proc {
  dead = false;
  #pauses = 0;
  #held: (() => void)[] = [];
  readonly clock: Clock;
  readonly name: string;
  readonly #scheduler: Scheduler;

  /**
   * @param options `rate` is the speed of its clock, where 1 is correct. `aheadMs` is the error of
   * its wall clock.
   */
  constructor(
    scheduler: Scheduler,
    name: string,
    options: { readonly rate: number; readonly aheadMs: number },
  ) {
    this.#scheduler = scheduler;
    this.name = name;
    const localMs = (): number => scheduler.nowMs * options.rate;
    this.clock = {
      epochMs: () =>
        epochMs(Math.round(epochAtStartMs + options.aheadMs + scheduler.skippedMs + localMs())),
      monotonicMs: () => monotonicMs(localMs()),
      sleep: (length, signal) => this.#sleep(length / options.rate, signal),
      timeout: (length: DurationMs) => {
        const controller = new AbortController();
        scheduler.after(length / options.rate, name, () => {
          this.deliver(() => {
            controller.abort(timedOut);
          });
        });
        return controller.signal;
      },
    };
  }

  get paused(): boolean {
    return this.#pauses > 0;
  }

  /** Runs the action now, later when the process resumes, or never. */
  deliver(action: () => void): void {
    if (this.dead) return;
    if (this.#pauses > 0) this.#held.push(action);
    else action();
  }

  pause(): void {
    this.#pauses += 1;
  }

  resume(): void {
    this.#pauses -= 1;
    if (this.#pauses > 0) return;
    const held = this.#held;
    this.#held = [];
    for (const action of held) {
      this.#scheduler.after(0, this.name, () => {
        this.deliver(action);
      });
    }
  }

  kill(): void {
    this.dead = true;
    this.#held = [];
  }

  #sleep(lengthMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) {
        reject(new Error('aborted', { cause: signal.reason }));
        return;
      }
      const timer = this.#scheduler.after(lengthMs, this.name, () => {
        this.deliver(() => {
          stop();
          resolve();
        });
      });
      const stop = this.#scheduler.listen(signal, () => {
        stop();
        this.#scheduler.cancel(timer);
        reject(new Error('aborted', { cause: signal?.reason }));
      });
    });
  }
}
