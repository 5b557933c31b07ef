import type { Notifier } from '../../../adapters/alerts/notifier.ts';
import type { Chains } from '../../../chains/queries/index.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { Pause } from '../../../core/failover/limits/pause.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import { summarizeHealth, type HealthSummary } from '../../../core/health/summary.ts';
import { listOpenPages } from '../../../core/alerts/health-alerts.ts';
import { endWithPeriod } from '../../../core/format.ts';
import type { WatchEvent } from './json.ts';
import { describeAlerts } from './alerts.ts';
import { ChangeLog } from './changes.ts';
import { createHeartbeat } from './heartbeat.ts';
import { Outbox } from './outbox.ts';
import { Pauses } from './pauses.ts';
import { describeReload, describeReloadFailure, planReload } from './reload.ts';
import type { Reporter } from './reporter.ts';
import { emptyState, type SavedState, type StateFile } from './state-file.ts';
import type { WatchView } from './view.ts';
import { Watcher, type FleetView } from './watcher.ts';

/** What the files configure, and a reload replaces. */
export interface Setup {
  readonly fleet: readonly MonitoredConfig[];
  readonly notifier: Notifier | undefined;
}

export interface SessionDeps extends Setup {
  readonly clock: Clock;
  readonly chains: Chains;
  readonly state: Pick<StateFile, 'load' | 'save'> | undefined;
  /** Reads the files again, and rejects if one is invalid. */
  readonly loadSetup: () => Promise<Setup>;
  readonly report: Reporter['report'];
}

/** The parts that run one setup, until a reload or a stop. */
interface Loop {
  readonly watcher: Watcher;
  readonly outbox: Outbox;
  readonly notifier: Notifier | undefined;
  readonly ended: AbortController;
  successor?: Setup;
}

/** Alerts are saved at once. A crash loses at most this much of the other history. */
const saveIntervalMs = 60_000;
const stopGraceMs = durationMs(5_000);

const isOutageEvent = ({ event }: WatchEvent): boolean =>
  event === 'would-fail-over' || event === 'outage-ended';

/** A running watch: the loop, with its state file, its alerts and its report of changes. */
export class WatchSession {
  readonly #deps: SessionDeps;
  readonly #changes: ChangeLog;
  readonly #pauses: Pauses;
  readonly #ping: ReturnType<typeof createHeartbeat>;
  readonly #warning: string | undefined;
  readonly #startedMs: number;
  #loop: Loop;
  #lastReload: Promise<string | null> = Promise.resolve(null);
  #hasReloadFailed = false;
  #savedMs: MonotonicMs;
  #savedRevision = 0;
  #isSaveFailing = false;
  #lastRoundMs: number | null = null;

  constructor(deps: SessionDeps) {
    const { clock, fleet, state } = deps;
    const saved = state?.load(fleet, clock.epochMs()) ?? emptyState;
    this.#deps = deps;
    this.#warning = saved.warning;
    this.#startedMs = clock.epochMs();
    this.#savedMs = clock.monotonicMs();
    this.#pauses = new Pauses(clock, saved.pauses);
    this.#ping = createHeartbeat(clock, (event, message) => this.#emit(event, message));
    this.#loop = this.#createLoop(deps, saved);
    this.#changes = new ChangeLog(this.summarize());
  }

  getView(): WatchView {
    const { watcher, outbox } = this.#loop;
    return {
      validators: watcher.getView().validators,
      startedMs: this.#startedMs,
      lastRoundMs: this.#lastRoundMs,
      alerts: { ...outbox.counts, pending: outbox.countPending() },
      pauses: this.#pauses.listActive(),
      hasReloadFailed: this.#hasReloadFailed,
    };
  }

  summarize({ validators }: FleetView = this.#loop.watcher.getView()): HealthSummary[] {
    const nowMs = this.#deps.clock.epochMs();
    return validators.map((health) => summarizeHealth(health, nowMs));
  }

  /** Runs until the signal aborts, and then saves. */
  async run(signal: AbortSignal): Promise<void> {
    if (this.#warning !== undefined) this.#emit('warning', this.#warning);
    this.#deps.report(this.#pauses.announce());
    await this.#runLoop(signal);
    while (!signal.aborted && this.#loop.successor) {
      this.#replaceLoop(this.#loop.successor);
      await this.#runLoop(signal);
    }
  }

  /**
   * Reloads take turns, so that an older reading of the files never replaces a newer one.
   * @returns why the files were refused, or null.
   */
  reload(): Promise<string | null> {
    this.#lastReload = this.#lastReload.then(this.#deps.loadSetup).then(
      (setup) => {
        this.#hasReloadFailed = false;
        this.#loop.successor = setup;
        this.#loop.ended.abort();
        return null;
      },
      (error: unknown) => {
        const message = describeReloadFailure(error);
        this.#hasReloadFailed = true;
        this.#emit('reload-failed', message);
        return message;
      },
    );
    return this.#lastReload;
  }

