import * as z from 'zod';
import type { Watermark } from '../../core/safety/watermark.ts';
import { replyOf } from './reply.ts';

/**
 * The round in progress, as a node's `/consensus_state` shows it: whose votes it has, and whose it
 * waits for. A round ends only with the votes of two thirds of the power. What a node has not seen
 * may have been signed all the same: nothing here may lower a floor.
 */

const strings = z.array(z.string().max(400)).max(10_000);
const roundVotes = z.object({
  round: z.number().int().min(0),
  prevotes: strings,
  prevotes_bit_array: z.string().max(20_000),
  precommits: strings,
  precommits_bit_array: z.string().max(20_000),
});
const state = replyOf({
  round_state: z.object({
    'height/round/step': z.string().regex(/^\d{1,15}\/\d{1,10}\/\d$/),
    height_vote_set: z.array(roundVotes).max(10_000),
  }),
});

/**
 * Of CometBFT's steps: from the prevote on a node waits for votes, until it has a block to commit.
 */
const prevoteStep = 4;
const commitStep = 8;
/** As Baton counts them: core/safety/watermark.ts. */
const prevote = 2;
const precommit = 3;
/** Digits of an address in the text of a vote. */
const shownDigits = 12;

/** What a node waits for, in a round that does not end. */
export interface AwaitedRound {
  /** The vote that the round lacks of some. */
  readonly duty: Extract<Watermark, { kind: 'consensus' }>;
  /** More than a third of the power has voted: the node is not cut off from the others. */
  readonly othersVote: boolean;
  /** The votes that it has, as the node writes them. */
  readonly votes: readonly string[];
}

/** How much of the power has voted: `BA{4:xx__} 20/40 = 0.50`. */
const powerOf = (bits: string): { readonly voted: number; readonly total: number } => {
  const found = /\} (\d{1,19})\/(\d{1,19}) = /.exec(bits);
  if (!found) throw new Error('the power of the votes is not told');
  return { voted: Number(found[1]), total: Number(found[2]) };
};

/**
 * @returns null when the node does not wait for votes.
 * @throws Error when the answer has another shape.
 */
export const waitingIn = (value: unknown): AwaitedRound | null => {
  const { 'height/round/step': at, height_vote_set: rounds } = state.parse(value).round_state;
  const [height = 0, round = 0, step = 0] = at.split('/').map(Number);
  const found = rounds.find((one) => one.round === round);
  if (!found || step < prevoteStep || step >= commitStep) return null;
  const stages = [
    { step: prevote, votes: found.prevotes, power: powerOf(found.prevotes_bit_array) },
    { step: precommit, votes: found.precommits, power: powerOf(found.precommits_bit_array) },
  ];
  const short = stages.find(({ power }) => power.voted * 3 <= power.total * 2);
  if (!short) return null;
  const { votes, power } = short;
  return {
    duty: { kind: 'consensus', height, round, step: short.step },
    othersVote: power.voted * 3 > power.total,
    votes,
  };
};

/** @param address of a validator, in upper-case hex. */
export const lacksVoteOf = ({ votes }: AwaitedRound, address: string): boolean =>
  !votes.some((vote) => vote.includes(`:${address.slice(0, shownDigits)} `));
