import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { covers } from '../../../core/safety/watermark.ts';
import {
  toHistory,
  joinWatermarks,
  checkBlock,
  checkVote,
  getCoveringWatermark,
  mergeHistories,
  noHistory,
  raiseHistory,
  type KeyHistory,
} from './eip3076.ts';
import type { EthereumWatermark } from './watermark.ts';

const filledRoot = (fill: number): string => `0x${fill.toString(16).padStart(64, '0')}`;
const [item, two] = [filledRoot(1), filledRoot(2)];
const watermark = (slot: number, source: number, target: number): EthereumWatermark => ({
  kind: 'eip3076',
  slot,
  source,
  target,
});

describe('blocks', () => {
  test.each([
    ['the first', null, 0, item, 'sign'],
    ['a higher slot', { slot: 4, signingRoot: item }, 5, item, 'sign'],
    ['the same message', { slot: 4, signingRoot: item }, 4, item, 'repeat'],
    ['another one for the slot', { slot: 4, signingRoot: item }, 4, two, 'refuse'],
    [
      'one for a slot whose signed content is unknown',
      { slot: 4, signingRoot: null },
      4,
      item,
      'refuse',
    ],
    ['a lower slot', { slot: 4, signingRoot: item }, 3, item, 'refuse'],
  ] as const)('%s', (_, before, slot, signingRoot, verdict) => {
    expect(checkBlock(before, { slot, signingRoot })).toBe(verdict);
  });
});

describe('votes', () => {
  const before = { source: 4, target: 6, signingRoot: item };
  test.each([
    ['the first', null, [0, 0, item], 'sign'],
    ['the first, with its source above its target', null, [1, 0, item], 'refuse'],
    ['a higher target', before, [4, 7, item], 'sign'],
    ['both higher', before, [6, 7, two], 'sign'],
    ['the same message', before, [4, 6, item], 'repeat'],
    ['a double vote', before, [4, 6, two], 'refuse'],
    ['a double vote with a higher source', before, [5, 6, item], 'refuse'],
    ['one that surrounds', before, [3, 7, item], 'refuse'],
    ['one that is surrounded', before, [5, 5, item], 'refuse'],
    ['a lower target', before, [4, 5, item], 'refuse'],
    ['a source above its target', before, [8, 7, item], 'refuse'],
    [
      'one for a target whose signed vote is unknown',
      { ...before, signingRoot: null },
      [4, 6, item],
      'refuse',
    ],
    ['the same root with a lower source', before, [3, 6, item], 'refuse'],
  ] as const)('%s', (_, last, [source, target, signingRoot], verdict) => {
    expect(checkVote(last, { source, target, signingRoot })).toBe(verdict);
  });
});

describe('histories', () => {
  test('merging the source and target of two different votes allows no repeat', () => {
    const a: KeyHistory = { block: null, vote: { source: 5, target: 6, signingRoot: item } };
    const b: KeyHistory = { block: null, vote: { source: 4, target: 9, signingRoot: item } };
    expect(mergeHistories(a, b).vote).toEqual({ source: 5, target: 9, signingRoot: null });
    expect(mergeHistories(a, a).vote).toEqual({ source: 5, target: 6, signingRoot: item });
    expect(
      mergeHistories(a, { block: null, vote: { source: 5, target: 6, signingRoot: two } }).vote
        ?.signingRoot,
    ).toBe(null);
  });
  test('two blocks in one slot allow no repeat, and the higher block counts', () => {
    const at = (slot: number, signingRoot: string): KeyHistory => ({
      block: { slot, signingRoot },
      vote: null,
    });
    expect(mergeHistories(at(4, item), at(4, two)).block).toEqual({ slot: 4, signingRoot: null });
    expect(mergeHistories(at(4, item), at(4, item)).block).toEqual({ slot: 4, signingRoot: item });
    expect(mergeHistories(at(4, item), at(5, two)).block).toEqual({ slot: 5, signingRoot: two });
    expect(mergeHistories(noHistory, at(5, two)).block).toEqual({ slot: 5, signingRoot: two });
  });
  test('a watermark only raises a history, and keeps the last message repeatable unless it is above it', () => {
    const last: KeyHistory = {
      block: { slot: 4, signingRoot: item },
      vote: { source: 4, target: 6, signingRoot: item },
    };
    expect(raiseHistory(last, watermark(4, 4, 6))).toEqual(last);
    expect(raiseHistory(last, watermark(1, 1, 1))).toEqual(last);
    expect(raiseHistory(last, watermark(9, 4, 7))).toEqual({
      block: { slot: 9, signingRoot: null },
      vote: { source: 4, target: 7, signingRoot: null },
    });
    expect(raiseHistory(noHistory, watermark(9, 4, 7))).toEqual(toHistory(watermark(9, 4, 7)));
  });
  test('the watermark over several keys is the maximum of each field, and null if one is unknown', () => {
    expect(
      getCoveringWatermark([toHistory(watermark(9, 4, 7)), toHistory(watermark(8, 5, 6))]),
    ).toEqual(watermark(9, 5, 7));
    expect(getCoveringWatermark([toHistory(watermark(9, 4, 7)), noHistory])).toBe(null);
    expect(getCoveringWatermark([{ ...toHistory(watermark(9, 4, 7)), vote: null }])).toBe(null);
    expect(getCoveringWatermark([])).toBe(null);
    expect(covers(watermark(9, 5, 7), watermark(9, 5, 7))).toBe(true);
    for (const higher of [watermark(10, 5, 7), watermark(9, 6, 7), watermark(9, 5, 8)]) {
      expect(covers(watermark(9, 5, 7), higher)).toBe(false);
    }
  });
});

