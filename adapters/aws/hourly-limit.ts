import {
  lifted,
  starts,
  countStarts,
  markNotified,
  uncountStart,
  unmarkNotified,
  type Lifted,
  type StartSlot,
  type Starts,
  type Notification,
} from '../../core/failover/hourly-limit.ts';
import type { ExecutionName } from '../../core/safety/ids.ts';
import type { EpochMs } from '../../core/safety/time.ts';
import { putItem, readParsed, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

/**
 * These keys are under `breaker#`, so that any role that may read the breaker may read them too.
 * Functions write the first, and operators the second.
 */
const limitKeys = {
  starts: (chain: string) => `breaker#starts#${chain}`,
  lifted: (chain: string) => `breaker#lifted#${chain}`,
} as const;

/**
 * Each failed try means that another writer succeeded, and only a few can succeed before the limit
 * is reached.
 */
const maxTries = 30;

interface StartBatch {
  readonly executions: Set<ExecutionName>;
  readonly counted: Promise<ReadonlyMap<ExecutionName, StartSlot>>;
}

/** The operators' view of the automatic failovers of each chain. */
export class LimitRecords {
  protected readonly table: Table;

  constructor(table: Table) {
    this.table = table;
  }

  read(chain: string, signal?: AbortSignal): Promise<Starts | undefined> {
    return readParsed(this.table, limitKeys.starts(chain), starts, signal);
  }

  readLifted(chain: string, signal?: AbortSignal): Promise<Lifted | undefined> {
    return readParsed(this.table, limitKeys.lifted(chain), lifted, signal);
  }

  async lift(chain: string, record: Lifted): Promise<void> {
    await putItem(this.table, limitKeys.lifted(chain), record, null);
  }
}

/**
 * Counts automatic failovers per chain, across all watchers. Each change is one write, conditional
 * on what was read.
 */
export class Limits extends LimitRecords {
  readonly #max: number;
  /** Per chain, the batch that will be counted once the previous batch is done. */
  readonly #next = new Map<string, StartBatch>();
  readonly #last = new Map<string, Promise<unknown>>();

  /** @param max how many failovers of one chain may start within an hour. */
  constructor(table: Table, max: number) {
    super(table);
    this.#max = max;
  }

  /**
   * Takes a slot for this execution, or returns null if none is left. Concurrent requests from one
   * process share one write.
   * @throws BatonError LeaseUnreachable or LeaseInvalid. The count is then unknown, and nothing may
   * start.
   */
  async count(
    chain: string,
    options: { readonly execution: ExecutionName; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<StartSlot | null> {
    const batch = this.#next.get(chain) ?? this.#openBatch(chain, options.nowMs, signal);
    batch.executions.add(options.execution);
    return (await batch.counted).get(options.execution) ?? null;
  }

  #openBatch(chain: string, nowMs: EpochMs, signal: AbortSignal | undefined): StartBatch {
    const executions = new Set<ExecutionName>();
    const before = this.#last.get(chain) ?? Promise.resolve();
    const counted = before.then(() => {
      this.#next.delete(chain);
      return this.#count(chain, { executions: [...executions], nowMs }, signal);
    });
    const batch = { executions, counted };
    this.#next.set(chain, batch);
    this.#last.set(
      chain,
      counted.catch(() => undefined),
    );
    return batch;
  }

  async #count(
    chain: string,
    {
      executions,
      nowMs,
    }: { readonly executions: readonly ExecutionName[]; readonly nowMs: EpochMs },
    signal: AbortSignal | undefined,
  ): Promise<ReadonlyMap<ExecutionName, StartSlot>> {
    let slots: ReadonlyMap<ExecutionName, StartSlot> = new Map();
    await this.#change(
      chain,
      (record) => {
        const found = countStarts(record, executions, { maxPerHour: this.#max, nowMs });
        slots = found.slots;
        return found.next;
      },
      signal,
    );
    return slots;
  }

  /** For an execution that was refused, and so moved nothing. */
  async releaseSlot(
    chain: string,
    options: {
      readonly execution: ExecutionName;
      readonly calls: boolean;
      readonly nowMs: EpochMs;
    },
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#change(
      chain,
      (record) =>
        uncountStart(
          record,
          { execution: options.execution, alerted: options.calls },
          { maxPerHour: this.#max, nowMs: options.nowMs },
        ),
      signal,
    );
  }

  /** Returns true for the one caller that should notify operators that failovers are held back. */
  markNotified(
    chain: string,
    options: { readonly notification: Notification; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<boolean> {
    return this.#change(
      chain,
      (record) =>
        markNotified(record, options.notification, { maxPerHour: this.#max, nowMs: options.nowMs }),
      signal,
    );
  }

  /** Undoes `markNotified` after the notification failed. */
  async unmarkNotified(
    chain: string,
    options: { readonly notification: Notification; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#change(
      chain,
      (record) =>
        unmarkNotified(record, options.notification, {
          maxPerHour: this.#max,
          nowMs: options.nowMs,
        }),
      signal,
    );
  }

  /** Returns false if there is nothing to change. */
  #change(
    chain: string,
    next: (record: Starts | undefined) => Starts | null,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const prepare = async (): Promise<ConditionalPut | null> => {
      const stored = await this.read(chain, signal);
      const item = next(stored);
      return item && { item, condition: sameVersion(stored) };
    };
    return readModifyWrite(this.table, limitKeys.starts(chain), prepare, {
      signal,
      maxTries,
      formatContention: (tries) => `the count of ${chain} was changed ${tries} times in between`,
    });
  }
}
