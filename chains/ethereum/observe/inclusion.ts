import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import {
  beacon,
  isBitSet,
  type AttesterDuty,
  type BeaconBlock,
  type BeaconVote,
} from '../protocol/beacon.ts';
import { toEpoch } from '../protocol/watermark.ts';

/** Finds the keys' attestations in blocks. */

/** A vote may take two blocks to be included, and does not count as missed before that. */
export const inclusionDelay = 2;
/** How many slots after a duty are searched for its vote. */
export const inclusionSlots = 4;
/** A smaller committee, as on a test network, says nothing about the network's participation. */
const minCommitteeSize = 16;

type CommitteeSizes = ReadonlyMap<number, number>;

/**
 * Where the duty's committee begins in this aggregate's bits, or null if it is not in it. Since
 * Electra, an aggregate spans several committees of its slot, in index order.
 */
const findOffset = (vote: BeaconVote, duty: AttesterDuty, sizes: CommitteeSizes): number | null => {
  if (vote.data.slot !== duty.slot) return null;
  if (vote.committee_bits === undefined) return vote.data.index === duty.committee_index ? 0 : null;
  if (!isBitSet(vote.committee_bits, duty.committee_index)) return null;
  let offset = 0;
  for (let index = 0; index < duty.committee_index; index += 1) {
    if (!isBitSet(vote.committee_bits, index)) continue;
    const size = sizes.get(index);
    if (size === undefined) {
      throw new Error(`the size of committee ${index} in slot ${duty.slot} is unknown`);
    }
    offset += size;
  }
  return offset;
};

/** For each duty, the positions in its committee whose votes the blocks include. */
const readVoters = async (
  endpoint: Endpoint,
  options: {
    blocks: readonly BeaconBlock[];
    duties: readonly AttesterDuty[];
    slotsPerEpoch: number;
  },
): Promise<Map<AttesterDuty, (position: number) => boolean>> => {
  const votes = options.blocks.flatMap(({ body }) => body.attestations);
  const voters = new Map<AttesterDuty, (position: number) => boolean>();
  for (const [slot, duties] of Map.groupBy(options.duties, (duty) => duty.slot)) {
    const slotVotes = votes.filter(({ data }) => data.slot === slot);
    // This response lists a 32nd of all validators, so it is requested only for a slot with votes.
    const sizes = slotVotes.some((vote) => vote.committee_bits !== undefined)
      ? await beacon.committeeSizes(endpoint, slot, toEpoch(slot, options.slotsPerEpoch))
      : new Map<number, number>();
    for (const duty of duties) {
      const parts = slotVotes.flatMap((vote) => {
        const offset = findOffset(vote, duty, sizes);
        return offset === null ? [] : [{ bits: vote.aggregation_bits, offset }];
      });
      voters.set(duty, (position) =>
        parts.some(({ bits, offset }) => isBitSet(bits, offset + position)),
      );
    }
  }
  return voters;
};

/** The highest slot of the block itself, if one of `indices` proposed it, or of a duty in it. */
export const findLastSigned = async (
  endpoint: Endpoint,
  options: {
    block: BeaconBlock;
    duties: readonly AttesterDuty[];
    indices: readonly number[];
    slotsPerEpoch: number;
  },
): Promise<number | null> => {
  const { block } = options;
  if (options.indices.includes(block.proposer_index)) return block.slot;
  const voters = await readVoters(endpoint, { ...options, blocks: [block] });
  const slots = [...voters]
    .filter(([duty, hasVoted]) => hasVoted(duty.validator_committee_index))
    .map(([{ slot }]) => slot);
  return slots.length === 0 ? null : Math.max(...slots);
};

/** `excused`: no block followed, or much of the committee is missing too, so a move would not help. */
export type SlotOutcome = 'signed' | 'missed' | 'excused';

const isCommitteeAbsent = (
  duty: AttesterDuty,
  hasVoted: (position: number) => boolean,
): boolean => {
  const size = duty.committee_length;
  if (size < minCommitteeSize) return false;
  const positions = Array.from({ length: size }, (_, position) => position);
  return positions.filter(hasVoted).length < (size * 2) / 3;
};

/** A gateway that hides the route with a 404 would otherwise look like a chain without blocks. */
export const requireHeadBlock = async (endpoint: Endpoint, head: number): Promise<void> => {
  if ((await beacon.block(endpoint, head)) !== null) return;
  throw new Error(`/eth/v2/beacon/blocks/${head}: it lacks the block of its head`);
};

/** What the next blocks show about the keys' duties of one slot. */
export const readSlotOutcome = async (
  endpoint: Endpoint,
  options: {
    slot: number;
    head: number;
    duties: readonly AttesterDuty[];
    indices: readonly number[];
    slotsPerEpoch: number;
  },
): Promise<SlotOutcome> => {
  const { slot, head } = options;
  const blocks: BeaconBlock[] = [];
  for (let next = slot + 1; next <= Math.min(head, slot + inclusionSlots); next += 1) {
    const block = await beacon.block(endpoint, next);
    if (block === null) continue;
    if ((await findLastSigned(endpoint, { ...options, block })) !== null) return 'signed';
    blocks.push(block);
  }
  if (blocks.length === 0) {
    await requireHeadBlock(endpoint, head);
    return 'excused';
  }
  const voters = await readVoters(endpoint, { ...options, blocks });
  return [...voters].every((entry) => isCommitteeAbsent(...entry)) ? 'excused' : 'missed';
};

/**
 * The keys whose votes for one slot are not in the next blocks. After a gap in the chain, the first
 * block that follows decides.
 */
export const readAbsentKeys = async (
  endpoint: Endpoint,
  options: { slot: number; head: number; duties: readonly AttesterDuty[]; slotsPerEpoch: number },
): Promise<number[]> => {
  const { slot, head, slotsPerEpoch } = options;
  let { duties } = options;
  let hasBlock = false;
  for (let next = slot + 1; next <= head && duties.length > 0; next += 1) {
    if (hasBlock && next > slot + inclusionSlots) break;
    const block = await beacon.block(endpoint, next);
    if (block === null) {
      if (!hasBlock && next === Math.min(head, slot + inclusionSlots))
        await requireHeadBlock(endpoint, head);
      continue;
    }
    hasBlock = true;
    const voters = await readVoters(endpoint, { blocks: [block], duties, slotsPerEpoch });
    duties = duties.filter((duty) => !voters.get(duty)?.(duty.validator_committee_index));
  }
  return duties.map((duty) => duty.validator_index);
};
