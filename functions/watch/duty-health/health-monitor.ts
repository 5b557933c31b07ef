import { logFailure } from '../../../adapters/os/failure-log.ts';
import { RoundCache, type Chains } from '../../../chains/queries/index.ts';
import type { Notice } from '../../../core/approvals/notice.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import { describePrecedingMove, type LastMove } from '../../../core/health/proposal-streak.ts';
import type { DutyResult } from '../../../core/health/reading.ts';
import {
  applyDuties,
  emptyHealthRecord,
  getNextReadingMs,
  type HealthRecord,
  type ProbeState,
  type TrackedCondition,
} from '../../../core/health/record.ts';
import type { ValidatorHealth } from '../../../core/health/summary.ts';
import { applyVantages } from '../../../core/health/vantage-down.ts';
import { applyVerdict, type Preparation } from '../../../core/health/verdict-conditions.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { monotonicMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import {
  explainSymptoms,
  listUnreported,
  planAlerts,
  type PlannedAlert,
} from '../../../core/alerts/health-alerts.ts';
import type { VerdictState } from '../../../core/watch/verdict.ts';
import { listUnreadDuties, readDuties } from './count-duties.ts';
import { emptyProbeHistory, probeAndEvaluate, type ProbeHistory } from '../probe-history.ts';
import { getMainDuty, readHealth } from './read-health.ts';
import type { Priority, Scheduler } from '../scheduler.ts';

/** Calls `update`, which never rejects, once for each validator. Resolves when all have ended. */
export type RoundScheduler = (
  due: readonly MonitoredConfig[],
  update: (config: MonitoredConfig) => Promise<void>,
) => Promise<void>;

export interface HealthMonitorDeps {
  readonly clock: Clock;
  readonly chains: Chains;
  /** Returns whether the notice was delivered. If not, it is sent again after a later round. */
  readonly notify: { send(notice: Notice, signal: AbortSignal): Promise<boolean> };
  /** Replaces `notify` where several watchers must agree on what has been sent. */
  readonly deliver?: (alert: PlannedAlert) => Promise<boolean>;
  /** A held condition stays due, and alerts if it outlasts the hold. */
  readonly isHeld?: (
    validator: ValidatorId,
    condition: TrackedCondition,
  ) => boolean | Promise<boolean>;
  /** Whether the condition was counted during a hand-over, or just after an outage that operators know of. */
  readonly isLateSymptom?: (
    validator: ValidatorId,
    condition: TrackedCondition,
  ) => Promise<boolean>;
  readonly readLastMove?: (validator: ValidatorId) => Promise<LastMove | undefined>;
  /** The key of the failover's incident, while a validator with nodes is down. */
  readonly getOutagePage?: (validator: ValidatorId) => string | undefined;
  /** The failover's verdict, for a validator with nodes. */
  readonly getVerdict?: (validator: ValidatorId) => VerdictState | undefined;
  /** For a validator that is failing. Undefined unless it has nodes, and is not enrolled yet. */
  readonly readPreparation?: (validator: ValidatorId) => Promise<Preparation | undefined>;
  /** The record that the previous watcher saved, if any. After an error, the next round tries again. */
  readonly load: (validator: ValidatorId, signal: AbortSignal) => Promise<HealthRecord | undefined>;
  /** Without it, all validators of a round start at once. */
  readonly schedule?: RoundScheduler;
  /** Makes probes and readings wait for more urgent work. */
  readonly scheduler?: Scheduler;
}

interface Round {
  readonly round: RoundCache;
  readonly startedMs: MonotonicMs;
}

interface Entry {
  config: MonitoredConfig;
  record: HealthRecord;
  /** The time of the last probe by this process. */
  probedMs: MonotonicMs | null;
  /** When duty health is read next, on the wall clock. */
  readMs: number;
  /** Duties count in order, so these wait until those that the probes skipped have been read. */
  uncounted: readonly DutyResult[];
}

/** Older samples say nothing about the present. */
const maxProbeGapMs = 120_000;
const readRetryMs = 15_000;

/**
 * Tracks the duty health of a fleet and sends its alerts, in the Watch function and in `baton watch`.
 * For a validator without nodes it also computes the verdict. It cannot start a failover. The caller
 * runs the rounds, and saves the records that `list` returns.
 */
export class HealthMonitor {
  readonly #deps: HealthMonitorDeps;
  readonly #entries = new Map<ValidatorId, Entry>();
  /** The work in progress, which a later round does not start again. */
  readonly #running = new Map<string, Promise<void>>();
  #latestRound = new RoundCache();

  constructor(deps: HealthMonitorDeps) {
    this.#deps = deps;
  }

