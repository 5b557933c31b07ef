import type { ProbeMemory } from '../../chains/index.ts';
import { type SteadyMs, elapsedMs } from '../../core/safety/time.ts';

/** What each vantage remembers of the look before, by its name. */
export type Memories = Readonly<Record<string, ProbeMemory | undefined>>;

export interface HeadsSeen {
  readonly memories: Memories;
  readonly atMs: SteadyMs;
}

/**
 * Where each vantage saw the head last, kept over the calls of one process: a watcher lives for a
 * minute, and a halt may take longer to show. Only for how long a head has stood; what a validator
 * does is looked at anew.
 */
export class LastHeads {
  readonly #heads = new Map<string, HeadsSeen>();

  keep(name: string, memories: Memories, atMs: SteadyMs): void {
    this.#heads.set(name, { memories, atMs });
  }

  /** A first look's memories, with the time that the same head had stood before. */
  carriedOn(name: string, memories: Memories, atMs: SteadyMs): Memories {
    const before = this.#heads.get(name);
    if (!before) return memories;
    const agoMs = elapsedMs(before.atMs, atMs);
    const carried = (vantage: string, memory: ProbeMemory | undefined): ProbeMemory | undefined => {
      const known = before.memories[vantage];
      if (!memory || !known || memory.head === null || memory.head !== known.head) return memory;
      return { ...memory, stillMs: memory.stillMs + known.stillMs + agoMs };
    };
    return Object.fromEntries(
      Object.entries(memories).map(([vantage, memory]) => [vantage, carried(vantage, memory)]),
    );
  }
}
