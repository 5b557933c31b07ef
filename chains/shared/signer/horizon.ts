import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';

/**
 * Limits how far ahead of the head a signer signs. A watermark never falls, so one duty from the
 * far future would block every honest one. While the node is unresponsive, the horizon advances
 * with the clock, so signing continues.
 */

const readTimeoutMs = durationMs(1_000);

export interface HorizonOptions {
  readonly clock: Pick<Clock, 'monotonicMs' | 'timeout'>;
  /** How many heights or slots a duty may be above the head. */
  readonly slack: number;
  /** The shortest block time of any network of this kind. */
  readonly minBlockMs: number;
  /** True for slots, which advance even without blocks; false for heights. */
  readonly passesWithoutBlocks: boolean;
  /** Queries the node for its head. */
  readonly readHead: (signal: AbortSignal) => Promise<number>;
  /** The signer's own watermark, which counts once, if the node is down or may be resyncing. */
  readonly signed: () => number;
}

export class Horizon {
  readonly #options: HorizonOptions;
  #head: number | null = null;
  #sinceMs: MonotonicMs;
  #hasReadSigned = false;
  #pendingRead: Promise<void> | null = null;

  constructor(options: HorizonOptions) {
    this.#options = options;
    this.#sinceMs = options.clock.monotonicMs();
  }

  recordHead(head: number | null): void {
    if (head === null) return;
    const { clock, passesWithoutBlocks } = this.#options;
    // A resyncing beacon node reports an old head, while the client may be using another node.
    if (passesWithoutBlocks && this.#head !== null && head <= this.#head) return;
    this.#head = head;
    this.#sinceMs = clock.monotonicMs();
  }

  /**
   * Returns the reason to refuse this height or slot, or null. Queries the node only if it seems
   * too far ahead.
   */
  async check(position: number): Promise<string | null> {
    if (this.#head !== null && position <= this.#limit()) return null;
    this.#pendingRead ??= this.#refreshHead().finally(() => (this.#pendingRead = null));
    await this.#pendingRead;
    this.#startFromSigned();
    return position <= this.#limit()
      ? null
      : `${position} is too far ahead: this node is at ${this.#head ?? 'no known height'}`;
  }

  /** Only once, or else each signature would move the horizon. */
  #startFromSigned(): void {
    const { signed, passesWithoutBlocks } = this.#options;
    if (this.#hasReadSigned || (this.#head !== null && !passesWithoutBlocks)) return;
    const position = signed();
    this.#hasReadSigned = position > 0;
    // It was signed before this guard started, so the time since then still counts.
    if (position > (this.#head ?? 0)) this.#head = position;
  }

  #limit(): number {
    const { clock, slack, minBlockMs } = this.#options;
    return (this.#head ?? 0) + slack + elapsedMs(this.#sinceMs, clock.monotonicMs()) / minBlockMs;
  }

  async #refreshHead(): Promise<void> {
    const { clock, readHead } = this.#options;
    this.recordHead(
      await readHead(clock.timeout(readTimeoutMs)).catch(logAndReturn('Reading the head', null)),
    );
  }
}
