import {
  durationMs,
  elapsedMs,
  type Clock,
  type DurationMs,
  type MonotonicMs,
} from '../../core/safety/time.ts';

/**
 * Feeds systemd's watchdog only while every loop of the guard makes progress, so that the others
 * cannot mask one that hangs.
 */

/**
 * `read` reads the lease. `gate` enforces the deadline and watches the action queue. `report`
 * checks health and reports.
 */
export type Loop = 'read' | 'gate' | 'report';

/** Each feeding starts a program. The unit allows 10 s, so one may fail. */
const feedEveryMs = durationMs(3_000);

/**
 * The maximum time between two iterations of each loop, derived from what an iteration may wait
 * for.
 */
export const loopLimits = (timing: {
  pollMs: number;
  readTimeoutMs: number;
  stopMs: number;
}): Readonly<Record<Loop, DurationMs>> => ({
  read: durationMs(timing.pollMs + timing.readTimeoutMs + 2_000),
  gate: durationMs(2_000),
  // The health command, the unit's state from systemd, and three tries each to write and to read
  // the report.
  report: durationMs(2 * timing.stopMs + 6 * timing.readTimeoutMs + 3_000),
});

export interface WatchdogOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly limits: Readonly<Record<Loop, DurationMs>>;
  readonly feed: () => void;
  readonly log: (message: string) => void;
}

export class Watchdog {
  readonly #options: WatchdogOptions;
  readonly #lastBeatMs = new Map<Loop, MonotonicMs>();
  #fedMs: MonotonicMs | null = null;
  #late: Loop | null = null;

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  get hasLoops(): boolean {
    return this.#lastBeatMs.size > 0;
  }

  /**
   * Records an iteration of a loop, and feeds the watchdog unless another loop is late. A late loop
   * recovers with its next iteration, for example after the whole process was paused.
   */
  beat(loop: Loop): void {
    const { clock, limits, log } = this.#options;
    const now = clock.monotonicMs();
    // All loops are timed from the first beat of any, so that a loop that never runs is late too.
    if (this.#lastBeatMs.size === 0) {
      for (const name of Object.keys(limits) as Loop[]) this.#lastBeatMs.set(name, now);
    }
    this.#lastBeatMs.set(loop, now);
    const [late] =
      [...this.#lastBeatMs].find(([name, beatMs]) => elapsedMs(beatMs, now) > limits[name]) ?? [];
    if (late !== undefined && late !== this.#late) {
      log(`The loop "${late}" makes no progress. If that lasts, systemd will restart this guard.`);
    }
    this.#late = late ?? null;
    if (late === undefined) this.feed();
  }

  feed(): void {
    const now = this.#options.clock.monotonicMs();
    if (this.#fedMs !== null && elapsedMs(this.#fedMs, now) < feedEveryMs) return;
    this.#fedMs = now;
    this.#options.feed();
  }
}
