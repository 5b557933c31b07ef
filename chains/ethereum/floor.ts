import type { KeyHistory } from './eip3076.ts';
import type { EthereumMark } from './mark.ts';

/**
 * A floor in the words of a client that has a record of its own. Two readings of EIP-3076 meet
 * here:
 *
 * - Prysm holds a new message against the *lowest* that it knows, so one high message
 * bars nothing below it. What lies between the client's own last message and the floor is named one
 * by one.
 * - Prysm takes a message that it has already, without its signing root, for a second one, and bans
 * the key for good. So none of them is named.
 */

export interface Messages {
  readonly blocks: readonly { readonly slot: number; readonly signingRoot: string | null }[];
  readonly votes: readonly {
    readonly source: number;
    readonly target: number;
    readonly signingRoot: string | null;
  }[];
}

/** How far below the floor slots and epochs are named. */
export interface FloorReach {
  readonly slots: number;
  readonly epochs: number;
}

const mostNamed = 65_536;

/**
 * A client signs by its clock, and the floor lies at the head: what is asked for is seconds old. So
 * a day below the floor is named for one key, and two epochs for each of a thousand; a year between
 * two terms makes no import of millions of lines.
 */
export const reachOf = (keys: number, slotsPerEpoch: number): FloorReach => {
  const slots = Math.max(2 * slotsPerEpoch, Math.min(8_192, Math.floor(mostNamed / keys)));
  return { slots, epochs: Math.ceil(slots / slotsPerEpoch) };
};

/** The whole numbers above `after` up to `last`, at most the highest `most` of them. */
const between = (after: number, last: number, most: number): number[] => {
  const first = Math.max(after + 1, last - most + 1);
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, at) => first + at);
};

const blocksUpTo = (
  own: KeyHistory['block'],
  { slot }: EthereumMark,
  { slots }: FloorReach,
): Messages['blocks'] => {
  // Alone it is the lowest too.
  const named = own === null ? [slot] : between(own.slot, slot, slots);
  return named.map((one) => ({ slot: one, signingRoot: null }));
};

const votesUpTo = (
  own: KeyHistory['vote'],
  floor: EthereumMark,
  { epochs }: FloorReach,
): Messages['votes'] => {
  const signingRoot = null;
  if (own === null) return [{ source: floor.source, target: floor.target, signingRoot }];
  // None of these surrounds a vote of the client's own, nor does one of them another.
  const source = Math.max(own.source, floor.source);
  if (own.target >= floor.target) {
    return own.source >= floor.source ? [] : [{ source, target: own.target + 1, signingRoot }];
  }
  // The highest of these, one below the floor, also bars each vote within it: whatever lies further
  // back than is named.
  const below = between(own.target, floor.target - 1, epochs).map((target) => ({
    source: own.source,
    target,
    signingRoot,
  }));
  return [...below, { source, target: floor.target, signingRoot }];
};

/**
 * What a client has to import for a key, so that it signs nothing up to the floor.
 * @param own what it knows of that key already.
 */
export const messagesUpTo = (
  own: KeyHistory,
  floor: EthereumMark,
  reach: FloorReach,
): Messages => ({
  blocks: blocksUpTo(own.block, floor, reach),
  votes: votesUpTo(own.vote, floor, reach),
});

/**
 * For a client that does not tell what it knows: one above the floor, which it cannot have signed.
 */
export const oneAbove = ({ kind, slot, source, target }: EthereumMark): EthereumMark => ({
  kind,
  slot: slot + 1,
  source,
  target: target + 1,
});
