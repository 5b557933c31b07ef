import { elapsedMs, type Clock, type SteadyMs } from '../core/safety/time.ts';

/**
 * What a guard does to its node: one thing after the other, while its reads and its deadline go on
 * beside them.
 */

const maxQueued = 20;

export class ActionQueue {
  readonly #clock: Pick<Clock, 'steadyMs'>;
  readonly #say: (sentence: string) => void;
  #queue: Promise<void> = Promise.resolve();
  #queued = 0;
  #sinceMs: SteadyMs | null = null;

  constructor(clock: Pick<Clock, 'steadyMs'>, say: (sentence: string) => void) {
    this.#clock = clock;
    this.#say = say;
  }

  /** False when the queue is full. An action that fails is logged, and the next one still runs. */
  add(name: string, act: () => Promise<void>): boolean {
    if (this.#queued >= maxQueued) {
      this.#say(`Too many actions are queued: ${name} is left to the next cycle.`);
      return false;
    }
    this.#queued += 1;
    this.#queue = this.#runAfter(this.#queue, name, act);
    return true;
  }

  async #runAfter(before: Promise<void>, name: string, act: () => Promise<void>): Promise<void> {
    try {
      await before;
      this.#sinceMs = this.#clock.steadyMs();
      await act();
    } catch (error) {
      this.#say(`${name} failed: ${(error as Error).message}`);
    } finally {
      this.#sinceMs = null;
      this.#queued -= 1;
    }
  }

  /** Nothing is done, and nothing waits to be. */
  get idle(): boolean {
    return this.#queued === 0;
  }

  /** Resolves when all that was added until now has ended. */
  ended(): Promise<void> {
    return this.#queue;
  }

  /** An action that hangs blocks all later ones, including a close. */
  isStuck(longestMs: number): boolean {
    return this.#sinceMs !== null && elapsedMs(this.#sinceMs, this.#clock.steadyMs()) > longestMs;
  }
}
