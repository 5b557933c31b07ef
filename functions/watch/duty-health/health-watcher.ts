import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import type { RoundCache } from '../../../chains/queries/index.ts';
import type { NoticeScope } from '../../../core/approvals/notice.ts';
import { hasNodes, type MonitoredConfig, nodeName } from '../../../core/config/config.ts';
import type { ConditionType } from '../../../core/config/health.ts';
import { networkLabel } from '../../../core/config/networks.ts';
import { getFirstHolder } from '../../../core/config/node-names.ts';
import { BatonError } from '../../../core/errors.ts';
import { getActivePause } from '../../../core/failover/limits/pause.ts';
import { awaitsHandOver } from '../../../core/failover/readiness/own-key.ts';
import { followsReportedOutage, isSymptom } from '../../../core/health/outage-conditions.ts';
import type { LastMove } from '../../../core/health/proposal-streak.ts';
import type { DutyResult } from '../../../core/health/reading.ts';
import type { HealthRecord, TrackedCondition } from '../../../core/health/record.ts';
import { isHeldByPause, isHeldByVerdict } from '../../../core/health/stored.ts';
import { applyVantages } from '../../../core/health/vantage-down.ts';
import { clearVerdict, type Preparation } from '../../../core/health/verdict-conditions.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import { isShared, type PlannedAlert } from '../../../core/alerts/health-alerts.ts';
import { getOutagePage } from '../../../core/watch/outage.ts';
import { getShardKey, homeVantage, planShards, type ShardPlan } from '../../../core/watch/shard.ts';
import type { VerdictState } from '../../../core/watch/verdict.ts';
import type { Deps } from '../../middleware/deps.ts';
import { listMonitored } from '../../queries/monitored.ts';
import type { SenderDeps } from '../../alerts/send-alert.ts';
import { deliverAlert } from './deliver-alert.ts';
import { HealthMonitor } from './health-monitor.ts';
import { HealthStore, maxSaveMs } from './health-store.ts';
import { cleanUpRemoved } from './removed-validators.ts';
import type { Scheduler } from '../scheduler.ts';
import type { Shards } from '../shards.ts';
import type { WatchState } from '../watch-state.ts';

/** The previous watcher notices the takeover in its next round, and needs this long to save. */
const handOverMs = 2_000;

interface HealthWatcherOptions {
  /** All validators with nodes, of every shard. */
  readonly fleet: readonly ValidatorId[];
  readonly sharding: Shards;
  readonly scheduler: Scheduler;
  /** The interval of the failover's rounds. */
  readonly everyMs: number;
}

/** What the failover's probes have seen of a validator with nodes. */
interface Probed {
  readonly config: MonitoredConfig;
  readonly state: VerdictState;
  readonly responsive: WatchState['responsive'];
  /** The key of its incident, while it is down and not paused. */
  readonly outagePage: string | undefined;
  /** Not yet in the record. */
  readonly duties: readonly DutyResult[];
}

/**
 * Runs `HealthMonitor` in one invocation of the Watch function. All its work is in the background,
 * after the failover's probes of the same round, and no failure of it reaches the caller.
 */
export class HealthWatcher {
  readonly #deps: SenderDeps & Pick<Deps, 'chains' | 'lease'>;
  readonly #options: HealthWatcherOptions;
  readonly #store: HealthStore;
  readonly #monitor: HealthMonitor;
  readonly #startedMs: MonotonicMs;
  /** When each validator without nodes was last probed. */
  readonly #probedMs = new Map<ValidatorId, MonotonicMs>();
  /** The validators without nodes, of every shard. Null until they have been read. */
  #monitored: { configs: Map<ValidatorId, MonitoredConfig>; plan: ShardPlan } | null = null;
  #own: ReadonlyMap<ValidatorId, MonitoredConfig> = new Map();
  readonly #probed = new Map<ValidatorId, Probed>();
  readonly #paused = new Set<ValidatorId>();
  readonly #tasks = new Set<Promise<void>>();
  readonly #exclusive = new Set<string>();
  readonly #stopController = new AbortController();
  /** Alerts and saves that have begun are finished even after `stop`. */
  readonly #invocationSignal: AbortSignal;
  readonly #signal: AbortSignal;

