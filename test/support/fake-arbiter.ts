import {
  applyClaim,
  applyClose,
  applyOpen,
  type Arbiter,
  type ClaimOutcome,
  type DutyClaim,
  type UnknownOutcome,
} from '../../core/safety/arbiter.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { attempt, v } from './core.ts';

type Response = ClaimOutcome | UnknownOutcome;

/** An arbiter that follows the rules in core, and can lose requests and responses. */
export class FakeArbiter {
  /** By lane. A chain without lanes has the empty one. */
  readonly items = new Map<string, Arbiter | undefined>();
  readonly asked: DutyClaim[] = [];
  /** The fate of the next claims: `lost` is applied without a response, and `silent` never arrives. */
  readonly next: ('lost' | 'silent')[] = [];
  /** Changes the response to the claim with this index. */
  tamper: (outcome: ClaimOutcome, index: number) => Response | Promise<Response> = (outcome) =>
    outcome;

  get item(): Arbiter | undefined {
    return this.items.get('');
  }

  set item(item: Arbiter | undefined) {
    this.items.set('', item);
  }

  open(startingWatermark: Watermark, lane?: string): this {
    const request = { validator: v, startingWatermark, attempt: attempt('open') };
    const opened = applyOpen(undefined, lane === undefined ? request : { ...request, lane });
    if (opened.outcome === 'done') this.items.set(lane ?? '', opened.item);
    return this;
  }

  close(): void {
    for (const [lane, item] of this.items) {
      const request = { validator: v, attempt: attempt('close') };
      const closed = applyClose(item, lane === '' ? request : { ...request, lane });
      if (closed.outcome === 'done') this.items.set(lane, closed.item);
    }
  }

  /** Returns a function that restores the items to their current state. */
  backup(): () => void {
    const snapshot = [...this.items];
    return () => {
      for (const [lane, item] of snapshot) this.items.set(lane, item);
    };
  }

  readonly claim = async (claim: DutyClaim): Promise<Response> => {
    this.asked.push(claim);
    const fate = this.next.shift();
    if (fate === 'silent') return { outcome: 'unknown', cause: new Error('silent') };
    const outcome = applyClaim(this.items.get(claim.lane ?? ''), claim);
    if (outcome.outcome === 'won') this.items.set(claim.lane ?? '', outcome.item);
    if (fate === 'lost') return { outcome: 'unknown', cause: new Error('lost') };
    return this.tamper(outcome, this.asked.length - 1);
  };
}
