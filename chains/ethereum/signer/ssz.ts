import { createHash } from 'node:crypto';

/**
 * As much of SSZ (the consensus specification's simple serialize) as the duties of a validator
 * need: roots of what is signed.
 */

const chunkBytes = 32;

const sha256 = (a: Uint8Array, b: Uint8Array): Buffer =>
  createHash('sha256').update(a).update(b).digest();

const zeroes: Buffer[] = [Buffer.alloc(chunkBytes)];
const zeroAt = (depth: number): Buffer => {
  for (let at = zeroes.length; at <= depth; at += 1) {
    zeroes.push(sha256(zeroAt(at - 1), zeroAt(at - 1)));
  }
  return zeroes[depth] ?? Buffer.alloc(chunkBytes);
};

/** Root of the binary tree over these chunks, filled up with zeroes to `limit` leaves. */
export const merkleize = (chunks: readonly Uint8Array[], limit: number = chunks.length): Buffer => {
  if (chunks.length > limit) {
    throw new RangeError(`${chunks.length} chunks do not fit into ${limit}`);
  }
  const depth = Math.ceil(Math.log2(Math.max(limit, 1)));
  let layer: Uint8Array[] = [...chunks];
  for (let level = 0; level < depth; level += 1) {
    const next: Uint8Array[] = [];
    for (let at = 0; at < layer.length; at += 2) {
      next.push(sha256(layer[at] ?? zeroAt(level), layer[at + 1] ?? zeroAt(level)));
    }
    layer = next;
  }
  return Buffer.from(layer[0] ?? zeroAt(depth));
};

/** The bytes in chunks of 32, the last one filled up with zeroes. */
const chunked = (bytes: Uint8Array): Buffer[] => {
  const chunks: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    const chunk = Buffer.alloc(chunkBytes);
    chunk.set(bytes.subarray(at, at + chunkBytes));
    chunks.push(chunk);
  }
  return chunks;
};

export const bytesOf = (hex: string): Buffer => Buffer.from(hex.replace(/^0x/, ''), 'hex');
export const hexOf = (bytes: Uint8Array): string => `0x${Buffer.from(bytes).toString('hex')}`;

/** Root of a byte vector; also of a bit vector. */
export const vectorRoot = (hex: string): Buffer => merkleize(chunked(bytesOf(hex)));

export const uint64Root = (value: string | number | bigint): Buffer => {
  const chunk = Buffer.alloc(chunkBytes);
  chunk.writeBigUInt64LE(BigInt(value));
  return chunk;
};

export const uint256Root = (value: string): Buffer =>
  bytesOf(
    BigInt(value)
      .toString(16)
      .padStart(chunkBytes * 2, '0'),
  ).reverse();

/**
 * The chunks of a bit list, and its length. Its highest set bit tells where it ends.
 * @throws RangeError when there is none, or it is too long.
 */
const bitsOf = (hex: string, limitBits: number): { chunks: Buffer[]; length: number } => {
  const bytes = bytesOf(hex);
  const last = bytes.at(-1) ?? 0;
  if (last === 0) throw new RangeError('a bit list without its end');
  const endBit = 31 - Math.clz32(last);
  const length = (bytes.length - 1) * 8 + endBit;
  if (length > limitBits) {
    throw new RangeError(`a bit list of ${length} bits, expected at most ${limitBits}`);
  }
  bytes[bytes.length - 1] = last & ~(1 << endBit);
  return { chunks: chunked(bytes.subarray(0, Math.ceil(length / 8))), length };
};

/** Root of a bit list with room for `limitBits`. @throws RangeError as `bitsOf`. */
export const bitlistRoot = (hex: string, limitBits: number): Buffer => {
  const { chunks, length } = bitsOf(hex, limitBits);
  return sha256(merkleize(chunks, Math.ceil(limitBits / (chunkBytes * 8))), uint64Root(length));
};

export const byteListRoot = (hex: string, limitBytes: number): Buffer => {
  const bytes = bytesOf(hex);
  return sha256(
    merkleize(chunked(bytes), Math.ceil(limitBytes / chunkBytes)),
    uint64Root(bytes.length),
  );
};

/** EIP-7916: trees of 1, 4, 16, … leaves, each beside the root of those that follow. */
const progressive = (chunks: readonly Uint8Array[], leaves = 1): Buffer =>
  chunks.length === 0
    ? zeroAt(0)
    : sha256(
        merkleize(chunks.slice(0, leaves), leaves),
        progressive(chunks.slice(leaves), leaves * 4),
      );

/** Root of a progressive list, from the roots of its members. */
export const progressiveListRoot = (roots: readonly Uint8Array[]): Buffer =>
  sha256(progressive(roots), uint64Root(roots.length));

export const progressiveBytesRoot = (hex: string): Buffer => {
  const bytes = bytesOf(hex);
  return sha256(progressive(chunked(bytes)), uint64Root(bytes.length));
};

/** @throws RangeError as `bitsOf`. */
export const progressiveBitlistRoot = (hex: string, limitBits: number): Buffer => {
  const { chunks, length } = bitsOf(hex, limitBits);
  return sha256(progressive(chunks), uint64Root(length));
};

/** EIP-7495, for a container whose fields are all active. */
export const progressiveContainerRoot = (...fields: readonly Uint8Array[]): Buffer =>
  sha256(progressive(fields), uint64Root(2n ** BigInt(fields.length) - 1n));

/** Root of a container: of the roots of its fields, in their order. */
export const containerRoot = (...fields: readonly Uint8Array[]): Buffer => merkleize(fields);
