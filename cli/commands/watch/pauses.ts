import type { ConditionType } from '../../../core/config/health.ts';
import { getActivePause, type Pause } from '../../../core/failover/limits/pause.ts';
import { isHeldByPause } from '../../../core/health/stored.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { Clock } from '../../../core/safety/time.ts';
import type { HealthSummary, ValidatorHealth } from '../../../core/health/summary.ts';
import { describePause } from '../../../core/problems/pause.ts';
import type { WatchEvent } from './json.ts';

export type PausesByValidator = ReadonlyMap<ValidatorId, Pause>;

/** The time to act that must remain when a pause ends. */
const penaltyMarginMs = 3_600_000;

/** Every outage on a Cosmos chain forecasts a jailing, so a distant one waits for the pause's end. */
export const isHeldBy = (
  pause: Pause | undefined,
  type: ConditionType,
  { readAtMs, gauges }: Pick<HealthSummary, 'readAtMs' | 'gauges'>,
): boolean => {
  if (pause === undefined) return false;
  if (type !== 'PenaltyAhead') return isHeldByPause(type);
  const { penaltyInSeconds } = gauges;
  if (pause.untilMs === undefined || readAtMs === null || penaltyInSeconds === undefined)
    return false;
  return readAtMs + penaltyInSeconds * 1_000 >= pause.untilMs + penaltyMarginMs;
};

/** The pauses of a watch's validators. Each change returns the events that report it. */
export class Pauses {
  readonly #clock: Clock;
  readonly #pauses: Map<ValidatorId, Pause>;

  constructor(clock: Clock, saved: PausesByValidator) {
    this.#clock = clock;
    this.#pauses = new Map(saved);
  }

  holds({ config, record: { reading } }: ValidatorHealth, type: ConditionType): boolean {
    const forecast = { readAtMs: reading?.atMs ?? null, gauges: reading?.gauges ?? {} };
    return isHeldBy(this.#findActive(config.id), type, forecast);
  }

  listActive(): PausesByValidator {
    return new Map([...this.#pauses].filter(([validator]) => this.#findActive(validator)));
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
    return this.end([...this.#pauses.keys()].filter((validator) => !this.#findActive(validator)));
  }

  #findActive(validator: ValidatorId): Pause | undefined {
    return getActivePause(this.#pauses.get(validator), this.#clock.epochMs());
  }
}
