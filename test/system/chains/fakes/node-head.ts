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

  backTo(height: number): void {
    this.#behindAt = height;
    this.#waits = startBlocks;
  }

  at(chainHead: number): number {
    return this.#behindAt ?? chainHead;
  }

  /**
   * The heights that the node passes while the chain produces this one: two, until it has caught
   * up.
   */
  advance(chainHead: number): number[] {
    const from = this.#behindAt;
    if (from === null) return [chainHead];
    this.#waits -= 1;
    if (this.#waits >= 0) return [];
    this.#behindAt = from + 2 < chainHead ? from + 2 : null;
    return [from + 1, from + 2].filter((height) => height <= chainHead);
  }
}

/** How many of these duties were already signed, by any node. */
export const countRepeats = (duties: readonly (string | number)[]): number =>
  duties.length - new Set(duties).size;
