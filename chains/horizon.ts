import { durationMs, elapsedMs, type Clock, type SteadyMs } from '../core/safety/time.ts';

/**
 * How far ahead a signer signs. A watermark never falls, so one duty from the far future would bar
 * every honest one. While the node gives no answer the clock moves the horizon, and signing goes
 * on.
 */

const lookMs = durationMs(1_000);

export interface HorizonOptions {
  readonly clock: Pick<Clock, 'steadyMs' | 'timeout'>;
  /** Heights or slots that a duty may lie above the head. */
  readonly slack: number;
  /** No network of this kind makes a block faster. */
  readonly fastestMs: number;
  /** Slots pass while the head stands; heights do not. */
  readonly passesWithoutBlocks: boolean;
  /** Asks the node for its head. */
  readonly look: (signal: AbortSignal) => Promise<number>;
  /** The signer's own watermark, which counts until the node has answered once. */
  readonly signed: () => number;
}

export class Horizon {
  readonly #options: HorizonOptions;
  #head: number | null = null;
  #sinceMs: SteadyMs;
  #looking: Promise<void> | null = null;

  constructor(options: HorizonOptions) {
    this.#options = options;
    this.#sinceMs = options.clock.steadyMs();
  }

  saw(head: number | null): void {
    if (head === null) return;
    const { clock, passesWithoutBlocks } = this.#options;
    // A beacon node that syncs anew shows an old head, while the client works with another one.
    if (passesWithoutBlocks && this.#head !== null && head <= this.#head) return;
    this.#head = head;
    this.#sinceMs = clock.steadyMs();
  }

  /**
   * Why this height or slot is not signed, or null. The node is asked only when it seems too far.
   */
  async refusal(at: number): Promise<string | null> {
    if (this.#head !== null && at <= this.#limit()) return null;
    this.#looking ??= this.#look().finally(() => (this.#looking = null));
    await this.#looking;
    // Taken once: each signature would otherwise move the horizon.
    this.#head ??= this.#options.signed() || null;
    return at <= this.#limit()
      ? null
      : `${at} lies too far ahead: this node is at ${this.#head ?? 'no known height'}`;
  }

  #limit(): number {
    const { clock, slack, fastestMs } = this.#options;
    return (this.#head ?? 0) + slack + elapsedMs(this.#sinceMs, clock.steadyMs()) / fastestMs;
  }

  async #look(): Promise<void> {
    const { clock, look } = this.#options;
    this.saw(await look(clock.timeout(lookMs)).catch(() => null));
  }
}
