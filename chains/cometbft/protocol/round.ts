import * as z from 'zod';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { rpcReply } from './reply.ts';

/**
 * The current consensus round from a node's `/consensus_state`: which votes it has, and which it is
 * waiting for. A round ends only with more than two thirds of the voting power. A vote that this
 * node has not seen may still have been signed, so nothing here may lower a watermark.
 */

const strings = z.array(z.string().max(400)).max(10_000);
const roundVotes = z.object({
  round: z.number().int().min(0),
  prevotes: strings,
  prevotes_bit_array: z.string().max(20_000),
  precommits: strings,
  precommits_bit_array: z.string().max(20_000),
});
const state = rpcReply({
  round_state: z.object({
    'height/round/step': z.string().regex(/^\d{1,15}\/\d{1,10}\/\d$/),
    height_vote_set: z.array(roundVotes).max(10_000),
  }),
});

/** CometBFT's step numbers. A node waits for votes from the prevote step until the commit step. */
const prevoteStep = 4;
const commitStep = 8;
/** Baton's step numbers, from core/safety/watermark.ts. */
const prevote = 2;
const precommit = 3;
/** How many digits of the address a vote's text shows. */
const addressDigits = 12;

/** What a node is waiting for in a stalled round. */
export interface AwaitedRound {
  /** The step that lacks votes. */
  readonly duty: Extract<Watermark, { kind: 'consensus' }>;
  /** More than a third of the power has voted, so the node is not partitioned from the others. */
  readonly othersVote: boolean;
  /** A vote with more power than this would complete the step. */
  readonly missingPower: number;
  /** The votes received, in the node's text format. */
  readonly votes: readonly string[];
}

/** Parses the power that has voted from `BA{4:xx__} 20/40 = 0.50`. */
const parsePower = (bits: string): { readonly voted: number; readonly total: number } => {
  const match = /\} (\d{1,19})\/(\d{1,19}) = /.exec(bits);
  if (!match) throw new Error('the response does not give the voting power of the votes');
  return { voted: Number(match[1]), total: Number(match[2]) };
};

export interface Position {
  readonly height: number;
  /** The round has decided on its block. */
  readonly isCommitting: boolean;
}

/** @throws Error if the response has another shape. */
export const parsePosition = (value: unknown): Position => {
  const position = state.parse(value).round_state['height/round/step'];
  const [height = 0, , step = 0] = position.split('/').map(Number);
  return { height, isCommitting: step === commitStep };
};

/**
 * @returns null if the node is not waiting for votes.
 * @throws Error if the response has another shape.
 */
export const parseAwaitedRound = (value: unknown): AwaitedRound | null => {
  const { 'height/round/step': position, height_vote_set: rounds } = state.parse(value).round_state;
  const [height = 0, round = 0, step = 0] = position.split('/').map(Number);
  const current = rounds.find((votes) => votes.round === round);
  if (!current || step < prevoteStep || step >= commitStep) return null;
  const stages = [
    { step: prevote, votes: current.prevotes, power: parsePower(current.prevotes_bit_array) },
    { step: precommit, votes: current.precommits, power: parsePower(current.precommits_bit_array) },
  ];
  const incomplete = stages.find(({ power }) => power.voted * 3 <= power.total * 2);
  if (!incomplete) return null;
  const { votes, power } = incomplete;
  return {
    duty: { kind: 'consensus', height, round, step: incomplete.step },
    othersVote: power.voted * 3 > power.total,
    missingPower: (power.total * 2) / 3 - power.voted,
    votes,
  };
};

/** @param address a validator's address, in upper-case hex. */
export const lacksVoteFrom = ({ votes }: AwaitedRound, address: string): boolean =>
  !votes.some((vote) => vote.includes(`:${address.slice(0, addressDigits)} `));