/**
 * Everything ever signed, checked by the two slashing conditions of the consensus specification.
 */
class Oracle {
  readonly blocks: { slot: number; signingRoot: string }[] = [];
  readonly votes: { source: number; target: number; signingRoot: string }[] = [];
  slashable(): boolean {
    const blocks = this.blocks.some((a) =>
      this.blocks.some((b) => a.slot === b.slot && a.signingRoot !== b.signingRoot),
    );
    const votes = this.votes.some((a) =>
      this.votes.some(
        (b) =>
          (a.target === b.target && a.signingRoot !== b.signingRoot) ||
          (a.source < b.source && b.target < a.target),
      ),
    );
    return blocks || votes;
  }
  /** The watermark that a proof would carry. */
  watermark(): EthereumWatermark {
    return this.votes.reduce(
      (sum, { source, target }) => joinWatermarks(sum, watermark(0, source, target)),
      this.blocks.reduce(
        (sum, { slot }) => joinWatermarks(sum, watermark(slot, 0, 0)),
        watermark(0, 0, 0),
      ),
    );
  }
}

const epoch = fc.integer({ min: 0, max: 8 });
// Roots are hashes, so different contents never share one.
const vote = fc.record({ source: epoch, target: epoch, fill: fc.integer({ min: 1, max: 2 }) });
const request = fc.oneof(
  { weight: 6, arbitrary: fc.record({ vote }) },
  {
    weight: 3,
    arbitrary: fc.record({
      block: fc.record({ slot: epoch, fill: fc.integer({ min: 1, max: 2 }) }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ moveTo: fc.integer({ min: 0, max: 2 }), exact: fc.boolean() }),
  },
);

describe('against the full history', () => {
  test('no node signs anything slashable, under any requests and key moves', async () => {
    await fc.assert(
      fc.property(fc.array(request, { maxLength: 60 }), (requests) => {
        const oracle = new Oracle();
        const nodes: KeyHistory[] = [noHistory, noHistory, noHistory];
        let holder = 0;
        for (const step of requests) {
          const own = nodes[holder] ?? noHistory;
          if ('vote' in step) {
            const { source, target, fill } = step.vote;
            const message = { source, target, signingRoot: `${source}/${target}/${fill}` };
            const verdict = checkVote(own.vote, message);
            if (verdict === 'repeat') expect(oracle.votes).toContainEqual(message);
            if (verdict === 'refuse') continue;
            oracle.votes.push(message);
            nodes[holder] = { ...own, vote: message };
          } else if ('block' in step) {
            const message = {
              slot: step.block.slot,
              signingRoot: `${step.block.slot}/${step.block.fill}`,
            };
            const verdict = checkBlock(own.block, message);
            if (verdict === 'repeat') expect(oracle.blocks).toContainEqual(message);
            if (verdict === 'refuse') continue;
            oracle.blocks.push(message);
            nodes[holder] = { ...own, block: message };
          } else {
            holder = step.moveTo;
            const exact = oracle.watermark();
            // If only the head is known, the target is above every vote's, and no vote's source
            // reaches its own target.
            const floor = step.exact
              ? exact
              : watermark(exact.slot + 1, exact.target, exact.target + 1);
            nodes[holder] = raiseHistory(nodes[holder] ?? noHistory, floor);
          }
          expect(oracle.slashable()).toBe(false);
        }
      }),
      { numRuns: 2_000 },
    );
  });
  test('an honest client is never refused', async () => {
    await fc.assert(
      fc.property(
        fc.array(
          fc.record({
            gap: fc.integer({ min: 1, max: 3 }),
            behind: fc.integer({ min: 0, max: 3 }),
          }),
        ),
        (list) => {
          let history = noHistory;
          let [source, target] = [0, 0];
          for (const { gap, behind } of list) {
            target += gap;
            source = Math.max(source, target - 1 - behind);
            const message = { source, target, signingRoot: item };
            expect(checkVote(history.vote, message)).toBe('sign');
            history = { ...history, vote: message };
          }
        },
      ),
    );
  });
});
