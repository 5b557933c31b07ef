import { CrashBackoff } from '../../chains/shared/node/crash-backoff.ts';
import type { Driver, Health } from '../../chains/interface/node/driver.ts';
import type { DistressCode } from '../../core/guard/distress-codes.ts';
import { NotReadyError, starting } from '../../core/guard/distress.ts';
import {
  chooseAction,
  isDown,
  type GuardAction,
  type GuardSituation,
} from '../../core/guard/next-action.ts';
import { elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import type { Gate } from './gate.ts';
import type { GuardOptions } from './options.ts';

/** The actions that need the lease or the node's report. */
export type TermAction = Exclude<GuardAction, 'start' | 'wait'>;

const plannedRestart: DistressCode = 'PlannedRestart';

interface ReconcilerOptions extends Pick<GuardOptions, 'config' | 'clock' | 'log'> {
  readonly driver: Driver;
  readonly gate: Pick<Gate, 'phase' | 'updateStartLock'>;
  readonly getRights: () => Pick<GuardSituation, 'holdsTerm' | 'mustRelinquish'>;
  /** Only an operator may start the client now. */
  readonly awaitsOperator: () => boolean;
  readonly perform: (action: TermAction, signal: AbortSignal) => Promise<void>;
}

/** Observes the client, and runs what core/guard/next-action.ts chooses, one action at a time. */
export class Reconciler {
  readonly #options: ReconcilerOptions;
  #action: { readonly sinceMs: MonotonicMs; readonly done: Promise<void> } | null = null;
  #actionsEnded = 0;
  /** The last health check that began after the last action. */
  #observed: Health | null = null;
  #backoff: CrashBackoff;

  constructor(options: ReconcilerOptions) {
    this.#options = options;
    this.#backoff = new CrashBackoff(options.config.unit, options.clock);
  }

  /** The client's crashes in the lease's current term. */
  get backoff(): CrashBackoff {
    return this.#backoff;
  }

  onNewTerm(): void {
    this.#backoff = new CrashBackoff(this.#options.config.unit, this.#options.clock);
  }

  /** How long the current action has run, or null without one. */
  get busyMs(): number | null {
    return this.#action && elapsedMs(this.#action.sinceMs, this.#options.clock.monotonicMs());
  }

  async finishAction(): Promise<void> {
    await this.#action?.done;
  }

  /** @param failed an action that has just failed. Only a new observation repeats it. */
  reconcile(signal: AbortSignal, failed?: GuardAction): void {
    const { driver, gate, clock, log, getRights, perform } = this.#options;
    if (this.#action || gate.phase === 'opening' || signal.aborted) return;
    const action = chooseAction({
      ...getRights(),
      keyMode: driver.keyMode ?? 'remote',
      gate: gate.phase,
      client: this.#observed?.client ?? null,
      isStalled: this.#observed?.stalled === true,
      isBackingOff: this.#backoff.isWaiting || this.#options.awaitsOperator(),
    });
    if (action === 'wait' || action === failed) return;
    const end = (hasFailed: boolean): void => {
      this.#action = this.#observed = null;
      this.#actionsEnded += 1;
      this.reconcile(signal, hasFailed ? action : undefined);
    };
    const done = (action === 'start' ? this.#start(signal) : perform(action, signal)).then(
      () => end(false),
      (error: Error) => {
        log(`${action} failed: ${error.message}`);
        end(true);
      },
    );
    this.#action = { sinceMs: clock.monotonicMs(), done };
  }

  /** Checks the client, acts on the result, and adds what only the guard knows. */
  async observe(timeout: AbortSignal, signal: AbortSignal): Promise<Health> {
    const { driver, gate, config, getRights } = this.#options;
    const actionsEnded = this.#actionsEnded;
    const health = await driver.health(gate.phase === 'open', timeout);
    gate.updateStartLock();
    if (this.#action === null && actionsEnded === this.#actionsEnded) {
      this.#observed = health;
      if (health.distress?.code !== plannedRestart) this.#countCrash(health);
      this.reconcile(signal);
    }
    const isAwaited = getRights().holdsTerm && gate.phase === 'closed';
    const behind =
      isAwaited && health.client?.phase === 'catching-up'
        ? starting(config.unit, 'it gets the key once it has caught up.')
        : null;
    return { ...health, distress: this.#backoff.distress ?? health.distress ?? behind };
  }

  #countCrash({ client }: Health): void {
    const { gate, config, log } = this.#options;
    if (!client || client.phase === 'unknown') return;
    if (!isDown(client)) this.#backoff.onStarted();
    const isNeeded = client.mayStart || gate.phase === 'open';
    if (client.phase !== 'failed' || !isNeeded || this.#backoff.isDown) return;
    this.#backoff.onCrash();
    log(`${config.unit} has crashed. The guard will restart it.`);
  }

  async #start(signal: AbortSignal): Promise<void> {
    try {
      await this.#options.driver.start?.(signal);
      this.#backoff.onStarted();
    } catch (error) {
      if (!(error instanceof NotReadyError)) this.#backoff.onFailedStart((error as Error).message);
      throw error;
    }
  }
}
