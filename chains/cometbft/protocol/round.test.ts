import { describe, expect, test } from 'vitest';
import { consensusState, voterAddresses } from '../../../test/support/chains/cometbft-round.ts';
import { lacksVoteFrom, parseAwaitedRound } from './round.ts';

const [east, west] = voterAddresses;
const own = 'CC33CC33CC33CC33CC33CC33CC33CC33CC33CC33';

describe('the current round', () => {
  test('waits for prevotes, and reports the duty and the votes received', () => {
    const waiting = parseAwaitedRound(
      consensusState({ height: 16, step: 4, prevotes: [east, west] }),
    );
    if (!waiting) throw new Error('it waits');
    expect(waiting).toMatchObject({
      duty: { kind: 'consensus', height: 16, round: 0, step: 2 },
      othersVote: true,
    });
    expect([own, east, west].map((address) => lacksVoteFrom(waiting, address))).toEqual([
      true,
      false,
      false,
    ]);
  });
  test('waits for precommits once two thirds have prevoted', () => {
    const waiting = parseAwaitedRound(
      consensusState({
        height: 16,
        round: 2,
        step: 6,
        prevotes: [east, west, own],
        precommits: [east],
      }),
    );
    if (!waiting) throw new Error('it waits');
    // A quarter of the power may be just the node's own side of a partition.
    expect(waiting).toMatchObject({ duty: { height: 16, round: 2, step: 3 }, othersVote: false });
    expect([own, east].map((address) => lacksVoteFrom(waiting, address))).toEqual([true, false]);
  });
  test.each([
    ['a proposal is waited for', consensusState({ height: 16, step: 3, prevotes: [] })],
    [
      'a block is committed',
      consensusState({ height: 16, step: 8, prevotes: [east, west, own], precommits: [east] }),
    ],
    [
      'two thirds have voted',
      consensusState({
        height: 16,
        step: 6,
        prevotes: [east, west, own],
        precommits: [east, west, own],
      }),
    ],
  ])('waits for no vote while %s', (_, state) => {
    expect(parseAwaitedRound(state)).toBe(null);
  });
  test.each([
    [{}],
    [{ result: { round_state: { 'height/round/step': 'x', height_vote_set: [] } } }],
  ])('%j is rejected', (value) => {
    expect(() => parseAwaitedRound(value)).toThrow();
  });
});
