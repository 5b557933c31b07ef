import {
  lifted,
  starts,
  countStarts,
  defaultFleetPerHour,
  fleetScope,
  markNotified,
  needsNotification,
  uncountStart,
  type Lifted,
  type StartSlot,
  type Starts,
  type Notification,
} from '../../../core/failover/limits/hourly-limit.ts';
import type { ExecutionName } from '../../../core/safety/ids.ts';
import type { EpochMs } from '../../../core/safety/time.ts';
import { putItem, readParsed, type Table } from './items.ts';
import { readModifyWrite, sameVersion, type ConditionalPut } from './read-modify-write.ts';

/**
 * These keys are under `breaker#`, so that any role that may read the breaker may read them too.
 * Functions write the first, and operators the second.
 */
const limitKeys = {
  starts: (scope: string) => `breaker#starts#${scope}`,
  lifted: (scope: string) => `breaker#lifted#${scope}`,
} as const;

/**
 * Each failed try means that another writer succeeded. As many can take a slot as the limit allows,
 * and these tries are for those that release one or notify.
 */
const spareTries = 25;

interface StartBatch {
  readonly executions: Set<ExecutionName>;
  readonly counted: Promise<ReadonlyMap<ExecutionName, StartSlot>>;
}

/** The operators' view of the automatic failovers of each scope: a chain, or the fleet. */
export class LimitRecords {
  protected readonly table: Table;

  constructor(table: Table) {
    this.table = table;
  }

  read(scope: string, signal?: AbortSignal): Promise<Starts | undefined> {
    return readParsed(this.table, limitKeys.starts(scope), starts, signal);
  }

  readLifted(scope: string, signal?: AbortSignal): Promise<Lifted | undefined> {
    return readParsed(this.table, limitKeys.lifted(scope), lifted, signal);
  }

  async lift(scope: string, record: Lifted): Promise<void> {
    await putItem(this.table, limitKeys.lifted(scope), record, null);
  }
}

/**
 * Counts automatic failovers per scope, across all watchers. Each change is one write, conditional
 * on what was read.
 */
export class Limits extends LimitRecords {
  readonly #maxPerChain: number;
  readonly #maxInFleet: number;
  /** Per scope, the batch that will be counted once the previous batch is done. */
  readonly #next = new Map<string, StartBatch>();
  readonly #last = new Map<string, Promise<unknown>>();

  /** The fleet's limit is never below a chain's, so that raising the latter always has an effect. */
  constructor(table: Table, maxPerChain: number, maxInFleet: number = defaultFleetPerHour) {
    super(table);
    this.#maxPerChain = maxPerChain;
    this.#maxInFleet = Math.max(maxInFleet, maxPerChain);
  }

  #getMax(scope: string): number {
    return scope === fleetScope ? this.#maxInFleet : this.#maxPerChain;
  }

  /** Whether `count` would refuse this execution now. It writes nothing. */
  async isFull(
    scope: string,
    options: { readonly execution: ExecutionName; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<boolean> {
    const context = { maxPerHour: this.#getMax(scope), nowMs: options.nowMs };
    const record = await this.read(scope, signal);
    return countStarts(record, [options.execution], context).slots.size === 0;
  }

  /**
   * Takes a slot for this execution, or returns null if none is left. Concurrent requests from one
   * process share one write.
   * @throws BatonError LeaseUnreachable or LeaseInvalid. The count is then unknown, and nothing may
   * start.
   */
  async count(
    scope: string,
    options: { readonly execution: ExecutionName; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<StartSlot | null> {
    const batch = this.#next.get(scope) ?? this.#openBatch(scope, options.nowMs, signal);
    batch.executions.add(options.execution);
    return (await batch.counted).get(options.execution) ?? null;
  }

  #openBatch(scope: string, nowMs: EpochMs, signal: AbortSignal | undefined): StartBatch {
    const executions = new Set<ExecutionName>();
    const before = this.#last.get(scope) ?? Promise.resolve();
    const counted = before.then(() => {
      this.#next.delete(scope);
      return this.#count(scope, { executions: [...executions], nowMs }, signal);
    });
    const batch = { executions, counted };
    this.#next.set(scope, batch);
    this.#last.set(
      scope,
      counted.catch(() => undefined),
    );
    return batch;
  }

  async #count(
    scope: string,
    {
      executions,
      nowMs,
    }: { readonly executions: readonly ExecutionName[]; readonly nowMs: EpochMs },
    signal: AbortSignal | undefined,
  ): Promise<ReadonlyMap<ExecutionName, StartSlot>> {
    let slots: ReadonlyMap<ExecutionName, StartSlot> = new Map();
    await this.#change(
      scope,
      (record) => {
        const found = countStarts(record, executions, { maxPerHour: this.#getMax(scope), nowMs });
        slots = found.slots;
        return found.next;
      },
      signal,
    );
    return slots;
  }

  /** Frees both slots of an execution that moved nothing: its chain's and the fleet's. */
  async releaseSlot(
    chain: string,
    options: {
      readonly execution: ExecutionName;
      readonly calls: boolean;
      readonly nowMs: EpochMs;
    },
    signal?: AbortSignal,
  ): Promise<void> {
    const { execution, calls, nowMs } = options;
    const release = (scope: string, alerted: boolean): Promise<boolean> =>
      this.#change(
        scope,
        (record) =>
          uncountStart(record, { execution, alerted }, { maxPerHour: this.#getMax(scope), nowMs }),
        signal,
      );
    // Refusals on one chain must not hold back the others.
    await Promise.all([release(chain, calls), release(fleetScope, false)]);
  }

  /** Records that operators have been notified that failovers are held back. */
  markNotified(
    scope: string,
    options: { readonly notification: Notification; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<boolean> {
    return this.#change(
      scope,
      (record) =>
        markNotified(record, options.notification, {
          maxPerHour: this.#getMax(scope),
          nowMs: options.nowMs,
        }),
      signal,
    );
  }

  needsNotification(
    scope: string,
    record: Starts | undefined,
    { by, nowMs }: { readonly by: Notification['by']; readonly nowMs: EpochMs },
  ): boolean {
    return needsNotification(record, by, { maxPerHour: this.#getMax(scope), nowMs });
  }

  /** Returns false if there is nothing to change. */
  #change(
    scope: string,
    next: (record: Starts | undefined) => Starts | null,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const prepare = async (): Promise<ConditionalPut | null> => {
      const stored = await this.read(scope, signal);
      const item = next(stored);
      return item && { item, condition: sameVersion(stored) };
    };
    return readModifyWrite(this.table, limitKeys.starts(scope), prepare, {
      signal,
      maxTries: this.#getMax(scope) + spareTries,
      formatContention: (tries) =>
        `the write to the hourly count of ${scope} conflicted with other writes ${tries} times`,
    });
  }
}