  /** A record is replaced whenever it changes, and never modified. */
  list(): ValidatorHealth[] {
    return [...this.#entries.values()].map(({ config, record }) => ({ config, record }));
  }

  /**
   * Probes the validators without nodes, and reads duty health where it is due. Never rejects. The
   * next round may start before this resolves, so that a slow vantage delays no other validator.
   * @param fleet the state of any other validator is dropped.
   * @param isDue selects the validators for this round, if their intervals differ.
   */
  async round(
    fleet: readonly MonitoredConfig[],
    signal: AbortSignal,
    round = new RoundCache(),
    isDue: (config: MonitoredConfig) => boolean = () => true,
  ): Promise<void> {
    const ids = new Set(fleet.map(({ id }) => id));
    for (const id of this.#entries.keys()) if (!ids.has(id)) this.#entries.delete(id);
    this.#latestRound = round;
    const due = fleet.filter(isDue);
    // Read once, because each reading is a system call.
    const startedMs = this.#deps.clock.monotonicMs();
    const update = (config: MonitoredConfig): Promise<void> =>
      this.#update(config, { round, startedMs }, signal);
    await (this.#deps.schedule?.(due, update) ?? Promise.all(due.map(update)));
  }

  /** Counts the duties that the failover's own probes saw, for a validator with nodes. */
  addDuties(validator: ValidatorId, duties: readonly DutyResult[]): void {
    const entry = this.#entries.get(validator);
    if (!entry) return;
    if (entry.uncounted.length > 0 || listUnreadDuties(entry, duties).length > 0) {
      entry.uncounted = [...entry.uncounted, ...duties];
    } else {
      this.#applyDuties(entry, duties);
    }
  }

  #applyDuties(entry: Entry, duties: readonly DutyResult[]): void {
    const nowMs = this.#deps.clock.epochMs();
    entry.record = applyDuties(entry.record, duties, getMainDuty(entry.config), nowMs);
  }

  find(validator: ValidatorId): ValidatorHealth | undefined {
    return this.#entries.get(validator);
  }

  updateRecord(validator: ValidatorId, update: (record: HealthRecord) => HealthRecord): void {
    const entry = this.#entries.get(validator);
    if (entry) entry.record = update(entry.record);
  }

  /** Reads duty health in the next round, instead of waiting for the next minute. */
  readSoon(validator: ValidatorId): void {
    const entry = this.#entries.get(validator);
    if (entry) entry.readMs = 0;
  }

  /** Sends the alerts that are due, and marks them in the records. Never rejects. */
  sendAlerts(signal: AbortSignal): Promise<void> {
    const { clock, notify, deliver, isHeld, isLateSymptom, getOutagePage } = this.#deps;
    return this.#runOnce('Sending health alerts', signal, async () => {
      await this.#namePrecedingMoves();
      const fleet = this.list();
      const nowMs = clock.epochMs();
      const held = new Set<TrackedCondition>();
      await Promise.all(
        listUnreported(fleet, nowMs).map(async (member) => {
          const { config, condition } = member;
          if (await isHeld?.(config.id, condition)) {
            held.add(condition);
          } else if (await isLateSymptom?.(config.id, condition)) {
            // As a planned alert, this would delay the rest of its incident by a round.
            this.updateRecord(config.id, explainSymptoms([member], nowMs));
            held.add(condition);
          }
        }),
      );
      for (const alert of planAlerts(fleet, nowMs, { held, getOutagePage })) {
        signal.throwIfAborted();
        const { notice, validators, update } = alert;
        const isDelivered = deliver ? deliver(alert) : !notice || notify.send(notice, signal);
        if (await isDelivered) for (const id of validators) this.updateRecord(id, update);
      }
    });
  }

