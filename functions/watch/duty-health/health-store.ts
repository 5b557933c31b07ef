import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import { canonicalJson } from '../../../core/canonical.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { emptyHealthRecord, listFiring, type HealthRecord } from '../../../core/health/record.ts';
import {
  hashChain,
  maxHealthAgeMs,
  restoreRecord,
  type StoredHealth,
} from '../../../core/health/stored.ts';
import type { ValidatorHealth } from '../../../core/health/summary.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Deps } from '../../middleware/deps.ts';
import { readDutyHealth } from '../../queries/reading.ts';

/** Few, so that the failover's own calls never wait for a connection. */
const maxConcurrentWrites = 10;

/** The previous watcher of a large fleet needs a while to save all of its records. */
export const maxSaveMs = durationMs(20_000);
const rereadMs = durationMs(3_000);
const clockSkewMs = 1_000;

interface Saved {
  readonly record: HealthRecord;
  readonly inactive: boolean;
  /** From `describeState`. */
  readonly state: string;
}

/** What must not wait for the end of the invocation: alerts that were sent, and the status. */
const describeState = (record: HealthRecord, inactive: boolean, nowMs: number): string =>
  JSON.stringify([
    inactive,
    record.reading?.status,
    record.probe?.state === 'suspect' ? 'healthy' : record.probe?.state,
    listFiring(record, nowMs).map(({ type, severity }) => [type, severity]),
    record.conditions.flatMap(({ type, notified, incident }) =>
      notified ? [type, notified, incident?.stage] : [],
    ),
  ]);

/** Loads the health records of one watcher, and saves those that have changed. */
export class HealthStore {
  readonly #deps: Pick<Deps, 'records' | 'clock'>;
  readonly #saved = new Map<ValidatorId, Saved>();
  readonly #inactive = new Map<ValidatorId, boolean>();
  readonly #startedMs: number;
  /** Shared, so that the next reads go into the same batches. */
  #delay: Promise<void> | null = null;

  constructor(deps: Pick<Deps, 'records' | 'clock'>) {
    this.#deps = deps;
    this.#startedMs = deps.clock.epochMs();
  }

  /** Waits a little for a record that the previous watcher has yet to save for the last time. */
  async #readFinal(id: ValidatorId, signal: AbortSignal): Promise<StoredHealth | undefined> {
    const { clock } = this.#deps;
    for (;;) {
      const stored = await readDutyHealth(this.#deps, id, signal);
      const ageMs = this.#startedMs - (stored?.savedMs ?? 0);
      const isAwaited = ageMs > clockSkewMs && ageMs < maxHealthAgeMs;
      if (!isAwaited || clock.epochMs() - this.#startedMs >= maxSaveMs) return stored;
      this.#delay ??= clock.sleep(rereadMs, signal).finally(() => (this.#delay = null));
      await this.#delay;
    }
  }

  /** A malformed record is replaced. @throws BatonError LeaseUnreachable. */
  async load(config: MonitoredConfig, signal: AbortSignal): Promise<HealthRecord> {
    const stored = await this.#readFinal(config.id, signal);
    const nowMs = this.#deps.clock.epochMs();
    const record = stored?.record ?? emptyHealthRecord;
    const inactive = stored?.inactive ?? false;
    this.#saved.set(config.id, { record, inactive, state: describeState(record, inactive, nowMs) });
    return stored ? restoreRecord(stored, config, nowMs) : record;
  }

  /** @returns whether that differs from what was known. */
  setInactive(validator: ValidatorId, inactive: boolean): boolean {
    const before = this.#inactive.get(validator) ?? this.#saved.get(validator)?.inactive ?? false;
    this.#inactive.set(validator, inactive);
    return before !== inactive;
  }

  /**
   * Never rejects. After a failure, the next call tries again.
   * @param which `urgent` leaves out the records in which only figures have changed.
   */
  async save(
    all: readonly ValidatorHealth[],
    which: 'urgent' | 'changed',
    signal: AbortSignal,
  ): Promise<void> {
    const { records, clock } = this.#deps;
    await mapConcurrently(all, maxConcurrentWrites, async ({ config, record }) => {
      const { id } = config;
      const saved = this.#saved.get(id);
      if (!saved || signal.aborted) return;
      const savedMs = clock.epochMs();
      const inactive = this.#inactive.get(id) ?? saved.inactive;
      const state = describeState(record, inactive, savedMs);
      // Readers believe `inactive` only while the record is recent.
      const hasChanged = (): boolean =>
        inactive || canonicalJson(record) !== canonicalJson(saved.record);
      if (state === saved.state && !(which === 'changed' && hasChanged())) return;
      const health = { record, savedMs, chain: hashChain(config), ...(inactive && { inactive }) };
      await records.health
        .write(id, health, signal)
        .then(
          () => this.#saved.set(id, { record, inactive, state }),
          logAndReturn(`Saving the health of ${id}`, undefined),
        );
    });
  }
}
