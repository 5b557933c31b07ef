import { firstHeight, type Ledger } from './ledger.ts';

/** CometBFT's weighted rotation. A validator that is absent from a block misses its turn too. */

export interface ProposedBlock {
  readonly proposer: number;
  /** The proposers of the rounds that failed. */
  readonly skipped: readonly number[];
  /** By validator, after round 0. Later rounds do not carry over to the next height. */
  readonly priorities: Float64Array;
}

const keptBlocks = 1_200;
const maxRounds = 20;

export class Proposers {
  readonly #ledger: Ledger;
  readonly #blocks = new Map<number, ProposedBlock>();
  readonly #pruned: ProposedBlock;
  #height = firstHeight - 50;

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
    this.#pruned = { proposer: 0, skipped: [], priorities: new Float64Array(ledger.keys.length) };
  }

  getBlock(height: number): ProposedBlock {
    while (this.#height < height) {
      const block = this.#propose(this.#height + 1);
      this.#height += 1;
      this.#blocks.set(this.#height, block);
      this.#blocks.delete(this.#height - keptBlocks);
    }
    return this.#blocks.get(height) ?? this.#pruned;
  }

  #propose(height: number): ProposedBlock {
    const priorities = this.getBlock(height - 1).priorities.slice();
    let proposer = this.#rotate(priorities, height);
    let later: Float64Array | undefined;
    const skipped: number[] = [];
    while (this.#ledger.isAbsent(proposer, height) && skipped.length < maxRounds) {
      skipped.push(proposer);
      later ??= priorities.slice();
      proposer = this.#rotate(later, height);
    }
    return { proposer, skipped, priorities };
  }

  #rotate(priorities: Float64Array, height: number): number {
    let total = 0;
    let best = { index: 0, priority: -Infinity };
    for (const index of this.#ledger.getVoters(height)) {
      const power = this.#ledger.getPower(index, height);
      const priority = (priorities[index] ?? 0) + power;
      priorities[index] = priority;
      total += power;
      if (priority > best.priority) best = { index, priority };
    }
    priorities[best.index] = best.priority - total;
    return best.index;
  }
}