  /** Only for a streak of missed proposals, because the move itself may have cost a single one. */
  async #namePrecedingMoves(): Promise<void> {
    const { clock, readLastMove } = this.#deps;
    const isNew = ({ isVoting, notified }: TrackedCondition): boolean =>
      isVoting === true && notified === undefined;
    for (const { config, condition } of listUnreported(this.list(), clock.epochMs())) {
      const move = isNew(condition) && (await readLastMove?.(config.id));
      if (!move) continue;
      this.updateRecord(config.id, (record) => {
        const sentence = describePrecedingMove(record.proposals, move);
        const conditions = record.conditions.map((tracked) =>
          sentence !== null && isNew(tracked) && !tracked.message.endsWith(sentence)
            ? { ...tracked, message: `${tracked.message} ${sentence}` }
            : tracked,
        );
        return { ...record, conditions };
      });
    }
  }

  /** Resolves when no work is in progress. Abort the signal first to cancel it. */
  async settle(): Promise<void> {
    await Promise.all(this.#running.values());
  }

  #runOnce(action: string, signal: AbortSignal, work: () => Promise<void>): Promise<void> {
    if (this.#running.has(action)) return Promise.resolve();
    const done = work()
      .catch((error: unknown) => {
        if (!signal.aborted) logFailure(action, error);
      })
      .finally(() => this.#running.delete(action));
    this.#running.set(action, done);
    return done;
  }

  async #update(config: MonitoredConfig, current: Round, signal: AbortSignal): Promise<void> {
    const { id } = config;
    if (!this.#entries.has(id)) {
      await this.#runOnce(`Loading the health of ${id}`, signal, async () => {
        const record = (await this.#deps.load(id, signal)) ?? emptyHealthRecord;
        this.#entries.set(id, {
          config,
          record,
          probedMs: null,
          readMs: record.reading?.nextMs ?? 0,
          uncounted: [],
        });
      });
    }
    const entry = this.#entries.get(id);
    if (!entry) return;
    entry.config = config;
    const { clock, scheduler } = this.#deps;
    const inTurn = (priority: Priority, work: (turn: Round) => Promise<void>): Promise<void> => {
      if (!scheduler) return work(current);
      // After a wait, the responses and the time of an old round would make the chain look halted.
      const start = (): Promise<void> =>
        work({ round: this.#latestRound, startedMs: clock.monotonicMs() });
      return scheduler.run({ priority, config }, start, signal);
    };
    const isDue = clock.epochMs() >= entry.readMs;
    await Promise.all([
      !hasNodes(config) &&
        this.#runOnce(`Probing ${id}`, signal, () =>
          inTurn('monitored', (turn) => this.#probe(entry, turn, signal)),
        ),
      isDue &&
        this.#runOnce(`Reading the health of ${id}`, signal, () =>
          inTurn('health', ({ round }) => this.#read(entry, round, signal)),
        ),
    ]);
    if (entry.uncounted.length === 0) return;
    await this.#runOnce(`Counting the duties of ${id}`, signal, () =>
      inTurn('health', ({ round }) => this.#count(entry, round, signal)),
    );
  }

  async #count(entry: Entry, round: RoundCache, signal: AbortSignal): Promise<void> {
    const { config, record, uncounted } = entry;
    const unread = listUnreadDuties(entry, uncounted);
    const read = await readDuties(this.#deps.chains, { config, record, unread, round }, signal);
    this.#applyDuties(entry, [...uncounted, ...read]);
    entry.uncounted = entry.uncounted.slice(uncounted.length);
  }

  #getHistory(
    { record: { probe }, probedMs }: Entry,
    startedMs: MonotonicMs,
  ): ProbeHistory & { state: VerdictState } {
    const { clock } = this.#deps;
    const agoMs = clock.epochMs() - (probe?.atMs ?? 0);
    if (probe && probedMs !== null) return { probedMs, ...probe };
    if (!probe || agoMs < 0 || agoMs > maxProbeGapMs)
      return { ...emptyProbeHistory, state: 'healthy' };
    return { ...probe, probedMs: monotonicMs(startedMs - agoMs) };
  }

  async #probe(entry: Entry, { round, startedMs }: Round, signal: AbortSignal): Promise<void> {
    const { config } = entry;
    const { verdict, samples, uncounted, memories, probedMs, result } = await probeAndEvaluate(
      this.#deps,
      { config, before: this.#getHistory(entry, startedMs), round, probedMs: startedMs },
      signal,
    );
    const preparation =
      verdict.state === 'failing' ? await this.#deps.readPreparation?.(config.id) : undefined;
    const isNormal = verdict.state === 'healthy';
    const probe: ProbeState = {
      atMs: this.#deps.clock.epochMs(),
      state: verdict.state,
      details: [verdict.sentence, ...(isNormal ? [] : result.listMessages())].join(' '),
      head: result.head,
      samples,
      uncounted,
      vantages: result.responsive,
      memories,
    };
    // A change of status, such as jailing, is named without waiting for the next minute.
    const before = entry.record.probe?.state ?? verdict.state;
    if ((before === 'inactive') !== (verdict.state === 'inactive')) entry.readMs = 0;
    entry.probedMs = probedMs;
    entry.record = applyVerdict(entry.record, probe, preparation);
    entry.record = applyVantages(entry.record, {
      config,
      responsive: result.responsive,
      nowMs: probe.atMs,
    });
    this.addDuties(config.id, result.duties);
  }

  async #read(entry: Entry, round: RoundCache, signal: AbortSignal): Promise<void> {
    const { config, record } = entry;
    const verdict = this.#deps.getVerdict?.(config.id) ?? record.probe?.state;
    const update = await readHealth(this.#deps, { config, record, round, verdict }, signal);
    entry.record = update(entry.record);
    const { reading } = entry.record;
    entry.readMs =
      reading && reading !== record.reading
        ? reading.nextMs
        : getNextReadingMs(this.#deps.clock.epochMs(), readRetryMs);
  }
}
