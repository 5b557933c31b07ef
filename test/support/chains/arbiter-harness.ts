import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import {
  arbiter,
  type ClaimOutcome,
  type DutyClaim,
  type UnknownOutcome,
} from '../../../core/safety/arbiter.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { accessItem } from '../aws/access-item.ts';
import { MemoryTable } from '../memory-table.ts';
import { attempt, v } from '../core.ts';

type Response = ClaimOutcome | UnknownOutcome;

/** The real arbiter store on an in-memory table, over a network that loses messages. */
export class ArbiterHarness {
  readonly table = new MemoryTable();
  readonly asked: DutyClaim[] = [];
  /** The fate of the next requests: `lost` is applied without a response, and `silent` never arrives. */
  readonly next: ('lost' | 'silent')[] = [];
  /** Changes the response to the claim with this index. */
  tamper: (outcome: ClaimOutcome, index: number) => Response | Promise<Response> = (outcome) =>
    outcome;

  readonly store = new ArbiterStore(
    this.table.connect(async (_, deliver) => {
      const fate = this.next.shift();
      if (fate === undefined) return deliver();
      // A refusal is lost like any other response.
      if (fate === 'lost') await Promise.allSettled([Promise.resolve().then(deliver)]);
      throw new Error(fate);
    }),
  );

  readonly #opened: Pick<DutyClaim, 'validator' | 'lane'>[] = [];

  item(lane?: string) {
    return accessItem(this.table, itemKeys.arbiter(v, lane), arbiter);
  }

  async open(startingWatermark: Watermark, lane?: string): Promise<this> {
    const key = { validator: v, ...(lane === undefined ? {} : { lane }) };
    const opened = await this.store.open({ ...key, startingWatermark, attempt: attempt('open') });
    if (opened.outcome !== 'done') throw new Error('The arbiter did not open.', { cause: opened });
    this.#opened.push(key);
    return this;
  }

  async close(): Promise<void> {
    for (const key of this.#opened) await this.store.close({ ...key, attempt: attempt('close') });
  }

  /** Returns a function that restores the table to its current state. */
  backup(): () => void {
    const copy = this.table.copy();
    return () => {
      this.table.restore(copy, 0);
    };
  }

  readonly claim = async (claim: DutyClaim): Promise<Response> => {
    const index = this.asked.push(claim) - 1;
    const response = await this.store.claim(claim);
    return response.outcome === 'unknown' ? response : this.tamper(response, index);
  };
}
