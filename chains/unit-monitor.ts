import { elapsedMs, type Clock, type SteadyMs } from '../core/safety/time.ts';
import type { Systemctl } from '../adapters/os/commands.ts';

const windowMs = 15_000;
const minRestarts = 2;

/**
 * Explains why the holder's unit is not running. A unit in a crash loop is `active` most of the
 * time, so restarts count too.
 */
export class UnitTrouble {
  readonly #readProperties: () => Promise<ReadonlyMap<string, string>>;
  readonly #unit: string;
  readonly #clock: Pick<Clock, 'steadyMs'>;
  #samples: readonly { readonly atMs: SteadyMs; readonly restarts: number }[] = [];

  constructor(
    systemctl: Pick<Systemctl, 'properties'>,
    unit: string,
    clock: Pick<Clock, 'steadyMs'>,
  ) {
    this.#readProperties = () => systemctl.properties(unit, ['ActiveState', 'NRestarts']);
    this.#unit = unit;
    this.#clock = clock;
  }

  /** Returns the `distress` to report, or null. */
  async check(): Promise<string | null> {
    const properties = await this.#readProperties();
    const nowMs = this.#clock.steadyMs();
    const restarts = Number.parseInt(properties.get('NRestarts') ?? '', 10);
    const recent = this.#samples.filter(({ atMs }) => elapsedMs(atMs, nowMs) <= windowMs);
    this.#samples = [...recent, { atMs: nowMs, restarts }];

    const state = properties.get('ActiveState') ?? 'unknown';
    if (state !== 'active') return `ValidatorDown: ${this.#unit} is ${state}.`;
    const isCrashLooping = recent.some((sample) => restarts - sample.restarts >= minRestarts);
    return isCrashLooping ? `ValidatorDown: ${this.#unit} keeps restarting.` : null;
  }
}
