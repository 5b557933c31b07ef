/** The parts of SCALE, Substrate's encoding, that several decoders need. */

/** @throws Error unless it is `0x` and whole bytes. */
export const fromHex = (hex: string): Buffer => {
  const bytes = Buffer.from(hex.slice(2), 'hex');
  // Node stops at the first invalid digit.
  if (!hex.startsWith('0x') || hex.length !== 2 + bytes.length * 2) {
    throw new Error('not hexadecimal');
  }
  return bytes;
};

/**
 * Decodes the compact integer at `offset`. `at` is the offset after it. Null if it is truncated, or
 * has the big-integer form, which no valid length needs.
 */
export const findCompact = (bytes: Buffer, offset = 0): { value: number; at: number } | null => {
  const mode = (bytes[offset] ?? 3) & 3;
  const at = offset + 2 ** mode;
  if (mode === 3 || bytes.length < at) return null;
  return { value: bytes.readUIntLE(offset, at - offset) >>> 2, at };
};

/** @throws Error where `findCompact` returns null. */
export const readCompact = (bytes: Buffer, offset = 0): { value: number; at: number } => {
  const compact = findCompact(bytes, offset);
  if (compact === null) throw new Error('not a compact number');
  return compact;
};

/**
 * Splits a `Vec` whose items all have the same width.
 * @returns the offset of each item.
 * @throws Error if the bytes are not such a list, or its width is not accepted.
 */
export const splitList = (bytes: Buffer, acceptsWidth: (width: number) => boolean): number[] => {
  const { value: count, at } = readCompact(bytes);
  if (count === 0 && bytes.length === at) return [];
  const width = (bytes.length - at) / count;
  if (!Number.isInteger(width) || !acceptsWidth(width)) {
    throw new Error(`${bytes.length - at} bytes are not a list of ${count} items`);
  }
  return Array.from({ length: count }, (_, index) => at + index * width);
};

export const accountBytes = 32;

export const readAccount = (bytes: Buffer, offset: number): string =>
  `0x${bytes.toString('hex', offset, offset + accountBytes)}`;
