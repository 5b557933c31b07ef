/**
 * Limits concurrency per key and in total. Keys are served round-robin, so a slow key with a long
 * queue does not delay the others.
 */

interface Lane {
  running: number;
  readonly waiting: (() => void)[];
}

export class FairLimiter {
  readonly #limits: { readonly each: number; readonly all: number };
  readonly #lanes = new Map<string, Lane>();
  /** Lanes with a waiter that may proceed, longest-waiting first. */
  readonly #ready = new Map<string, Lane>();
  #running = 0;

  constructor(limits: { readonly each: number; readonly all: number }) {
    this.#limits = limits;
  }

  /** Resolves when the caller may proceed, with a release function to call exactly once. */
  acquire(key: string): Promise<() => void> {
    const lane = this.#lanes.get(key) ?? { running: 0, waiting: [] };
    this.#lanes.set(key, lane);
    return new Promise((resolve) => {
      lane.waiting.push(() => {
        resolve(() => {
          this.#release(key, lane);
        });
      });
      this.#markIfReady(key, lane);
      this.#dispatch();
    });
  }

  #markIfReady(key: string, lane: Lane): void {
    if (lane.waiting.length > 0 && lane.running < this.#limits.each) this.#ready.set(key, lane);
  }

  #release(key: string, lane: Lane): void {
    lane.running -= 1;
    this.#running -= 1;
    this.#markIfReady(key, lane);
    if (lane.running === 0 && lane.waiting.length === 0) this.#lanes.delete(key);
    this.#dispatch();
  }

  #dispatch(): void {
    for (const [key, lane] of this.#ready) {
      if (this.#running >= this.#limits.all) return;
      this.#ready.delete(key);
      lane.running += 1;
      this.#running += 1;
      lane.waiting.shift()?.();
      // The lane moves to the end, so the loop returns to it after the others.
      this.#markIfReady(key, lane);
    }
  }
}
