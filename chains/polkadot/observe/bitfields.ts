import { findCompact, fromHex } from '../protocol/scale.ts';

/**
 * Decodes who signed the availability bitfields of a relay block. They are the first field of the
 * inherent `ParaInherent.enter`:
 *
 *     length | version | pallet | call 0 | count | (bit count, bits, u32 index, signature)… | …
 *
 * The runtime rejects a block with an invalid signature, so a finalized block needs no verification.
 */

/** Inherents precede transactions. This one follows the timestamp on every known runtime. */
const maxInherents = 3;
/** Formats 4 and 5 without the bits that mark a signed or general transaction. */
const bareVersions: readonly (number | undefined)[] = [4, 5];
const enterCall = 0;
const indexBytes = 4;
const signatureBytes = 64;
/** The lists of candidates and disputes follow, and then the parent's header with its three hashes. */
const minTailBytes = 100;
/** Enough for 2,000 bitfields of 500 cores. The rest may be megabytes of parachain code. */
const maxPrefixBytes = 270_000;

/** Null if this is another call. */
const decodeSigners = (extrinsic: string, validatorCount: number): Set<number> | null => {
  const bytes = fromHex(extrinsic.slice(0, 2 + 2 * maxPrefixBytes));
  const start = findCompact(bytes)?.at;
  if (start === undefined) return null;
  if (!bareVersions.includes(bytes[start]) || bytes[start + 2] !== enterCall) return null;
  const count = findCompact(bytes, start + 3);
  if (count === null) return null;
  const cores = findCompact(bytes, count.at)?.value;
  const signers = new Set<number>();
  let offset = count.at;
  let previous = -1;
  while (signers.size < count.value) {
    const bits = findCompact(bytes, offset);
    if (bits === null || bits.value !== cores) return null;
    const indexAt = bits.at + Math.ceil(bits.value / 8);
    offset = indexAt + indexBytes + signatureBytes;
    if (offset > bytes.length) return null;
    const index = bytes.readUInt32LE(indexAt);
    if (index <= previous || index >= validatorCount) return null;
    signers.add(index);
    previous = index;
  }
  return bytes.length - offset >= minTailBytes ? signers : null;
};

/**
 * The pallet's index differs between runtimes, and the metadata that names it is half a megabyte.
 * So the call is recognized by what the runtime enforces: bitfields of equal length, in ascending
 * order of validators.
 * @returns positions in `ParasShared.ActiveValidatorIndices` of the block's parent.
 * @throws Error if the block has no such call.
 */
export const findBitfieldSigners = (
  extrinsics: readonly string[],
  validatorCount: number,
): ReadonlySet<number> => {
  for (const extrinsic of extrinsics.slice(0, maxInherents)) {
    const signers = decodeSigners(extrinsic, validatorCount);
    if (signers) return signers;
  }
  throw new Error('the block has no availability bitfields in a format that Baton knows');
};
