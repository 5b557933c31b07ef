import { describe, expect, test } from 'vitest';
import { amber, birch, cedar, proof, makeReport, t } from '../../test/support/core.ts';
import type { NodeId } from './ids.ts';
import {
  appendVotes,
  findVotes,
  maxLoggedVotes,
  recordedVote,
  toRecordedVotes,
  findVotesInLeaseWatermark,
} from './recorded-votes.ts';
import { estimateWatermark, type Watermark } from './watermark.ts';

const at = (height: number): Watermark => ({ kind: 'consensus', height, round: 0, step: 2 });
const vote = (node: NodeId | null, height: number) => ({ node, watermark: at(height) });
const estimate = estimateWatermark(90, { kind: 'consensus' });
const slot: Watermark = { kind: 'slot', slot: 5 };

const relinquishedBy = (node: NodeId, watermark: Watermark | null, handover?: string) =>
  makeReport({
    node,
    relinquished: {
      term: t(2),
      watermark,
      ...(handover !== undefined && { handover: { term: t(1), bytes: btoa(handover) } }),
    },
  });

test('a stored vote needs its watermark', () => {
  expect(recordedVote.parse(vote(null, 87))).toEqual(vote(null, 87));
  expect(recordedVote.safeParse({ node: amber }).success).toBe(false);
});

test('an estimate is not a vote', () => {
  expect(toRecordedVotes(amber, at(87))).toEqual([vote(amber, 87)]);
  expect(toRecordedVotes(amber, slot)).toEqual([{ node: amber, watermark: slot }]);
  for (const duty of [estimate, null, undefined]) expect(toRecordedVotes(amber, duty)).toEqual([]);
});

test("the lease's watermark shows a vote only if it is an exact consensus watermark", () => {
  expect(findVotesInLeaseWatermark({ watermark: at(87) })).toEqual([vote(null, 87)]);
  for (const watermark of [estimate, slot, undefined]) {
    expect(findVotesInLeaseWatermark({ watermark })).toEqual([]);
  }
});

describe('findVotes', () => {
  test('lists handovers, then the proof, then the other reports', () => {
    const evidence = proof({ kind: 'stopped', node: birch, watermark: at(86) });
    const reports = [
      undefined,
      makeReport({ node: birch }),
      relinquishedBy(cedar, at(85)),
      relinquishedBy(amber, estimate, `${JSON.stringify(at(87))}\n{}\n`),
    ];
    expect(findVotes({ evidence }, reports)).toEqual([
      vote(amber, 87),
      vote(birch, 86),
      vote(cedar, 85),
    ]);
  });
  test("takes the report's watermark for a handover that it cannot read", () => {
    expect(findVotes({}, [relinquishedBy(amber, estimate, 'tower')])).toEqual([
      { node: amber, watermark: estimate },
    ]);
    expect(findVotes({}, [relinquishedBy(amber, null, '{}')])).toEqual([]);
  });
});

describe('appendVotes', () => {
  test('keeps the first node of each duty', () => {
    const log = [vote(amber, 86), vote(amber, 87)];
    expect(appendVotes(log, [vote(birch, 87)])).toBe(null);
    expect(appendVotes(log, [vote(birch, 88), vote(cedar, 88)])).toEqual([...log, vote(birch, 88)]);
  });
  test('drops the oldest vote of a full log', () => {
    const log = Array.from({ length: maxLoggedVotes }, (_, height) => vote(amber, height));
    expect(appendVotes(log, [vote(amber, 500)])).toEqual([...log.slice(1), vote(amber, 500)]);
  });
});
