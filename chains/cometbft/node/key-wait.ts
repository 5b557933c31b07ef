import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';

/**
 * Delays a vote until the key arrives. A node requests each vote only once, so a refusal loses the
 * block, while a late precommit still reaches the commit. This decides nothing: the signer checks
 * the vote afterwards, as if it had just been requested.
 */

/** A node disconnects from a signer that takes 5 s. */
const maxWaitMs = 3_000;
const blockSamples = 5;

export class KeyWait {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'sleep'>;
  #lastRequest: { readonly height: number; readonly atMs: MonotonicMs } | null = null;
  /** The durations of the last few heights. */
  #blocksMs: number[] = [];
  #version: number | null = null;
  #waitedVersion: number | null = null;
  #ended = new AbortController();

  constructor(clock: Pick<Clock, 'monotonicMs' | 'sleep'>) {
    this.#clock = clock;
  }

  /** @param version the lease's version, if it names this node as the next holder. */
  expect(version: number | null): void {
    this.#version = version;
    if (version === null) this.end();
  }

  /** Releases a waiting vote. */
  end(): void {
    this.#ended.abort();
    this.#ended = new AbortController();
  }

  /** Records that the node requested a vote or a proposal. */
  recordRequest(height: number): void {
    if (height === this.#lastRequest?.height) return;
    const atMs = this.#clock.monotonicMs();
    if (this.#lastRequest) {
      this.#blocksMs = [...this.#blocksMs, elapsedMs(this.#lastRequest.atMs, atMs)].slice(
        -blockSamples,
      );
    }
    this.#lastRequest = { height, atMs };
  }

  /**
   * The node is blocked while it waits. So it waits only once for each lease version, and for at
   * most one block, because a later vote would miss the commit.
   */
  async wait(signal: AbortSignal): Promise<void> {
    if (this.#version === null || this.#version === this.#waitedVersion) return;
    const sorted = this.#blocksMs.toSorted((a, b) => a - b);
    const blockMs = sorted[Math.floor(sorted.length / 2)];
    if (blockMs === undefined) return;
    this.#waitedVersion = this.#version;
    const waitMs = durationMs(Math.min(Math.ceil(blockMs), maxWaitMs));
    await this.#clock
      .sleep(waitMs, AbortSignal.any([signal, this.#ended.signal]))
      .catch(() => undefined);
  }
}
