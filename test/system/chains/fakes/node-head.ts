/** A node that has just started shows its old head for so many blocks, until its peers answer. */
const startBlocks = 15;

/**
 * How far one node has followed the chain. After a power cut, or with an old home, it is back at an
 * earlier height. It then passes the heights since once more, and signs for them if it has a key.
 */
export class NodeHead {
  #behindAt: number | null = null;
  #waits = 0;

  backTo(height: number): void {
    this.#behindAt = height;
    this.#waits = startBlocks;
  }

  at(chainHead: number): number {
    return this.#behindAt ?? chainHead;
  }

  /** The heights that the node passes while the chain makes this one: two, until it has caught up. */
  advance(chainHead: number): number[] {
    const from = this.#behindAt;
    if (from === null) return [chainHead];
    this.#waits -= 1;
    if (this.#waits >= 0) return [];
    this.#behindAt = from + 2 < chainHead ? from + 2 : null;
    return [from + 1, from + 2].filter((height) => height <= chainHead);
  }
}

/** How many of these duties had been signed before, by whichever node. */
export const repeatsIn = (duties: readonly (string | number)[]): number =>
  duties.length - new Set(duties).size;
