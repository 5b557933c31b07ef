import type { Term } from '../../../core/safety/ids.ts';
import type { Declaration } from '../../driver.ts';
import { join } from '../eip3076.ts';
import type { EthereumMark } from '../mark.ts';

/**
 * The holder's promise while the chain justifies nothing: "I sign no source above this one". After
 * a crash the next holder may then go on voting with that source.
 *
 * A ceiling binds from the moment it is handed to a report, because a write without an answer may
 * have landed. It binds until the table has acknowledged a later report. Nothing is kept on the
 * disk: a guard that starts signs only after a report of its own has replaced the old one.
 */

/** On a chain that justifies each epoch, a vote's source is the epoch before its target. */
const lags = ({ source, target }: EthereumMark): boolean => target - source > 1;

export class SourceCeiling {
  readonly #signed: () => EthereumMark | null;
  /** Each ceiling that may stand in the table, with the number of the last report that named it. */
  readonly #standing = new Map<number, number>();
  #reports = 0;
  #term: Term | undefined;
  /** Covers the votes that had to wait in this term. */
  #asked: EthereumMark | null = null;
  #acknowledged: number | undefined;

  /** @param signed covers the floor and all that this node has signed. */
  constructor(signed: () => EthereumMark | null) {
    this.#signed = signed;
  }

  /** Call it once the signer's mark covers the floor of this term. */
  begin(term: Term | undefined): void {
    this.#term = term;
    this.#asked = null;
  }

  #wanted(): number | undefined {
    const signed = this.#term === undefined ? null : this.#signed();
    if (signed === null) return undefined;
    const mark = join(this.#asked, signed);
    return lags(mark) ? mark.source : undefined;
  }

  /** The table does not yet say what it should. */
  get wantsReport(): boolean {
    const wanted = this.#wanted();
    return (
      wanted !== this.#acknowledged || [...this.#standing.keys()].some((one) => one !== wanted)
    );
  }

  allows({ source }: EthereumMark): boolean {
    return [...this.#standing.keys()].every((ceiling) => source <= ceiling);
  }

  /** The next report makes room for this vote. */
  ask(vote: EthereumMark): void {
    this.#asked = join(this.#asked, vote);
  }

  /** @param releasedTerm of the lease: once another term is released, nobody reads the ceiling. */
  declare(releasedTerm: Term | undefined): Declaration {
    if (releasedTerm !== undefined && releasedTerm > (this.#term ?? 0)) this.begin(undefined);
    const term = this.#term;
    const source = this.#wanted();
    this.#reports += 1;
    const report = this.#reports;
    if (source !== undefined) this.#standing.set(source, report);
    return {
      word: term === undefined || source === undefined ? {} : { ceiling: { term, source } },
      acknowledged: () => {
        this.#acknowledged = source;
        for (const [ceiling, last] of this.#standing) {
          if (last < report) this.#standing.delete(ceiling);
        }
      },
    };
  }
}
