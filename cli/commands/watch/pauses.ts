import { getActivePause, type Pause } from '../../../core/failover/limits/pause.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { Clock } from '../../../core/safety/time.ts';
import { describePause } from '../../../core/view/pause.ts';
import type { WatchEvent } from './json.ts';

export type PausesByValidator = ReadonlyMap<ValidatorId, Pause>;

/** The pauses of a watch's validators. Each change returns the events that report it. */
export class Pauses {
  readonly #clock: Clock;
  readonly #pauses: Map<ValidatorId, Pause>;

  constructor(clock: Clock, saved: PausesByValidator) {
    this.#clock = clock;
    this.#pauses = new Map(saved);
  }

  isPaused(validator: ValidatorId): boolean {
    return getActivePause(this.#pauses.get(validator), this.#clock.epochMs()) !== undefined;
  }

  listActive(): PausesByValidator {
    return new Map([...this.#pauses].filter(([validator]) => this.isPaused(validator)));
  }

  /** A restart reports the pauses that still hold. */
  announce(): WatchEvent[] {
    return [...this.listActive()].flatMap(([validator, pause]) => this.start([validator], pause));
  }

  start(validators: readonly ValidatorId[], pause: Pause): WatchEvent[] {
    for (const validator of validators) this.#pauses.set(validator, pause);
    return validators.map((validator) => ({
      event: 'paused',
      atMs: this.#clock.epochMs(),
      message: describePause(pause),
      validator,
      untilMs: pause.untilMs ?? null,
    }));
  }

  end(validators: readonly ValidatorId[]): WatchEvent[] {
    const ended = validators.filter((validator) => this.#pauses.has(validator));
    for (const validator of ended) this.#pauses.delete(validator);
    return ended.map((validator) => ({
      event: 'resumed',
      atMs: this.#clock.epochMs(),
      message: 'the pause has ended.',
      validator,
    }));
  }

  endExpired(): WatchEvent[] {
    return this.end([...this.#pauses.keys()].filter((validator) => !this.isPaused(validator)));
  }
}
