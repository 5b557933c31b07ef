import type { Term } from '../../../../core/safety/ids.ts';
import type { Declaration } from '../../../interface/node/driver.ts';
import { joinWatermarks } from '../../protocol/eip3076.ts';
import type { EthereumWatermark } from '../../protocol/watermark.ts';

/**
 * The holder's commitment while the chain justifies no epoch: it signs no source above the ceiling.
 * After a crash, the next holder can then keep voting with that source.
 *
 * A ceiling binds as soon as it is put in a report, because a write without a response may have
 * succeeded. It binds until the table acknowledges a later report. Nothing is stored on disk: a
 * starting guard signs only after its own report has replaced the old one.
 */

/** On a chain that justifies each epoch, a vote's source is the epoch before its target. */
const lags = ({ source, target }: EthereumWatermark): boolean => target - source > 1;

export class SourceCeiling {
  readonly #signed: () => EthereumWatermark | null;
  /**
   * Each ceiling that may be in the table, with the number of the last report that contained it.
   */
  readonly #possiblyStored = new Map<number, number>();
  #reports = 0;
  #term: Term | undefined;
  /** Covers the votes that had to wait in this term. */
  #delayedVotes: EthereumWatermark | null = null;
  #acknowledged: number | undefined;

  /**
   * @param signed returns a watermark that covers the starting watermark and everything that this
   * node has signed.
   */
  constructor(signed: () => EthereumWatermark | null) {
    this.#signed = signed;
  }

  /** Call once the signer's watermark covers this term's starting watermark. */
  begin(term: Term | undefined): void {
    this.#term = term;
    this.#delayedVotes = null;
  }

  #getDesired(): number | undefined {
    const signed = this.#term === undefined ? null : this.#signed();
    if (signed === null) return undefined;
    const highest = joinWatermarks(this.#delayedVotes, signed);
    return lags(highest) ? highest.source : undefined;
  }

  /** True if the table may not hold the desired ceiling yet. */
  get wantsReport(): boolean {
    const desired = this.#getDesired();
    return (
      desired !== this.#acknowledged ||
      [...this.#possiblyStored.keys()].some((ceiling) => ceiling !== desired)
    );
  }

  allows({ source }: EthereumWatermark): boolean {
    return [...this.#possiblyStored.keys()].every((ceiling) => source <= ceiling);
  }

  /** Raises the ceiling in the next report, to allow this vote. */
  request(vote: EthereumWatermark): void {
    this.#delayedVotes = joinWatermarks(this.#delayedVotes, vote);
  }

  /**
   * @param releasedTerm from the lease. Once a later term is released, the ceiling is no longer
   * read.
   */
  declare(releasedTerm: Term | undefined): Declaration {
    if (releasedTerm !== undefined && releasedTerm > (this.#term ?? 0)) this.begin(undefined);
    const term = this.#term;
    const source = this.#getDesired();
    this.#reports += 1;
    const report = this.#reports;
    if (source !== undefined) this.#possiblyStored.set(source, report);
    return {
      reportFields: term === undefined || source === undefined ? {} : { ceiling: { term, source } },
      acknowledged: () => {
        this.#acknowledged = source;
        for (const [ceiling, last] of this.#possiblyStored) {
          if (last < report) this.#possiblyStored.delete(ceiling);
        }
      },
    };
  }
}
