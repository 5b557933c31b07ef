import type { Distress } from '../../../core/guard/distress.ts';
import { stableMs } from '../../../core/guard/outage-rule.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import type { DownKind } from '../../../core/safety/report.ts';

const firstDelayMs = 1_000;
/** Short, because the validator may miss duties for this long after the cause has gone. */
const maxDelayMs = 8_000;

/**
 * When to restart a crashed daemon, and what to report meanwhile. The first restart is immediate.
 * Each further crash or failed start doubles the delay.
 */
export class CrashBackoff {
  readonly #unit: string;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #crashes = 0;
  #nextDelayMs = 0;
  #down: {
    readonly sinceMs: MonotonicMs;
    readonly delayMs: number;
    readonly distress: Distress;
  } | null = null;
  #startedMs: MonotonicMs | null = null;

  constructor(unit: string, clock: Pick<Clock, 'monotonicMs'>) {
    this.#unit = unit;
    this.#clock = clock;
  }

  onCrash(): void {
    if (this.#isStable) {
      this.#crashes = 0;
      this.#nextDelayMs = 0;
    }
    this.#crashes += 1;
    const isFirst = this.#crashes === 1;
    this.#wait(
      isFirst ? 'interrupted' : 'crash-loop',
      `${this.#unit} has crashed ${isFirst ? 'once' : 'again'}, and the guard is restarting it.`,
    );
  }

  onFailedStart(reason: string): void {
    this.#wait(
      'crash-loop',
      `${this.#unit} has crashed, and the guard's last restart failed: ${reason}`,
    );
  }

  onStarted(): void {
    if (this.#down === null) return;
    this.#down = null;
    this.#startedMs = this.#clock.monotonicMs();
  }

  #wait(kind: DownKind, message: string): void {
    const distress: Distress = { code: 'ValidatorDown', kind, message };
    this.#down = { sinceMs: this.#clock.monotonicMs(), delayMs: this.#nextDelayMs, distress };
    this.#startedMs = null;
    this.#nextDelayMs = Math.min(maxDelayMs, Math.max(firstDelayMs, this.#nextDelayMs * 2));
  }

  get #isStable(): boolean {
    const startedMs = this.#startedMs;
    return startedMs !== null && elapsedMs(startedMs, this.#clock.monotonicMs()) >= stableMs;
  }

  /** True from a crash until a restart has succeeded. */
  get isDown(): boolean {
    return this.#down !== null;
  }

  /** True while the next restart is not due yet. */
  get isWaiting(): boolean {
    const down = this.#down;
    return down !== null && elapsedMs(down.sinceMs, this.#clock.monotonicMs()) < down.delayMs;
  }

  /** A daemon in a crash loop is up most of the time, so it is reported until it is stable. */
  get distress(): Distress | null {
    if (this.#down !== null) return this.#down.distress;
    const isLooping = this.#crashes > 1 && !this.#isStable;
    return isLooping
      ? { code: 'ValidatorDown', kind: 'crash-loop', message: `${this.#unit} keeps crashing.` }
      : null;
  }
}
