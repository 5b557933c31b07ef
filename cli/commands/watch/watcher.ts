import { setMaxListeners } from 'node:events';
import { RoundCache, type Chains } from '../../../chains/queries/index.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { ConditionType } from '../../../core/config/health.ts';
import { emptyHealthRecord, type HealthRecord } from '../../../core/health/record.ts';
import type { ValidatorHealth } from '../../../core/health/summary.ts';
import { durationMs, elapsedMs, type Clock, type DurationMs } from '../../../core/safety/time.ts';
import { getShardKey } from '../../../core/watch/shard.ts';
import {
  checkMissStreaks,
  hasEarlyWarning,
} from '../../../functions/watch/duty-health/early-warning.ts';
import {
  HealthMonitor,
  type HealthMonitorDeps,
} from '../../../functions/watch/duty-health/health-monitor.ts';
import { createTurnScheduler } from './turns.ts';
import type { WatchView } from './view.ts';

export interface WatcherDeps {
  readonly clock: Clock;
  readonly chains: Chains;
  /** Validators without nodes; see `toMonitored`. */
  readonly fleet: readonly MonitoredConfig[];
  /** The records of the previous run, by validator. */
  readonly records: ReadonlyMap<string, HealthRecord>;
  readonly notify: HealthMonitorDeps['notify'];
  readonly isHeld?: (health: ValidatorHealth, type: ConditionType) => boolean;
  /** Called after each round or early warning, and its alerts. If it throws, `run` rejects. */
  readonly onRound: (view: FleetView) => void;
}

/** A round counts for `lastRoundMs` only if every validator's probe is up to date. */
export type FleetView = Pick<WatchView, 'validators' | 'startedMs' | 'lastRoundMs'>;

/** A probe that is later than this is stuck, because each of its requests has a timeout. */
const maxProbeDelayMs = 60_000;

/** The loop of `baton watch`: probes each validator every `timing.probeMs`, and sends the alerts. */
export class Watcher {
  readonly #deps: WatcherDeps;
  readonly #monitor: HealthMonitor;
  readonly #startedMs: number;
  /** Each round has its own signal, because signals that derive from a long-lived one pile up. */
  readonly #rounds = new Map<AbortController, Promise<void>>();
  #lastRoundMs: number | null = null;

  constructor(deps: WatcherDeps) {
    const { clock, chains, notify, records, isHeld = () => false } = deps;
    this.#deps = deps;
    this.#startedMs = clock.epochMs();
    this.#monitor = new HealthMonitor({
      clock,
      chains,
      notify,
      isHeld: (id, { type }) => {
        const health = this.#monitor.find(id);
        return health !== undefined && isHeld(health, type);
      },
      load: async (id) => records.get(id),
      schedule: createTurnScheduler(clock),
    });
  }

  /** Lists the whole fleet in its order, also before the first round. */
  getView(): FleetView {
    const { fleet, records } = this.#deps;
    const current = new Map(this.#monitor.list().map((health) => [health.config.id, health]));
    const validators = fleet.map(
      (config) =>
        current.get(config.id) ?? { config, record: records.get(config.id) ?? emptyHealthRecord },
    );
    return { validators, startedMs: this.#startedMs, lastRoundMs: this.#lastRoundMs };
  }

  /** Runs until the signal aborts, and resolves when all work has ended. */
  async run(signal: AbortSignal): Promise<void> {
    const failed = new AbortController();
    const stopped = AbortSignal.any([signal, failed.signal]);
    const intervals = new Set(this.#deps.fleet.map(({ timing }) => timing.probeMs));
    const groups = Map.groupBy(this.#deps.fleet.filter(hasEarlyWarning), getShardKey);
    const fail = (error: unknown): void => failed.abort(error);
    setMaxListeners(0, stopped);
    await Promise.all([
      ...[...intervals].map((intervalMs) => this.#repeat(durationMs(intervalMs), stopped, fail)),
      ...[...groups.values()].map((group) => this.#warnEarly(group, stopped).catch(fail)),
    ]);
    for (const controller of this.#rounds.keys()) controller.abort();
    await Promise.all(this.#rounds.values());
    failed.signal.throwIfAborted();
  }

  /** A round does not wait for the previous one, so a slow vantage delays only its validators. */
  async #repeat(
    intervalMs: DurationMs,
    signal: AbortSignal,
    fail: (error: unknown) => void,
  ): Promise<void> {
    const { clock } = this.#deps;
    while (!signal.aborted) {
      const startedMs = clock.monotonicMs();
      const controller = new AbortController();
      setMaxListeners(0, controller.signal);
      const round = this.#runRound(intervalMs, controller.signal)
        .catch(fail)
        .finally(() => this.#rounds.delete(controller));
      this.#rounds.set(controller, round);
      const leftMs = Math.max(0, intervalMs - elapsedMs(startedMs, clock.monotonicMs()));
      // It rejects only when the signal aborts.
      await clock.sleep(durationMs(leftMs), signal).catch(() => undefined);
    }
  }

  async #warnEarly(group: readonly MonitoredConfig[], stopped: AbortSignal): Promise<void> {
    const { clock, chains, onRound } = this.#deps;
    const deps = { clock, chains, monitor: this.#monitor };
    let controller = new AbortController();
    stopped.addEventListener('abort', () => controller.abort());
    while (!stopped.aborted) {
      const startedMs = clock.monotonicMs();
      controller = new AbortController();
      const { signal } = controller;
      setMaxListeners(0, signal);
      const { hasWarned, nextInMs } = await checkMissStreaks(deps, group, signal);
      if (hasWarned) {
        await this.#monitor.sendAlerts(signal);
        if (!signal.aborted) onRound(this.getView());
      }
      const leftMs = Math.max(0, nextInMs - elapsedMs(startedMs, clock.monotonicMs()));
      await clock.sleep(durationMs(leftMs), signal).catch(() => undefined);
    }
  }

  async #runRound(intervalMs: DurationMs, signal: AbortSignal): Promise<void> {
    const { clock, fleet, onRound } = this.#deps;
    const isDue = ({ timing }: MonitoredConfig): boolean => timing.probeMs === intervalMs;
    await this.#monitor.round(fleet, signal, new RoundCache(), isDue);
    await this.#monitor.sendAlerts(signal);
    if (signal.aborted) return;
    const nowMs = clock.epochMs();
    const isCurrent = ({ config, record: { probe } }: ValidatorHealth): boolean =>
      probe !== undefined && nowMs - probe.atMs <= config.timing.probeMs + maxProbeDelayMs;
    const view = this.getView();
    this.#readAfterOutageChanges(view);
    if (view.validators.every(isCurrent)) this.#lastRoundMs = nowMs;
    onRound({ ...view, lastRoundMs: this.#lastRoundMs });
  }

  /** Otherwise a summary from before the outage would stand beside its verdict for a minute. */
  #readAfterOutageChanges({ validators }: FleetView): void {
    for (const { config, record } of validators) {
      const outage = record.shadowFailovers?.at(-1);
      const changedMs = outage?.endedMs ?? outage?.atMs;
      if (changedMs !== undefined && changedMs === record.probe?.atMs) {
        this.#monitor.readSoon(config.id);
      }
    }
  }
}
