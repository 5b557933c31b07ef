import { durationMs, elapsedMs, type Clock, type SteadyMs } from '../../core/safety/time.ts';

/**
 * Holds a vote back until the key arrives. A node asks once for each vote, so a refusal loses the
 * block, while a late precommit still reaches the commit. It decides nothing: the signer judges the
 * vote afterwards, as if the node had asked then.
 */

/** A node hangs up on a signer that takes 5 s. */
const longestMs = 3_000;
const blocksKept = 5;

export class KeyWait {
  readonly #clock: Pick<Clock, 'steadyMs' | 'sleep'>;
  #asked: { readonly height: number; readonly atMs: SteadyMs } | null = null;
  /** The time from each of the last heights to the next. */
  #blocksMs: number[] = [];
  #version: number | null = null;
  #waitedAt: number | null = null;
  #ended = new AbortController();

  constructor(clock: Pick<Clock, 'steadyMs' | 'sleep'>) {
    this.#clock = clock;
  }

  /** @param version of the lease, if it names this node as the next holder. */
  expect(version: number | null): void {
    this.#version = version;
    if (version === null) this.end();
  }

  /** Lets a waiting vote go on. */
  end(): void {
    this.#ended.abort();
    this.#ended = new AbortController();
  }

  /** Notes that the node asks for a vote or a proposal. */
  saw(height: number): void {
    if (height === this.#asked?.height) return;
    const atMs = this.#clock.steadyMs();
    if (this.#asked) {
      this.#blocksMs = [...this.#blocksMs, elapsedMs(this.#asked.atMs, atMs)].slice(-blocksKept);
    }
    this.#asked = { height, atMs };
  }

  /**
   * The node stands still while it waits. So it waits once for each version of the lease, and for
   * one block at most: a later vote reaches no commit.
   */
  async wait(signal: AbortSignal): Promise<void> {
    if (this.#version === null || this.#version === this.#waitedAt) return;
    const sorted = this.#blocksMs.toSorted((one, other) => one - other);
    const blockMs = sorted[Math.floor(sorted.length / 2)];
    if (blockMs === undefined) return;
    this.#waitedAt = this.#version;
    const waitMs = durationMs(Math.min(Math.ceil(blockMs), longestMs));
    await this.#clock
      .sleep(waitMs, AbortSignal.any([signal, this.#ended.signal]))
      .catch(() => undefined);
  }
}
