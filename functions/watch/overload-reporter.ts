import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import {
  applyLoad,
  buildOverloadNotice,
  isOverloaded,
  type OverloadRecord,
  type ShardLoad,
} from '../../core/watch/overload.ts';
import { type SenderDeps, sendAlert } from '../alerts/send-alert.ts';

type Load = Omit<ShardLoad, 'shard'>;

interface ReporterOptions {
  readonly vantage: string;
  readonly shard: number;
  /** One watcher pages for all shards. */
  readonly isPager: () => boolean;
}

/** Records the load of one invocation of Watch, and opens and resolves the page about overload. */
export class OverloadReporter {
  readonly #deps: SenderDeps;
  readonly #options: ReporterOptions;
  readonly #signal: AbortSignal;
  #recordedOverdue = '';
  #recording: Promise<unknown> | null = null;

  constructor(deps: SenderDeps, options: ReporterOptions, signal: AbortSignal) {
    this.#deps = deps;
    this.#options = options;
    this.#signal = signal;
  }

  /** Returns at once. A healthy validator has no stored verdict, so readers need this list. */
  setOverdue(overdue: readonly ValidatorId[]): void {
    if (overdue.join() === this.#recordedOverdue) return;
    this.#recording ??= this.#record({ overloaded: false, overdue })
      .catch(logAndReturn('Recording the overdue probes', undefined))
      .finally(() => (this.#recording = null));
  }

  /** Never rejects. After a failure, the next invocation tries again. */
  async finish(load: Load): Promise<void> {
    await this.#recording;
    await this.#record(load)
      .then((record) => this.#page(record))
      .catch(logAndReturn('Reporting the load of Watch', undefined));
  }

  async #record(load: Load): Promise<OverloadRecord> {
    const { records, clock } = this.#deps;
    const { vantage, shard } = this.#options;
    const record = await records.updateOverload(
      vantage,
      (before) => applyLoad(before, { ...load, shard }, clock.epochMs()),
      this.#signal,
    );
    this.#recordedOverdue = load.overdue.join();
    return record;
  }

  /** Pages before it records that, because a duplicate page is better than a lost one. */
  async #page(record: OverloadRecord): Promise<void> {
    const { records, clock } = this.#deps;
    const { vantage, isPager } = this.#options;
    const paged = isOverloaded(record, clock.epochMs());
    if (paged === record.paged || !isPager()) return;
    const notice = buildOverloadNotice(vantage, !paged);
    if (!(await sendAlert(this.#deps, { key: notice.page, vantage, notice }, this.#signal))) return;
    await records.updateOverload(vantage, (before) => ({ ...before, paged }), this.#signal);
  }
}