  constructor(
    deps: SenderDeps & Pick<Deps, 'chains' | 'lease'>,
    options: HealthWatcherOptions,
    signal: AbortSignal,
  ) {
    const { clock, chains, notify } = deps;
    this.#deps = deps;
    this.#options = options;
    this.#startedMs = clock.monotonicMs();
    this.#invocationSignal = signal;
    this.#signal = AbortSignal.any([signal, this.#stopController.signal]);
    this.#store = new HealthStore(deps);
    this.#monitor = new HealthMonitor({
      clock,
      chains,
      notify,
      scheduler: options.scheduler,
      getVerdict: (id) => this.#probed.get(id)?.state,
      readPreparation: (id) => this.#readPreparation(id),
      readLastMove: (id) => this.#readLastMove(id),
      load: (id) => this.#load(id),
      isHeld: (id, { type }) => this.#isHeld(id, type),
      isLateSymptom: (id, condition) => this.#isLateSymptom(id, condition),
      getOutagePage: (id) => this.#probed.get(id)?.outagePage,
      deliver: (alert) => this.#deliver(alert),
    });
  }

  /** Call this after each probe of a validator with nodes. */
  observe({ cachedConfig, state, duties, responsive, outage, paused }: WatchState): void {
    if (!cachedConfig) return;
    const before = this.#probed.get(cachedConfig.config.id);
    // The first configuration stays, so that a record is saved under the chain that it describes.
    const config = before?.config ?? cachedConfig.config;
    const isDown = outage?.record.state === 'failing' && !paused;
    this.#probed.set(config.id, {
      config,
      state,
      responsive,
      outagePage: isDown ? getOutagePage(config.id, outage.record) : undefined,
      duties: [...(before?.duties ?? []), ...duties],
    });
  }

  /**
   * Returns at once.
   * @param assigned this watcher's validators with nodes.
   * @param round the responses that their probes have received in this round.
   */
  startRound(assigned: readonly ValidatorId[], round: RoundCache): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (elapsedMs(this.#startedMs, nowMs) < this.#options.everyMs + handOverMs) return;
    this.#start('A round of duty health', () => this.#round(assigned, round));
    // A vantage that hangs must not hold back the alerts of other validators.
    this.#publish();
  }

  /** Cancels pending work, and saves the records for the next watcher. Never rejects. */
  async stop(): Promise<void> {
    this.#stopController.abort();
    await Promise.all(this.#tasks);
    this.#applyProbed();
    // A later write could replace what the next watcher has saved.
    const signal = AbortSignal.any([this.#invocationSignal, this.#deps.clock.timeout(maxSaveMs)]);
    await this.#store.save(this.#monitor.list(), 'changed', signal);
  }

  /** The rounds follow the validators with nodes, which may be too often for a public endpoint. */
  #takeTurn(config: MonitoredConfig): boolean {
    if (hasNodes(config)) return true;
    const nowMs = this.#deps.clock.monotonicMs();
    const lastMs = this.#probedMs.get(config.id);
    const intervalMs = config.timing.probeMs - this.#options.everyMs / 2;
    if (lastMs !== undefined && elapsedMs(lastMs, nowMs) < intervalMs) return false;
    this.#probedMs.set(config.id, nowMs);
    return true;
  }

  #start(action: string, work: () => Promise<void>): void {
    if (this.#signal.aborted) return;
    const task = work()
      .catch((error: unknown) => {
        if (!this.#signal.aborted) logFailure(action, error);
      })
      .finally(() => this.#tasks.delete(task));
    this.#tasks.add(task);
  }

  /** Does nothing while the same action is in progress. */
  async #runExclusive(action: string, work: () => Promise<void>): Promise<void> {
    if (this.#exclusive.has(action)) return;
    this.#exclusive.add(action);
    try {
      await work();
    } catch (error) {
      if (!this.#signal.aborted) logFailure(action, error);
    } finally {
      this.#exclusive.delete(action);
    }
  }

  async #round(assigned: readonly ValidatorId[], round: RoundCache): Promise<void> {
    if (!this.#monitored) {
      await this.#runExclusive('Reading the validators without nodes', () => this.#readMonitored());
    }
    const monitored = this.#monitored;
    const ownMonitored = monitored ? this.#options.sharding.selectPlanned(monitored.plan) : [];
    const own = [
      ...assigned.flatMap((id) => this.#probed.get(id)?.config ?? []),
      ...ownMonitored.flatMap((id) => monitored?.configs.get(id) ?? []),
    ];
    this.#own = new Map(own.map((config) => [config.id, config]));
    const handedOver = this.#monitor.list().filter(({ config }) => !this.#own.has(config.id));
    this.#applyProbed();
    await Promise.all([
      this.#monitor.round(own, this.#signal, round, (config) => this.#takeTurn(config)),
      this.#store.save(handedOver, 'changed', this.#invocationSignal),
    ]);
    this.#applyProbed();
    this.#publish();
  }

  async #readMonitored(): Promise<void> {
    const { records } = this.#deps;
    const { fleet, sharding } = this.#options;
    const ids = await listMonitored(this.#deps, fleet, this.#signal);
    const read = (id: ValidatorId): Promise<MonitoredConfig | undefined> =>
      records.monitored.read(id, this.#signal).then(
        (stored) => stored?.config,
        (error: unknown) => {
          if (!(error instanceof BatonError) || error.code !== 'LeaseInvalid') throw error;
          logFailure(`Reading the configuration of ${id}`, error);
          return undefined;
        },
      );
    const configs = (await Promise.all(ids.map(read))).filter((config) => config !== undefined);
    const members = configs.map((config) => ({
      validator: config.id,
      shardKey: getShardKey(config),
    }));
    this.#monitored = {
      configs: new Map(configs.map((config) => [config.id, config])),
      plan: planShards(members, sharding.getCount()),
    };
    if (!sharding.isFirstAlive()) return;
    this.#start('Resolving the alerts of removed validators', () =>
      cleanUpRemoved(this.#deps, [...fleet, ...ids], this.#signal),
    );
  }

  async #load(id: ValidatorId): Promise<HealthRecord | undefined> {
    const config = this.#own.get(id);
    if (!config) return undefined;
    const { probe, ...record } = await this.#store.load(config, this.#signal);
    if (hasNodes(config)) return record;
    this.#store.setInactive(id, false);
    return { ...record, ...(probe && { probe }) };
  }

  /** Moves what the failover's probes have seen into the records that are loaded. */
  #applyProbed(): void {
    const nowMs = this.#deps.clock.epochMs();
    for (const { config } of this.#monitor.list()) {
      const { id } = config;
      const probed = this.#probed.get(id);
      if (!probed) continue;
      const { state, responsive } = probed;
      this.#monitor.updateRecord(id, (record) =>
        applyVantages(record, { config, responsive, nowMs }),
      );
      this.#monitor.addDuties(id, probed.duties);
      this.#probed.set(id, { ...probed, duties: [] });
      if (state === 'unobservable' || state === 'halted') continue;
      if (this.#store.setInactive(id, state === 'inactive')) this.#monitor.readSoon(id);
      if (state === 'healthy' || state === 'inactive') {
        this.#monitor.updateRecord(id, (record) => clearVerdict(record, state, nowMs));
      }
    }
  }

  #publish(): void {
    const action = 'Publishing duty health';
    this.#start(action, () =>
      this.#runExclusive(action, async () => {
        await this.#monitor.sendAlerts(this.#signal);
        await this.#store.save(this.#monitor.list(), 'urgent', this.#invocationSignal);
      }),
    );
  }

  /** It may have been prepared, or even enrolled, since this watcher began. */
  async #readPreparation(id: ValidatorId): Promise<Preparation | undefined> {
    const { records } = this.#deps;
    const signal = this.#invocationSignal;
    const read = async (): Promise<Preparation | undefined> => {
      const stored = await records.monitored.read(id, signal);
      if (!stored) return 'handed-over';
      if (!stored.prepared) return undefined;
      const report = await records.readReport(id, getFirstHolder(stored.prepared).id, signal);
      return report && !awaitsHandOver(report) ? 'handed-over' : 'prepared';
    };
    return read().catch(logAndReturn(`Reading whether ${id} is being handed over`, undefined));
  }

  async #readLastMove(id: ValidatorId): Promise<LastMove | undefined> {
    const { records, lease: leases } = this.#deps;
    const config = this.#probed.get(id)?.config;
    if (!config || !hasNodes(config)) return undefined;
    const [history = [], lease] = await Promise.all([
      records.readHistory(id, this.#invocationSignal),
      leases.read(id, this.#invocationSignal),
    ]).catch(logAndReturn(`Reading the last move of ${id}`, []));
    if (history.length === 0 || !lease) return undefined;
    const atMs = Math.max(...history.map((move) => move.atMs));
    return { atMs, holder: nodeName(config, lease.holder) };
  }

  /** A held alert stays due, and is sent if its condition outlasts the pause or the outage. */
  async #isHeld(id: ValidatorId, type: ConditionType): Promise<boolean> {
    const { records, clock } = this.#deps;
    if (isHeldByVerdict(type, this.#probed.get(id)?.state ?? 'healthy')) return true;
    if (!isHeldByPause(type)) return false;
    if (this.#paused.has(id)) return true;
    const pause = await records
      .readPause(id, this.#invocationSignal)
      .catch(logAndReturn(`Reading the pause of ${id}`, undefined));
    if (getActivePause(pause, clock.epochMs())) this.#paused.add(id);
    return this.#paused.has(id);
  }

  async #isLateSymptom(id: ValidatorId, condition: TrackedCondition): Promise<boolean> {
    const { records, lease: leases } = this.#deps;
    const isNew = condition.notified === undefined && condition.explained === undefined;
    if (!isNew || !isSymptom(condition)) return false;
    if (!this.#probed.has(id)) {
      return condition.type !== 'NotSigning' && (await this.#readPreparation(id)) === 'handed-over';
    }
    const [outage, lease] = await Promise.all([
      records.journal.readOutage(id, homeVantage, this.#invocationSignal),
      leases.read(id, this.#invocationSignal),
    ]).catch(logAndReturn(`Reading the last outage of ${id}`, []));
    return followsReportedOutage(condition, outage, lease);
  }

  /** A shared alert also stands for records that are still loading, and for other shards. */
  #widenScope({ chain }: NoticeScope): NoticeScope {
    if (this.#options.sharding.getCount() > 1 || !this.#monitored) return { chain };
    const own = [...this.#own.values()].filter((config) => networkLabel(config.chain) === chain);
    return { chain, validators: own.map(({ id }) => id) };
  }

  #deliver(alert: PlannedAlert): Promise<boolean> {
    const { notice, type } = alert;
    const addressed =
      notice?.scope && isShared(type)
        ? { ...notice, scope: this.#widenScope(notice.scope) }
        : notice;
    return deliverAlert(this.#deps, { ...alert, notice: addressed }, this.#invocationSignal);
  }
}
