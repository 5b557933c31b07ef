import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../adapters/os/map-concurrently.ts';
import { RoundCache } from '../../chains/queries/index.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { getQueryMs } from '../../core/config/vantage.ts';
import type { HealthRecord } from '../../core/health/record.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  buildTableOutageNotice,
  dependsOnTable,
  minTableOutageMs,
  type TableOutage,
} from '../../core/alerts/table-outage.ts';
import { sendAlert, type SenderDeps } from '../alerts/send-alert.ts';
import type { Deps } from '../middleware/deps.ts';
import { readDuties } from './duty-health/count-duties.ts';
import { findMonitor } from './duty-health/read-health.ts';

type ReporterDeps = SenderDeps & Pick<Deps, 'chains'>;

interface ReporterOptions {
  readonly watcher: string;
  /** Until the invocation ends. */
  readonly remainingMs: () => number;
}

/** Counting takes a request for each block. Beyond these limits the notice gives only the time. */
const maxCountedValidators = 10;
const maxCountedBlocks = 1_000;
const countMs = durationMs(25_000);
/** The guards need a read, and their first votes a block or two. */
const resumeMs = durationMs(10_000);
const maxConcurrentReads = 100;
const maxSends = 3;

/** Tells operators what an outage of the table has cost, once it is over. */
export class TableOutageReporter {
  readonly #deps: ReporterDeps;
  readonly #options: ReporterOptions;
  readonly #signal: AbortSignal;
  #hasFailed = false;
  #lastRoundMs: number | undefined;
  #reporting: Promise<unknown> = Promise.resolve();

  constructor(deps: ReporterDeps, options: ReporterOptions, signal: AbortSignal) {
    this.#deps = deps;
    this.#options = options;
    this.#signal = signal;
  }

  /** Without a failure, a gap between two rounds shows only that Watch was not running. */
  onFailure(): void {
    this.#hasFailed = true;
  }

  /** Call this before the first round, which overwrites the previous watcher's last. */
  async readLastRound(): Promise<void> {
    if (!this.#hasFailed) return;
    const previous = await this.#deps.records
      .readWatcher(this.#options.watcher, this.#signal)
      .catch(logAndReturn('Reading the last round before the outage', undefined));
    this.#lastRoundMs = previous?.atMs;
  }

  /** Returns at once. @param atMs the time that this round has stored. */
  onRound(atMs: number, fleet: readonly ValidatorId[]): void {
    const outage = { fromMs: this.#lastRoundMs ?? atMs, untilMs: atMs };
    if (this.#hasFailed && outage.untilMs - outage.fromMs >= minTableOutageMs) {
      const report = this.#report(outage, fleet).catch(
        logAndReturn('Reporting the outage of the table', undefined),
      );
      this.#reporting = Promise.all([this.#reporting, report]);
    }
    this.#hasFailed = false;
    this.#lastRoundMs = atMs;
  }

  /** Never rejects. */
  async finish(): Promise<void> {
    await this.#reporting;
  }

  async #report(outage: TableOutage, fleet: readonly ValidatorId[]): Promise<void> {
    const { records, clock } = this.#deps;
    const signal = this.#signal;
    const stored = await mapConcurrently(fleet, maxConcurrentReads, (id) =>
      records
        .readConfig(id, signal)
        .catch(logAndReturn(`Reading the configuration of ${id}`, null)),
    );
    const configs = stored.flatMap((entry) => entry?.config ?? []).filter(dependsOnTable);
    if (configs.length === 0) return;
    const hasTime = this.#options.remainingMs() > 2 * resumeMs + countMs;
    const counted = hasTime ? await this.#count(outage, configs) : [];
    const costs = configs.map((config, index) => ({ config, missed: counted[index] ?? null }));
    const notice = buildTableOutageNotice(outage, costs);
    for (let send = 1; notice && send <= maxSends; send += 1) {
      if (await sendAlert(this.#deps, { key: notice.page, notice }, signal)) return;
      await clock.sleep(resumeMs, signal);
    }
  }

  /** @returns the missed blocks of the first validators. */
  async #count(
    { untilMs }: TableOutage,
    configs: readonly ValidatorConfig[],
  ): Promise<(number | null)[]> {
    const { records, clock } = this.#deps;
    const signal = this.#signal;
    const entries = await Promise.all(
      configs.slice(0, maxCountedValidators).map(async (config) => ({
        config,
        health: await records.health
          .read(config.id, signal)
          .catch(logAndReturn(`Reading the health of ${config.id}`, undefined)),
      })),
    );
    await clock.sleep(resumeMs, signal);
    const limit = AbortSignal.any([signal, clock.timeout(countMs)]);
    const counts: (number | null)[] = [];
    for (const { config, health } of entries) {
      // Only a record from before the outage shows at which height that began.
      const record = health && health.savedMs < untilMs ? health.record : undefined;
      const missed = record && this.#countMissed(config, record, limit);
      counts.push(
        (await missed?.catch(logAndReturn(`Counting the blocks of ${config.id}`, null))) ?? null,
      );
    }
    return counts;
  }

  /** @returns null unless every block since the record could be read. */
  async #countMissed(
    config: ValidatorConfig,
    record: HealthRecord,
    signal: AbortSignal,
  ): Promise<number | null> {
    const { chains, clock } = this.#deps;
    const monitor = findMonitor(config);
    const kind = monitor?.mainDuty;
    const counted = kind && record.duties[kind]?.at;
    if (!monitor?.readBlockDuties || !kind || !counted) return null;
    const head = await chains.getHead(
      config,
      AbortSignal.any([signal, clock.timeout(getQueryMs(config))]),
    );
    // The newest commit may still gain votes.
    const length = (head ?? 0) - 1 - counted;
    if (length < 1 || length > maxCountedBlocks) return null;
    const unread = Array.from({ length }, (_, index) => ({ kind, at: counted + 1 + index }));
    const duties = (
      await readDuties(chains, { config, record, unread, round: new RoundCache() }, signal)
    ).filter((duty) => duty.kind === kind);
    return duties.length < length ? null : duties.reduce((sum, { missed }) => sum + missed, 0);
  }
}
