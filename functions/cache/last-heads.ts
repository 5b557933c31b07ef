import type { ProbeMemory } from '../../chains/queries/index.ts';
import { type MonotonicMs, elapsedMs } from '../../core/safety/time.ts';

/** Each vantage's state from the previous probe, by vantage name. */
export type ProbeMemories = Readonly<Record<string, ProbeMemory | undefined>>;

export interface HeadsEntry {
  readonly memories: ProbeMemories;
  readonly atMs: MonotonicMs;
}

/**
 * The head that each vantage saw last, cached across invocations of one process. A watcher runs for
 * a minute, and a halted chain may take longer to detect. Only the time that the head has been
 * unchanged is reused; the validator's signatures are always probed again.
 */
export class LastHeads {
  readonly #heads = new Map<string, HeadsEntry>();

  save(name: string, memories: ProbeMemories, atMs: MonotonicMs): void {
    this.#heads.set(name, { memories, atMs });
  }

  /** Adds to a first probe's state the time that the same head had already been unchanged. */
  restore(name: string, memories: ProbeMemories, atMs: MonotonicMs): ProbeMemories {
    const previous = this.#heads.get(name);
    if (!previous) return memories;
    const agoMs = elapsedMs(previous.atMs, atMs);
    const addStallTime = (
      vantage: string,
      memory: ProbeMemory | undefined,
    ): ProbeMemory | undefined => {
      const known = previous.memories[vantage];
      if (!memory || !known || memory.head === null || memory.head !== known.head) return memory;
      return { ...memory, stillMs: Math.max(memory.stillMs, known.stillMs + agoMs) };
    };
    return Object.fromEntries(
      Object.entries(memories).map(([vantage, memory]) => [vantage, addStallTime(vantage, memory)]),
    );
  }
}
