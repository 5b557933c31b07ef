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
 * Under `breaker#`, so that whoever may read what freezes the fleet may read this too. Functions
 * write the first, people the second.
 */
const keyOf = {
  starts: (chain: string) => `breaker#starts#${chain}`,
  lifted: (chain: string) => `breaker#lifted#${chain}`,
} as const;

/**
 * Each try that fails is another's that went through, and few go through before all are held back.
 */
const maxTries = 30;

interface StartBatch {
  readonly wanted: Set<ExecutionName>;
  readonly counted: Promise<ReadonlyMap<ExecutionName, StartSlot>>;
}

/** Failovers that started by themselves, as people see them. */
export class StartsSeen {
  protected readonly table: Table;

  constructor(table: Table) {
    this.table = table;
  }

  read(chain: string, signal?: AbortSignal): Promise<Starts | undefined> {
    return readParsed(this.table, keyOf.starts(chain), starts, signal);
  }

  readLifted(chain: string, signal?: AbortSignal): Promise<Lifted | undefined> {
    return readParsed(this.table, keyOf.lifted(chain), lifted, signal);
  }

  async lift(chain: string, record: Lifted): Promise<void> {
    await putItem(this.table, keyOf.lifted(chain), record, null);
  }
}

/**
 * The same, counted by chain over all watchers: each change is one write over exactly what was
 * read.
 */
export class Limits extends StartsSeen {
  readonly #most: number;
  /** By chain: those that are counted together as soon as the ones before them are. */
  readonly #next = new Map<string, StartBatch>();
  readonly #last = new Map<string, Promise<unknown>>();

  /** @param most so many of one chain may start within an hour. */
  constructor(table: Table, most: number) {
    super(table);
    this.#most = most;
  }

  /**
   * The place of this execution in the count, or null when there is none left. Those that one
   * process asks for at once are counted in one write.
   * @throws BatonError LeaseUnreachable or LeaseInvalid: then nobody knows, and nothing may start.
   */
  async count(
    chain: string,
    of: { readonly execution: ExecutionName; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<StartSlot | null> {
    const group = this.#next.get(chain) ?? this.#open(chain, of.nowMs, signal);
    group.wanted.add(of.execution);
    return (await group.counted).get(of.execution) ?? null;
  }

  #open(chain: string, nowMs: EpochMs, signal: AbortSignal | undefined): StartBatch {
    const wanted = new Set<ExecutionName>();
    const before = this.#last.get(chain) ?? Promise.resolve();
    const counted = before.then(() => {
      this.#next.delete(chain);
      return this.#count(chain, { wanted: [...wanted], nowMs }, signal);
    });
    const group = { wanted, counted };
    this.#next.set(chain, group);
    this.#last.set(
      chain,
      counted.catch(() => undefined),
    );
    return group;
  }

  async #count(
    chain: string,
    { wanted, nowMs }: { readonly wanted: readonly ExecutionName[]; readonly nowMs: EpochMs },
    signal: AbortSignal | undefined,
  ): Promise<ReadonlyMap<ExecutionName, StartSlot>> {
    let places: ReadonlyMap<ExecutionName, StartSlot> = new Map();
    await this.#change(
      chain,
      (record) => {
        const found = countStarts(record, wanted, { most: this.#most, nowMs });
        places = found.slots;
        return found.next;
      },
      signal,
    );
    return places;
  }

  /** For an execution that was refused: it moved nothing. */
  async giveBack(
    chain: string,
    of: { readonly execution: ExecutionName; readonly calls: boolean; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#change(
      chain,
      (record) =>
        uncountStart(
          record,
          { execution: of.execution, alerted: of.calls },
          { most: this.#most, nowMs: of.nowMs },
        ),
      signal,
    );
  }

  /** True for the one who is to tell people that something is held back. */
  beginTelling(
    chain: string,
    of: { readonly telling: Notification; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<boolean> {
    return this.#change(
      chain,
      (record) => markNotified(record, of.telling, { most: this.#most, nowMs: of.nowMs }),
      signal,
    );
  }

  /** People could not be told. */
  async forgetTelling(
    chain: string,
    of: { readonly telling: Notification; readonly nowMs: EpochMs },
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#change(
      chain,
      (record) => unmarkNotified(record, of.telling, { most: this.#most, nowMs: of.nowMs }),
      signal,
    );
  }

  /** False when there is nothing to change. */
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
    return readModifyWrite(this.table, keyOf.starts(chain), prepare, {
      signal,
      maxTries,
      formatContention: (tries) => `the count of ${chain} was changed ${tries} times in between`,
    });
  }
}
