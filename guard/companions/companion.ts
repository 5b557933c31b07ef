import { logAndReturn } from '../../adapters/os/failure-log.ts';
import {
  describeCompanionProblem,
  type CompanionProblem,
  type CompanionState,
} from '../../core/guard/companions.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import type { CompanionUnits, UnitReading } from './units.ts';

/** Reconciles one companion: reads its unit, compares that with the goal, and queues one job. */

export type Goal = 'run' | 'stop' | 'leave';

/** How long a unit may take to reach its goal before that is a problem. */
const settleMs = 30_000;
const retryStartMs = 10_000;
/** More starts than this within the window are a crash loop. */
const maxStarts = 3;
const startWindowMs = 300_000;

export interface CompanionOptions {
  readonly unit: string;
  readonly units: CompanionUnits;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly getGoal: () => Goal;
  readonly log: (message: string) => void;
}

/** What was observed since the goal last changed. */
interface Progress {
  readonly goal: Goal;
  unmetSinceMs?: MonotonicMs | undefined;
  requestedStartMs?: MonotonicMs;
  starts: MonotonicMs[];
  lastInvocation?: string;
}

const isMet = (goal: Goal, reading: UnitReading | null): boolean =>
  reading !== null &&
  (goal === 'leave' || reading.activity === (goal === 'run' ? 'active' : 'stopped'));

export class Companion {
  readonly #options: CompanionOptions;
  #progress: Progress = { goal: 'leave', starts: [] };
  #state: CompanionState;

  constructor(options: CompanionOptions) {
    this.#options = options;
    this.#state = { unit: options.unit, shouldRun: false, isRunning: false, problem: null };
  }

  get state(): CompanionState {
    return this.#state;
  }

  /** It never throws. */
  async reconcile(): Promise<void> {
    const { unit, units, getGoal, log } = this.#options;
    const reading = await units.read(unit);
    // After the read, which may have been slow.
    const goal = getGoal();
    this.#observe(goal, reading);
    const problem = this.#findProblem(reading);
    if (problem !== null && problem !== this.#state.problem) {
      log(describeCompanionProblem(unit, problem));
    }
    const isRunning = reading === null ? this.#state.isRunning : reading.activity === 'active';
    this.#state = { unit, shouldRun: goal === 'run', isRunning, problem };
    const verb = reading && this.#chooseVerb(reading);
    if (verb === null) return;
    if (verb === 'start') this.#progress.requestedStartMs = this.#options.clock.monotonicMs();
    log(`${verb === 'start' ? 'Starting' : 'Stopping'} companion service ${unit}.`);
    await units.request(verb, unit).catch(logAndReturn(`Controlling ${unit}`, undefined));
  }

  #hasPassed(sinceMs: MonotonicMs, limitMs: number): boolean {
    return elapsedMs(sinceMs, this.#options.clock.monotonicMs()) >= limitMs;
  }

  #observe(goal: Goal, reading: UnitReading | null): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (goal !== this.#progress.goal) this.#progress = { goal, starts: [] };
    const progress = this.#progress;
    progress.unmetSinceMs = isMet(goal, reading) ? undefined : (progress.unmetSinceMs ?? nowMs);
    progress.starts = progress.starts.filter((atMs) => !this.#hasPassed(atMs, startWindowMs));
    // A unit with Restart= may be active at every check, and still crash in between.
    if (reading?.activity === 'active' && reading.invocation !== progress.lastInvocation) {
      progress.lastInvocation = reading.invocation;
      progress.starts.push(nowMs);
    }
  }

  #findProblem(reading: UnitReading | null): CompanionProblem | null {
    const { goal, unmetSinceMs, starts } = this.#progress;
    const isOverdue = unmetSinceMs !== undefined && this.#hasPassed(unmetSinceMs, settleMs);
    if (reading === null) return isOverdue ? 'unknown' : this.#state.problem;
    const { defect, isManaged } = reading;
    if (!isManaged) return defect;
    if (isOverdue && goal === 'stop') return 'not-stopping';
    if (defect === 'missing' || defect === 'masked') return defect;
    if (isOverdue) return 'down';
    if (goal === 'run' && starts.length > maxStarts) return 'crashing';
    return defect;
  }

  #chooseVerb({ activity, defect, isManaged }: UnitReading): 'start' | 'stop' | null {
    const { goal, requestedStartMs } = this.#progress;
    if (!isManaged || goal === 'leave') return null;
    // A unit that is stopping may be about to restart, or have a start queued.
    if (goal === 'stop') return activity === 'stopped' ? null : 'stop';
    if (activity !== 'stopped' || defect === 'missing' || defect === 'masked') return null;
    const isDue = requestedStartMs === undefined || this.#hasPassed(requestedStartMs, retryStartMs);
    return isDue ? 'start' : null;
  }
}
