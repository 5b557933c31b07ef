import { elapsedMs, type Clock, type SteadyMs } from '../core/safety/time.ts';
import type { Systemctl } from '../adapters/os/commands.ts';

const windowMs = 15_000;
const leastRestarts = 2;

/**
 * Why the holder's unit does not run. One that crashes after each start is `active` for most of the
 * time, so its restarts count too.
 */
export class UnitTrouble {
  readonly #ask: () => Promise<ReadonlyMap<string, string>>;
  readonly #unit: string;
  readonly #clock: Pick<Clock, 'steadyMs'>;
  #seen: readonly { readonly atMs: SteadyMs; readonly restarts: number }[] = [];

  constructor(
    systemctl: Pick<Systemctl, 'properties'>,
    unit: string,
    clock: Pick<Clock, 'steadyMs'>,
  ) {
    this.#ask = () => systemctl.properties(unit, ['ActiveState', 'NRestarts']);
    this.#unit = unit;
    this.#clock = clock;
  }

  /** A distress, or null. */
  async look(): Promise<string | null> {
    const told = await this.#ask();
    const nowMs = this.#clock.steadyMs();
    const restarts = Number.parseInt(told.get('NRestarts') ?? '', 10);
    const recent = this.#seen.filter(({ atMs }) => elapsedMs(atMs, nowMs) <= windowMs);
    this.#seen = [...recent, { atMs: nowMs, restarts }];

    const state = told.get('ActiveState') ?? 'unknown';
    if (state !== 'active') return `ValidatorDown: ${this.#unit} is ${state}.`;
    const loops = recent.some((before) => restarts - before.restarts >= leastRestarts);
    return loops ? `ValidatorDown: ${this.#unit} keeps restarting.` : null;
  }
}
