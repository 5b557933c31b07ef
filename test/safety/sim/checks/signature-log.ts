import { blockMs } from '../chain.ts';

/** When the validator signed, on any node. */

/** A longer gap between two signatures means that a whole block was missed. */
const maxGapMs = 1.5 * blockMs;

export class SignatureLog {
  readonly #timesMs: number[] = [];
  readonly #heights = new Set<number>();

  add(atMs: number, height: number): void {
    this.#timesMs.push(atMs);
    this.#heights.add(height);
  }

  get lastMs(): number {
    return this.#timesMs.at(-1) ?? -Infinity;
  }

  /** Whether there was a signature in the last block or two before `atMs`. */
  isSigning(atMs: number): boolean {
    const lastMs = this.#timesMs.findLast((timeMs) => timeMs <= atMs) ?? -Infinity;
    return atMs - lastMs <= 2 * blockMs;
  }

  /** The time without a signature in this period: every gap, less the usual time between blocks. */
  getDowntimeMs(fromMs: number, toMs: number): number {
    const within = this.#timesMs.filter((timeMs) => timeMs > fromMs && timeMs < toMs);
    let previousMs = fromMs;
    let totalMs = 0;
    for (const timeMs of [...within, toMs]) {
      if (timeMs - previousMs > maxGapMs) totalMs += timeMs - previousMs - blockMs;
      previousMs = timeMs;
    }
    return totalMs;
  }

  /** How many heights above `from`, up to `to`, have no signature. */
  countMissed(from: number, to: number): number {
    let missed = 0;
    for (let height = from + 1; height <= to; height += 1) {
      if (!this.#heights.has(height)) missed += 1;
    }
    return missed;
  }
}
