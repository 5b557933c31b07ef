import type { Notifier } from '../../../adapters/alerts/notifier.ts';
import type { Chains } from '../../../chains/index.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import { summarizeHealth, type HealthSummary } from '../../../core/view/duty-health.ts';
import { listOpenPages } from '../../../core/view/health-alerts.ts';
import type { WatchEvent } from './json.ts';
import { ChangeLog } from './changes.ts';
import { Outbox } from './outbox.ts';
import type { Reporter } from './reporter.ts';
import { emptyState, type StateFile } from './state-file.ts';
import type { WatchView } from './view.ts';
import { Watcher, type FleetView } from './watcher.ts';

export interface SessionDeps {
  readonly clock: Clock;
  readonly chains: Chains;
  readonly fleet: readonly MonitoredConfig[];
  readonly state: Pick<StateFile, 'load' | 'save'> | undefined;
  readonly notifier: Notifier | undefined;
  readonly report: Reporter['report'];
}

/** Alerts are saved at once. A crash loses at most this much of the other history. */
const saveIntervalMs = 60_000;
/** With rounds five seconds apart, pings are then at most a minute apart. */
const heartbeatMs = 55_000;
const stopGraceMs = durationMs(5_000);

const isOutageEvent = ({ event }: WatchEvent): boolean =>
  event === 'would-fail-over' || event === 'outage-ended';

/** A running watch: the loop, with its state file, its alerts and its report of changes. */
export class WatchSession {
  readonly #deps: SessionDeps;
  readonly #watcher: Watcher;
  readonly #outbox: Outbox;
  readonly #changes: ChangeLog;
  readonly #stopped = new AbortController();
  readonly #warning: string | undefined;
  #savedMs: MonotonicMs;
  #savedRevision = 0;
  #isSaveFailing = false;
  #pingAtMs = 0;
  #pingFailure: string | null = null;
  #lastRoundMs: number | null = null;

  constructor(deps: SessionDeps) {
    const { clock, chains, fleet, state, notifier, report } = deps;
    const recipients = notifier?.recipients ?? [];
    const saved = state?.load(fleet, clock.epochMs()) ?? emptyState;
    this.#deps = deps;
    this.#warning = saved.warning;
    this.#savedMs = clock.monotonicMs();
    this.#outbox = new Outbox(
      { clock, recipients, save: () => this.#save(), report: (event) => report([event]) },
      saved.alerts,
    );
    this.#watcher = new Watcher({
      clock,
      chains,
      fleet,
      records: saved.records,
      notify: {
        send: async (notice) => {
          this.#outbox.add(notice);
          return true;
        },
      },
      onRound: (view) => this.#onRound(view),
    });
    this.#changes = new ChangeLog(this.summarize());
  }

  getView(): WatchView {
    const alerts = { ...this.#outbox.counts, pending: this.#outbox.countPending() };
    return { ...this.#watcher.getView(), alerts };
  }

  summarize({ validators }: FleetView = this.#watcher.getView()): HealthSummary[] {
    const nowMs = this.#deps.clock.epochMs();
    return validators.map((health) => summarizeHealth(health, nowMs));
  }

  /** Runs until the signal aborts, and then saves. */
  async run(signal: AbortSignal): Promise<void> {
    if (this.#warning !== undefined) this.#emit('warning', this.#warning);
    this.#outbox.resolveAllExcept(listOpenPages(this.#watcher.getView().validators));
    this.#save();
    this.#outbox.flush();
    try {
      await this.#watcher.run(signal);
    } finally {
      this.#stopped.abort();
      this.#save();
      await this.#outbox.stop(stopGraceMs);
    }
  }

  #onRound(view: FleetView): void {
    const { clock, report } = this.#deps;
    const { lastRoundMs } = view;
    const summaries = this.summarize(view);
    const events = this.#changes.update(summaries, clock.epochMs());
    const isSaveDue = elapsedMs(this.#savedMs, clock.monotonicMs()) >= saveIntervalMs;
    const hasNews = this.#outbox.revision !== this.#savedRevision || events.some(isOutageEvent);
    if (isSaveDue || hasNews) this.#save();
    this.#outbox.flush();
    report(events, { summaries, lastRoundMs });
    // Silence is the only signal left when no destination can be reached.
    if (lastRoundMs !== this.#lastRoundMs && !this.#outbox.isStuck()) void this.#ping();
    this.#lastRoundMs = lastRoundMs;
  }

  async #ping(): Promise<void> {
    const { clock, notifier } = this.#deps;
    const { signal } = this.#stopped;
    if (!notifier?.ping || clock.monotonicMs() < this.#pingAtMs) return;
    this.#pingAtMs = clock.monotonicMs() + heartbeatMs;
    const failure = await notifier.ping(signal);
    if (signal.aborted || failure === this.#pingFailure) return;
    this.#pingFailure = failure;
    if (failure === null) this.#emit('note', 'The heartbeat works again.');
    else this.#emit('warning', `The heartbeat failed: ${failure}.`);
  }

  /** A full disk must not silence the alerts, so a failure is only reported. */
  #save(): void {
    const { clock, state } = this.#deps;
    this.#savedMs = clock.monotonicMs();
    this.#savedRevision = this.#outbox.revision;
    try {
      state?.save(this.#watcher.getView().validators, this.#outbox.list(), clock.epochMs());
      if (this.#isSaveFailing) this.#emit('note', 'The state is saved again.');
      this.#isSaveFailing = false;
    } catch (error) {
      const message = `The state cannot be saved: ${(error as Error).message}. Alerts are still sent, but a restart may repeat them or leave them open.`;
      if (!this.#isSaveFailing) this.#emit('warning', message);
      this.#isSaveFailing = true;
    }
  }

  #emit(event: 'note' | 'warning', message: string): void {
    this.#deps.report([{ event, atMs: this.#deps.clock.epochMs(), message }]);
  }
}
