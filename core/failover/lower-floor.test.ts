import { describe, expect, test } from 'vitest';
import {
  amber,
  at,
  birch,
  cedar,
  makeConfig,
  makeLease,
  makeReport,
  proof,
  t,
} from '../../test/support/core.ts';
import { wording } from '../../test/support/message-matchers.ts';
import type { NodeId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import type { Watermark } from '../safety/watermark.ts';
import {
  adviseFailBack,
  planLowering,
  describeLoweringRisk,
  type LoweringInput,
} from './lower-floor.ts';

const high = at(102, 2_147_483_647, 3);
const awaited = at(101, 0, 2);
const held = makeLease({ watermark: high });
/** A lease that was released with the previous holder's handover. */
const releasedLease = (known: Watermark, handover: boolean): Lease => ({
  ...held,
  evidence: proof({ node: birch, watermark: known }),
  sealed: {
    node: birch,
    term: t(2),
    box: '',
    dataKey: '',
    grantToken: '',
    ...(handover ? { handover: 'eA==' } : {}),
  },
});

describe('a starting watermark above the duty that the chain waits for', () => {
  test('may be lowered to just below that duty', () => {
    expect(planLowering({ lease: held, awaited, head: 100, reports: {} })).toEqual({
      lower: { from: high, to: at(101, 0, 1), head: 100 },
    });
  });
  test.each<[string, Omit<LoweringInput, 'reports'>, string]>([
    ['without a duty', { lease: held, awaited: null, head: 100 }, wording()],
    ['without a head', { lease: held, awaited, head: null }, wording()],
    [
      'without a starting watermark',
      { lease: { ...held, watermark: undefined }, awaited, head: 100 },
      wording(),
    ],
    ['of another kind', { lease: held, awaited: { kind: 'slot', slot: 5 }, head: 100 }, wording()],
    [
      'of slots where heights are due',
      { lease: makeLease({ watermark: { kind: 'slot', slot: 5 } }), awaited, head: 100 },
      wording(),
    ],
    [
      'if no watermark is just below the duty',
      { lease: held, awaited: at(101, 0, 0), head: 100 },
      wording('101'),
    ],
    [
      'that does not forbid it',
      { lease: makeLease({ watermark: at(101, 0, 1) }), awaited, head: 100 },
      wording('101'),
    ],
    [
      'that is a vote which was handed over',
      { lease: releasedLease(awaited, true), awaited, head: 100 },
      wording(),
    ],
  ])('is not lowered %s', (_, options, reason) => {
    expect(planLowering({ reports: {}, ...options })).toEqual({
      why: reason,
    });
  });
  test('may be lowered if a record shows an estimate instead of a vote, or an earlier vote', () => {
    for (const lease of [releasedLease(high, false), releasedLease(at(100, 0, 3), true)]) {
      expect(planLowering({ lease, awaited, head: 100, reports: {} })).toHaveProperty('lower');
    }
  });
});

describe('a term that was given without a proof', () => {
  const { evidence: _, ...lease } = releasedLease(high, true);
  const after = (
    relinquished: { watermark: Watermark | null; handover?: { term: number; bytes: string } },
    node = birch,
  ) =>
    planLowering({
      lease,
      awaited,
      head: 100,
      reports: {
        [node]: makeReport({
          node,
          relinquished: { term: t(1), ...relinquished } as NodeReport['relinquished'],
        }),
      },
    });
  const handover = { term: 1, bytes: 'eA==' };

  test('still honours the vote that another node handed over', () => {
    expect(after({ watermark: awaited, handover })).toEqual({
      why: wording('101'),
    });
  });
  test('may have its watermark lowered if no such vote is known', () => {
    expect(
      planLowering({ lease, awaited, head: 100, reports: { [birch]: undefined } }),
    ).toHaveProperty('lower');
    expect(after({ watermark: high })).toHaveProperty('lower');
    expect(after({ watermark: at(100, 0, 3), handover })).toHaveProperty('lower');
    expect(after({ watermark: null, handover })).toHaveProperty('lower');
  });
  test('is lowered only to the vote that the holder itself handed over, which it can then repeat', () => {
    expect(after({ watermark: awaited, handover }, amber)).toEqual({
      lower: { from: high, to: awaited, head: 100 },
    });
  });
});

describe('votes of earlier terms', () => {
  type Vote = [NodeId | null, Watermark];
  const input = (votes: Vote[], startingWatermark = high): LoweringInput => ({
    lease: makeLease({ watermark: startingWatermark }),
    awaited,
    head: 100,
    reports: {},
    earlierVotes: votes.map(([node, watermark]) => ({ node, watermark })),
  });
  const precommit = at(101, 0, 3);
  const far = at(602, 0, 2);

  test.each<[string, LoweringInput]>([
    ['an imported vote', input([[null, awaited]])],
    ['a vote that only the starting watermark shows', input([], awaited)],
    ["the holder's own later vote", input([[amber, precommit]])],
    ["the holder's own vote at the starting watermark", input([[amber, awaited]], awaited)],
    [
      'the first signer of a vote',
      input([
        [birch, awaited],
        [amber, awaited],
      ]),
    ],
    [
      'the highest vote',
      input([
        [amber, awaited],
        [birch, precommit],
      ]),
    ],
    ['a vote just within the maximum lead', input([[birch, at(601, 0, 2)]])],
    ['a far vote that the starting watermark covers', input([[birch, far]], far)],
  ])('the watermark is not lowered for %s', (_, loweringInput) => {
    expect(planLowering(loweringInput)).toEqual({ why: wording() });
  });
  test.each<[string, LoweringInput]>([
    ['a far vote that was set aside', input([[birch, far]])],
    ['a duty of another kind', input([[birch, { kind: 'slot', slot: 101 }]])],
    ['a watermark at a height without possible votes', input([], at(102, 0, 3))],
  ])('the watermark may be lowered despite %s', (_, loweringInput) => {
    expect(planLowering(loweringInput)).toMatchObject({ lower: { to: at(101, 0, 1) } });
  });
  test('the advice names the node that signed', () => {
    expect(adviseFailBack(makeConfig(), input([[birch, awaited]]))).toEqual({
      message: expect.stringContaining('baton readmit hub-1 birch') as string,
      command: 'baton failover hub-1 --to birch',
    });
  });
  test.each<[string, LoweringInput]>([
    ['no vote', input([])],
    ["the holder's own vote", input([[amber, awaited]])],
    ['a node that has left', input([[cedar, awaited]])],
    ['no awaited duty', { ...input([[birch, awaited]]), awaited: null }],
    [
      'a lease without a starting watermark',
      { ...input([[birch, awaited]]), lease: makeLease({ watermark: undefined }) },
    ],
  ])('there is no node to fail back to with %s', (_, loweringInput) => {
    expect(adviseFailBack(makeConfig(), loweringInput)).toBe(null);
  });
});

test('the warning states the risk and both watermarks', () => {
  expect(describeLoweringRisk({ from: high, to: at(101, 0, 1), head: 100 })).toEqual(
    wording('102', '2147483647', '101'),
  );
});
