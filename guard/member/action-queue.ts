import { elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';

/**
 * Runs a guard's actions on its node one at a time, while its reads and its deadline checks
 * continue concurrently.
 */

const maxQueued = 20;

export class ActionQueue {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #log: (message: string) => void;
  #queue: Promise<void> = Promise.resolve();
  #queued = 0;
  #sinceMs: MonotonicMs | null = null;

  constructor(clock: Pick<Clock, 'monotonicMs'>, log: (message: string) => void) {
    this.#clock = clock;
    this.#log = log;
  }

  /** Returns false if the queue is full. A failed action is logged, and the next one still runs. */
  add(name: string, action: () => Promise<void>): boolean {
    if (this.#queued >= maxQueued) {
      this.#log(`Too many actions are queued: ${name} is left to the next cycle.`);
      return false;
    }
    this.#queued += 1;
    this.#queue = this.#runAfter(this.#queue, name, action);
    return true;
  }

  async #runAfter(
    previous: Promise<void>,
    name: string,
    action: () => Promise<void>,
  ): Promise<void> {
    try {
      await previous;
      this.#sinceMs = this.#clock.monotonicMs();
      await action();
    } catch (error) {
      this.#log(`${name} failed: ${(error as Error).message}`);
    } finally {
      this.#sinceMs = null;
      this.#queued -= 1;
    }
  }

  /** True if no action is running or queued. */
  get idle(): boolean {
    return this.#queued === 0;
  }

  /** Resolves when every action added so far has finished. */
  drain(): Promise<void> {
    return this.#queue;
  }

  /** An action that hangs blocks all later ones, including a close. */
  isStuck(maxMs: number): boolean {
    return this.#sinceMs !== null && elapsedMs(this.#sinceMs, this.#clock.monotonicMs()) > maxMs;
  }
}