  /**
   * @param pause null to resume.
   * @returns a warning if the change could not be saved.
   */
  setPause(validators: readonly ValidatorId[], pause: Pause | null): string | null {
    const events = pause ? this.#pauses.start(validators, pause) : this.#pauses.end(validators);
    this.#save();
    this.#deps.report(events, { pauses: this.#pauses.listActive() });
    return this.#isSaveFailing
      ? 'The watch cannot save its state, so a restart would undo this change.'
      : null;
  }

  #createLoop({ fleet, notifier }: Setup, saved: Pick<SavedState, 'records' | 'alerts'>): Loop {
    const { clock, chains, report } = this.#deps;
    const recipients = notifier?.recipients ?? [];
    const outbox = new Outbox(
      { clock, recipients, save: () => this.#save(), report: (event) => report([event]) },
      saved.alerts,
    );
    const watcher = new Watcher({
      clock,
      chains,
      fleet,
      records: saved.records,
      notify: {
        send: async (notice) => {
          outbox.add(notice);
          return true;
        },
      },
      isHeld: (health, type) => this.#pauses.holds(health, type),
      onRound: (view) => this.#onRound(view),
    });
    return { watcher, outbox, notifier, ended: new AbortController() };
  }

  async #runLoop(signal: AbortSignal): Promise<void> {
    const { watcher, outbox, ended } = this.#loop;
    outbox.resolveAllExcept(listOpenPages(watcher.getView().validators));
    this.#save();
    outbox.flush();
    try {
      await watcher.run(AbortSignal.any([signal, ended.signal]));
    } finally {
      ended.abort();
      this.#save();
      await outbox.stop(stopGraceMs);
    }
  }

  #replaceLoop(setup: Setup): void {
    const { clock, report } = this.#deps;
    const { watcher, outbox } = this.#loop;
    const { changes, records } = planReload(watcher.getView().validators, setup.fleet);
    this.#loop = this.#createLoop(setup, { records, alerts: outbox.list() });
    Object.assign(this.#loop.outbox.counts, outbox.counts);
    this.#changes.retain((validator) => records.has(validator));
    this.#pauses.end(changes.removed);
    const message = `${describeReload(changes)} ${describeAlerts(setup.notifier)}`;
    report([{ event: 'reloaded', atMs: clock.epochMs(), message, ...changes }], {
      summaries: this.summarize(),
    });
  }

  #onRound(view: FleetView): void {
    const { clock, report } = this.#deps;
    const { outbox, notifier, ended } = this.#loop;
    const lastRoundMs = view.lastRoundMs ?? this.#lastRoundMs;
    const summaries = this.summarize(view);
    const events = [
      ...this.#pauses.endExpired(),
      ...this.#changes.update(summaries, clock.epochMs()),
    ];
    const isSaveDue = elapsedMs(this.#savedMs, clock.monotonicMs()) >= saveIntervalMs;
    const hasNews = outbox.revision !== this.#savedRevision || events.some(isOutageEvent);
    if (isSaveDue || hasNews) this.#save();
    outbox.flush();
    report(events, { summaries, lastRoundMs, pauses: this.#pauses.listActive() });
    // Silence is the only signal left when no destination can be reached.
    if (lastRoundMs !== this.#lastRoundMs && !outbox.isStuck()) {
      void this.#ping(notifier, ended.signal);
    }
    this.#lastRoundMs = lastRoundMs;
  }

  /** A full disk must not silence the alerts, so a failure is only reported. */
  #save(): void {
    const { clock, state } = this.#deps;
    const { watcher, outbox } = this.#loop;
    this.#savedMs = clock.monotonicMs();
    this.#savedRevision = outbox.revision;
    try {
      state?.save(
        watcher.getView().validators,
        { alerts: outbox.list(), pauses: this.#pauses.listActive() },
        clock.epochMs(),
      );
      if (this.#isSaveFailing) this.#emit('note', 'The state is saved again.');
      this.#isSaveFailing = false;
    } catch (error) {
      const message = `The state cannot be saved: ${endWithPeriod((error as Error).message)} Alerts are still sent, but a restart may repeat them or leave them open.`;
      if (!this.#isSaveFailing) this.#emit('warning', message);
      this.#isSaveFailing = true;
    }
  }

  #emit(event: 'note' | 'warning' | 'reload-failed', message: string): void {
    this.#deps.report([{ event, atMs: this.#deps.clock.epochMs(), message }]);
  }
}
