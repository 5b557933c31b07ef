/**
 * A node that has just started shows its old head for this many blocks, until its peers respond.
 */
const startBlocks = 15;

/**
 * How far one node has followed the chain. After a power cut, or with an old home, it is back at an
 * earlier height. It then replays the later heights, and signs for them if it has a key.
 */
export class NodeHead {
  #behindAt: number | null = null;
  #waits = 0;
  #speed = 0;

  /** @param options.speed how many heights it replays while the chain produces one. */
  backTo(height: number, { waits = startBlocks, speed = 2 } = {}): void {
    this.#behindAt = height;
    this.#waits = waits;
    this.#speed = speed;
  }

  at(chainHead: number): number {
    return this.#behindAt ?? chainHead;
  }

  /** The heights that the node passes while the chain produces this one. */
  advance(chainHead: number): number[] {
    const from = this.#behindAt;
    if (from === null) return [chainHead];
    this.#waits -= 1;
    if (this.#waits >= 0) return [];
    const to = Math.min(from + this.#speed, chainHead);
    this.#behindAt = to < chainHead ? to : null;
    return Array.from({ length: to - from }, (_, index) => from + 1 + index);
  }
}

/** How many of these duties were already signed, by any node. */
export const countRepeats = (duties: readonly (string | number)[]): number =>
  duties.length - new Set(duties).size;
