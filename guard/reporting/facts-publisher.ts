import { isDeepStrictEqual } from 'node:util';
import { logFailure } from '../../adapters/os/failure-log.ts';
import type { GuardFacts, PublishFacts } from '../../core/guard/facts.ts';
import { dayMs, durationMs, type Clock } from '../../core/safety/time.ts';

/** Collects the facts of a guard's parts, and writes their item whenever one has changed. */

/** Bounds the writes for a fact that keeps changing. The pause doubles after each failure. */
const minPauseMs = 500;
const maxPauseMs = 30_000;

export class FactsPublisher {
  readonly #clock: Pick<Clock, 'sleep'>;
  readonly #write: (facts: GuardFacts) => Promise<void>;
  #facts: GuardFacts = {};
  #changed = new AbortController();

  constructor(clock: Pick<Clock, 'sleep'>, write: (facts: GuardFacts) => Promise<void>) {
    this.#clock = clock;
    this.#write = write;
  }

  readonly publish: PublishFacts = (facts) => {
    const names = Object.keys(facts) as (keyof GuardFacts)[];
    if (names.every((name) => isDeepStrictEqual(facts[name], this.#facts[name]))) return;
    this.#facts = { ...this.#facts, ...facts };
    this.#changed.abort();
  };

  /** Runs until the signal aborts. Its first write replaces the previous guard's facts. */
  async run(signal: AbortSignal): Promise<void> {
    const sleep = (lengthMs: number, wake: AbortSignal): Promise<void> =>
      this.#clock.sleep(durationMs(lengthMs), wake).catch(() => undefined);
    let pauseMs = minPauseMs;
    while (!signal.aborted) {
      this.#changed = new AbortController();
      try {
        await this.#write(this.#facts);
        pauseMs = minPauseMs;
      } catch (error) {
        logFailure('Writing the facts', error);
        pauseMs = Math.min(pauseMs * 2, maxPauseMs);
        this.#changed.abort();
      }
      await sleep(pauseMs, signal);
      await sleep(dayMs, AbortSignal.any([signal, this.#changed.signal]));
    }
  }
}
