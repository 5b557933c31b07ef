import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { t } from '../../../../test/support/core.ts';
import type { Declaration } from '../../../interface/node/driver.ts';
import { joinWatermarks } from '../../protocol/eip3076.ts';
import type { EthereumWatermark } from '../../protocol/watermark.ts';
import { SourceCeiling } from './ceiling.ts';
import {
  chooseStartingWatermark,
  getPromisedSource,
} from '../../../../core/safety/starting-watermark.ts';

const vote = (source: number, target: number): EthereumWatermark => ({
  kind: 'eip3076',
  slot: 0,
  source,
  target,
});

/** A holder, its in-flight reports, and the table. A report never replaces a later one. */
class Holder {
  signed = vote(0, 0);
  ceiling = this.#started();
  table: Declaration['reportFields'] = {};
  #sent: Declaration[] = [];

  #started(): SourceCeiling {
    const ceiling = new SourceCeiling(() => this.signed);
    ceiling.begin(t(1));
    return ceiling;
  }

  sign(watermark: EthereumWatermark): void {
    if (this.ceiling.allows(watermark)) this.signed = joinWatermarks(this.signed, watermark);
    else this.ceiling.request(watermark);
  }

  send(): void {
    this.#sent.push(this.ceiling.declare(t(1)));
  }

  land(which: number, isAcknowledged: boolean): void {
    const report = this.#sent.splice(0, which + 1).at(-1);
    if (report === undefined) return;
    this.table = report.reportFields;
    if (isAcknowledged) report.acknowledged();
  }

  report(): void {
    this.send();
    this.land(this.#sent.length, true);
  }

  /** A new guard activates only after its own report. */
  restart(): void {
    this.ceiling = this.#started();
    this.report();
  }
}

const step = fc.oneof(
  fc.tuple(fc.nat(3), fc.integer({ min: 1, max: 4 })).map(([rise, lag]) => (holder: Holder) => {
    const source = holder.signed.source + rise;
    holder.sign(vote(source, Math.max(source + lag, holder.signed.target + 1)));
  }),
  fc.constant((holder: Holder) => {
    holder.send();
  }),
  fc.tuple(fc.nat(2), fc.boolean()).map(([which, isAcknowledged]) => (holder: Holder) => {
    holder.land(which, isAcknowledged);
  }),
  fc.constant((holder: Holder) => {
    holder.restart();
  }),
);

test('whenever the holder dies, the next starting watermark covers every source that it signed', async () => {
  let lowered = 0;
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const holder = new Holder();
      for (const take of steps) {
        take(holder);
        const { watermark: floor } = chooseStartingWatermark({
          before: vote(0, 0),
          duty: { kind: 'eip3076', slotsPerEpoch: 8 },
          head: holder.signed.target * 8,
          margin: 0,
          promised: getPromisedSource(
            { node: 'amber', floor: 1, ...holder.table },
            { holder: 'amber', releasedTerm: 1, phase: 'FENCED' },
          ),
        }) as { watermark: EthereumWatermark };
        expect(floor.source).toBeGreaterThanOrEqual(holder.signed.source);
        if (floor.source < holder.signed.target) lowered += 1;
      }
    }),
    { numRuns: 500 },
  );
  expect(lowered).toBeGreaterThan(0);
});

describe('a ceiling', () => {
  const lagging = (): Holder => {
    const holder = new Holder();
    holder.sign(vote(3, 5));
    holder.report();
    return holder;
  };

  test('is not declared while each epoch is justified', () => {
    const holder = new Holder();
    holder.sign(vote(4, 5));
    expect(holder.ceiling.wantsReport).toBe(false);
    holder.report();
    expect(holder.table).toEqual({});
  });

  test.each([
    ['raised', vote(4, 9), { ceiling: { term: 1, source: 4 } }],
    ['withdrawn', vote(8, 9), {}],
  ])('is %s for a higher source, which waits for the acknowledgement', (_, higher, declared) => {
    const holder = lagging();
    expect(holder.table).toEqual({ ceiling: { term: 1, source: 3 } });
    holder.sign(higher);
    holder.send();
    holder.land(0, false);
    expect([holder.ceiling.allows(higher), holder.ceiling.wantsReport]).toEqual([false, true]);
    holder.report();
    expect([holder.ceiling.allows(higher), holder.ceiling.wantsReport]).toEqual([true, false]);
    expect(holder.table).toEqual(declared);
  });

  test('is dropped from the report once a later term is released', () => {
    expect(lagging().ceiling.declare(t(2)).reportFields).toEqual({});
  });
});
