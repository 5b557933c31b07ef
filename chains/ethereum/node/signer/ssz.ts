import { createHash } from 'node:crypto';

/**
 * The parts of SSZ (the consensus specification's Simple Serialize) that a validator's duties need:
 * the roots of signed objects.
 */

const chunkBytes = 32;

const sha256 = (a: Uint8Array, b: Uint8Array): Buffer =>
  createHash('sha256').update(a).update(b).digest();

const zeroes: Buffer[] = [Buffer.alloc(chunkBytes)];
const zeroRoot = (depth: number): Buffer => {
  for (let level = zeroes.length; level <= depth; level += 1) {
    zeroes.push(sha256(zeroRoot(level - 1), zeroRoot(level - 1)));
  }
  return zeroes[depth] ?? Buffer.alloc(chunkBytes);
};

/** Root of the binary tree over these chunks, padded with zeroes to `limit` leaves. */
export const merkleize = (chunks: readonly Uint8Array[], limit: number = chunks.length): Buffer => {
  if (chunks.length > limit) {
    throw new RangeError(`${chunks.length} chunks do not fit into ${limit}`);
  }
  const depth = Math.ceil(Math.log2(Math.max(limit, 1)));
  let layer: Uint8Array[] = [...chunks];
  for (let level = 0; level < depth; level += 1) {
    const next: Uint8Array[] = [];
    for (let index = 0; index < layer.length; index += 2) {
      next.push(sha256(layer[index] ?? zeroRoot(level), layer[index + 1] ?? zeroRoot(level)));
    }
    layer = next;
  }
  return Buffer.from(layer[0] ?? zeroRoot(depth));
};

/** Splits bytes into chunks of 32, and pads the last with zeroes. */
const toChunks = (bytes: Uint8Array): Buffer[] => {
  const chunks: Buffer[] = [];
  for (let offset = 0; offset < bytes.length; offset += chunkBytes) {
    const chunk = Buffer.alloc(chunkBytes);
    chunk.set(bytes.subarray(offset, offset + chunkBytes));
    chunks.push(chunk);
  }
  return chunks;
};

export const fromHex = (hex: string): Buffer => Buffer.from(hex.replace(/^0x/, ''), 'hex');
export const toHex = (bytes: Uint8Array): string => `0x${Buffer.from(bytes).toString('hex')}`;

/** Root of a byte vector or a bit vector. */
export const vectorRoot = (hex: string): Buffer => merkleize(toChunks(fromHex(hex)));

export const uint64Root = (value: string | number | bigint): Buffer => {
  const chunk = Buffer.alloc(chunkBytes);
  chunk.writeBigUInt64LE(BigInt(value));
  return chunk;
};

export const uint256Root = (value: string): Buffer =>
  fromHex(
    BigInt(value)
      .toString(16)
      .padStart(chunkBytes * 2, '0'),
  ).reverse();

/**
 * The chunks and length of a bit list. Its highest set bit marks the end.
 * @throws RangeError if that bit is missing, or the list is too long.
 */
const parseBitlist = (hex: string, limitBits: number): { chunks: Buffer[]; length: number } => {
  const bytes = fromHex(hex);
  const last = bytes.at(-1) ?? 0;
  if (last === 0) throw new RangeError('a bit list without its terminating bit');
  const endBit = 31 - Math.clz32(last);
  const length = (bytes.length - 1) * 8 + endBit;
  if (length > limitBits) {
    throw new RangeError(`a bit list of ${length} bits, expected at most ${limitBits}`);
  }
  bytes[bytes.length - 1] = last & ~(1 << endBit);
  return { chunks: toChunks(bytes.subarray(0, Math.ceil(length / 8))), length };
};

/** Root of a bit list with capacity `limitBits`. @throws RangeError like `parseBitlist`. */
export const bitlistRoot = (hex: string, limitBits: number): Buffer => {
  const { chunks, length } = parseBitlist(hex, limitBits);
  return sha256(merkleize(chunks, Math.ceil(limitBits / (chunkBytes * 8))), uint64Root(length));
};

export const byteListRoot = (hex: string, limitBytes: number): Buffer => {
  const bytes = fromHex(hex);
  return sha256(
    merkleize(toChunks(bytes), Math.ceil(limitBytes / chunkBytes)),
    uint64Root(bytes.length),
  );
};

/** EIP-7916: trees of 1, 4, 16, … leaves, each beside the root of those that follow. */
const progressive = (chunks: readonly Uint8Array[], leaves = 1): Buffer =>
  chunks.length === 0
    ? zeroRoot(0)
    : sha256(
        merkleize(chunks.slice(0, leaves), leaves),
        progressive(chunks.slice(leaves), leaves * 4),
      );

/** Root of a progressive list, from the roots of its members. */
export const progressiveListRoot = (roots: readonly Uint8Array[]): Buffer =>
  sha256(progressive(roots), uint64Root(roots.length));

export const progressiveBytesRoot = (hex: string): Buffer => {
  const bytes = fromHex(hex);
  return sha256(progressive(toChunks(bytes)), uint64Root(bytes.length));
};

/** @throws RangeError like `parseBitlist`. */
export const progressiveBitlistRoot = (hex: string, limitBits: number): Buffer => {
  const { chunks, length } = parseBitlist(hex, limitBits);
  return sha256(progressive(chunks), uint64Root(length));
};

/** EIP-7495, for a container whose fields are all active. */
export const progressiveContainerRoot = (...fields: readonly Uint8Array[]): Buffer =>
  sha256(progressive(fields), uint64Root(2n ** BigInt(fields.length) - 1n));

/** Root of a container, from the roots of its fields in order. */
export const containerRoot = (...fields: readonly Uint8Array[]): Buffer => merkleize(fields);
