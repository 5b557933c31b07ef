import type { Distress } from '../../../core/guard/distress.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import type { Health } from '../../interface/node/driver.ts';

/** More than neard can advance between two health checks. */
const maxBlocksBefore = 10;
const maxRestartMinutes = 10;
/** After this time Watch has seen the first signatures. */
const settleMs = 15_000;

const restarting: Distress = {
  code: 'PlannedRestart',
  message: `neard is restarting as planned, and has ${maxRestartMinutes} minutes for that.`,
};

/** Tells the restart that `--restart quietly` has planned from a failure. */
export class PlannedRestart {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #readShutdownHeight: () => unknown;
  /** Null if the last health check got no response. */
  #height: number | null = null;
  #restart: { readonly beganMs: MonotonicMs; backMs?: MonotonicMs; starts: number } | null = null;

  constructor(clock: Pick<Clock, 'monotonicMs'>, readShutdownHeight: () => unknown) {
    this.#clock = clock;
    this.#readShutdownHeight = readShutdownHeight;
  }

  /** The plan covers one start. */
  onStart(): void {
    if (this.#restart) this.#restart.starts += 1;
  }

  /** Call it with each health check of the holder. @returns what to report instead, or null. */
  follow(health: Health): Distress | null {
    const nowMs = this.#clock.monotonicMs();
    if (health.height === null && this.#wasDue()) this.#restart ??= { beganMs: nowMs, starts: 0 };
    this.#height = health.height;
    const restart = this.#restart;
    if (restart === null) return null;
    const phase = health.client?.phase;
    if (phase === 'signing') restart.backMs ??= nowMs;
    const isOver =
      phase === 'stopped' ||
      restart.starts > 1 ||
      elapsedMs(restart.beganMs, nowMs) >= maxRestartMinutes * 60_000 ||
      elapsedMs(restart.backMs ?? nowMs, nowMs) >= settleMs;
    if (isOver) this.#restart = null;
    return isOver ? null : restarting;
  }

  #wasDue(): boolean {
    if (this.#height === null) return false;
    const planned = this.#readShutdownHeight();
    return typeof planned === 'number' && this.#height >= planned - maxBlocksBefore;
  }
}
