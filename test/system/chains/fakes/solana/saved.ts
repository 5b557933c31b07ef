import { createHash, sign } from 'node:crypto';
import { fromBase58 } from '../../../../../chains/shared/keys/base58.ts';
import type { Pair } from './pair.ts';

/** The files in which a validator saves its votes. */

const u64 = (value: number): Buffer => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes;
};

const framed = (identity: Pair, version: number, rest: Buffer): Buffer => {
  const data = Buffer.concat([fromBase58(identity.address), rest]);
  const signature = sign(null, data, identity.privateKey);
  return Buffer.concat([Buffer.from([version, 0, 0, 0]), signature, u64(data.length), data]);
};

/** `SavedTowerVersions::Current`, with only the last vote in place of a full tower. */
export const buildTower = (identity: Pair, slot: number): Buffer => framed(identity, 1, u64(slot));

const list = (entries: readonly Buffer[]): Buffer =>
  Buffer.concat([u64(entries.length), ...entries]);
const blockId = (slot: number): Buffer =>
  Buffer.concat([u64(slot), createHash('sha256').update(String(slot)).digest()]);
const vote = (tag: number, buffer: Buffer): Buffer =>
  Buffer.concat([Buffer.from([tag]), buffer, Buffer.alloc(2)]);

/**
 * agave-votor's `VoteHistory`, field by field: one vote to notarize and one to finalize for each of
 * the `count` slots up to `last`. Each set has its own order, like a hash table.
 */
export const buildVoteHistory = (identity: Pair, last: number, count = 3): Buffer => {
  const slots = Array.from({ length: count }, (_, index) => last - index);
  const set = (name: string, slots: readonly number[], entry: (slot: number) => Buffer): Buffer =>
    list(
      slots
        .map((slot) => ({ slot, place: createHash('sha256').update(`${name} ${slot}`).digest() }))
        .toSorted((item, other) => item.place.compare(other.place))
        .map(({ slot }) => entry(slot)),
    );
  const fields = [
    set('voted', slots, u64),
    set('voted_notar', slots, blockId),
    // voted_notar_fallback, voted_skip_fallback, skipped.
    list([]),
    list([]),
    list([]),
    set('its_over', slots, u64),
    set('votes_cast', slots, (slot) =>
      Buffer.concat([u64(slot), list([vote(1, blockId(slot)), vote(2, u64(slot))])]),
    ),
    set('notarized_blocks', slots, blockId),
    set(
      'parent_ready_slots',
      slots.filter((slot) => slot % 4 === 0),
      (slot) => Buffer.concat([u64(slot), list([blockId(slot - 1)])]),
    ),
    u64(last - count + 1),
  ];
  return framed(identity, 0, Buffer.concat(fields));
};

/** Works only for a file that this module wrote. */
export const readLastVote = (saved: Buffer): number => {
  const first = Number(saved.readBigUInt64LE(4 + 64 + 8 + 32));
  const isTower = saved.readUInt32LE(0) === 1;
  // A history begins with the number of its slots, and ends with its root.
  return isTower ? first : Number(saved.readBigUInt64LE(saved.length - 8)) + first - 1;
};
