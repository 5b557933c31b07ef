import { isDeepStrictEqual } from 'node:util';
import { logFailure } from '../../adapters/os/failure-log.ts';
import type { CompanionState } from '../../core/guard/companions.ts';
import { durationMs, elapsedMs, type Clock } from '../../core/safety/time.ts';
import { Companion, type Goal } from './companion.ts';
import type { CompanionUnits } from './units.ts';

/**
 * Makes the companion services follow the gate. It only reads the guard's state, and the guard never
 * waits for it. Each unit has its own loop, so that a slow one does not delay the others.
 */

/**
 * - `pending`: closed, but the guard has not learned that another node should sign.
 * - `own-key`: the validator signs without its guard, and its companions are the operator's.
 */
export type GateState = 'open' | 'closed' | 'pending' | 'own-key';

const tickMs = durationMs(100);
const checkMs = 5_000;
const reportMs = durationMs(1_000);
const retryReportMs = durationMs(30_000);
/** How long a new guard may take to continue its term, without its companions being stopped. */
const resumeMs = 60_000;

export interface SupervisorOptions {
  readonly names: readonly string[];
  readonly units: CompanionUnits;
  readonly clock: Pick<Clock, 'monotonicMs' | 'sleep'>;
  readonly getGate: () => GateState;
  /** Lets systemd start the companions, or makes it skip every start. */
  readonly setPermit: (isGranted: boolean) => void;
  readonly report: (states: readonly CompanionState[]) => Promise<void>;
  readonly log: (message: string) => void;
}

export class CompanionSupervisor {
  readonly #options: SupervisorOptions;
  readonly #companions: readonly Companion[];
  #goal: Goal = 'leave';
  #hasPermit: boolean | undefined;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    const getGoal = (): Goal => this.#goal;
    this.#companions = options.names.map((unit) => new Companion({ ...options, unit, getGoal }));
  }

  get states(): CompanionState[] {
    return this.#companions.map(({ state }) => state);
  }

  /** Runs until the signal aborts. It then stops nothing, because the next guard may continue. */
  async run(signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => this.#setGoal('leave'), { once: true });
    await Promise.all([
      this.#followGate(signal),
      ...this.#companions.map((companion) => this.#reconcileLoop(companion, signal)),
      this.#reportLoop(signal),
    ]);
  }

  #sleep(lengthMs: number, signal: AbortSignal): Promise<void> {
    return this.#options.clock.sleep(durationMs(lengthMs), signal).catch(() => undefined);
  }

  #setGoal(goal: Goal): void {
    this.#goal = goal;
    const isGranted = goal === 'run';
    if (isGranted === this.#hasPermit) return;
    try {
      this.#options.setPermit(isGranted);
      this.#hasPermit = isGranted;
    } catch (error) {
      logFailure("Writing the companions' permit", error);
    }
  }

  async #followGate(signal: AbortSignal): Promise<void> {
    const { clock, getGate } = this.#options;
    const startedMs = clock.monotonicMs();
    while (!signal.aborted) {
      const gate = getGate();
      const isResuming =
        gate === 'pending' &&
        this.#goal === 'leave' &&
        elapsedMs(startedMs, clock.monotonicMs()) < resumeMs;
      if (gate !== 'own-key' && !isResuming) this.#setGoal(gate === 'open' ? 'run' : 'stop');
      await this.#sleep(tickMs, signal);
    }
  }

  async #reconcileLoop(companion: Companion, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    while (!signal.aborted) {
      const goal = this.#goal;
      await companion.reconcile();
      const checkedMs = clock.monotonicMs();
      const isDue = (): boolean => elapsedMs(checkedMs, clock.monotonicMs()) >= checkMs;
      while (!signal.aborted && this.#goal === goal && !isDue()) await this.#sleep(tickMs, signal);
    }
  }

  async #reportLoop(signal: AbortSignal): Promise<void> {
    let reported: readonly CompanionState[] | undefined;
    for (;;) {
      await this.#sleep(reportMs, signal);
      if (signal.aborted) return;
      const { states } = this;
      if (isDeepStrictEqual(states, reported)) continue;
      // A write that fails may still have been stored.
      reported = undefined;
      try {
        await this.#options.report(states);
        reported = states;
      } catch (error) {
        logFailure('Reporting the companion services', error);
        await this.#sleep(retryReportMs, signal);
      }
    }
  }
}
