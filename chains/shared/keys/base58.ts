import { base58 as library } from '@scure/base';

/**
 * Base58, as Bitcoin, Solana and NEAR encode keys. It has no checksum, so the caller must check the
 * length.
 */

/** No key is longer than this. */
const maxLength = 200;

export const base58 = (bytes: Uint8Array): string => library.encode(Uint8Array.from(bytes));

/** @throws RangeError when it is not base58. */
export const fromBase58 = (text: string): Buffer => {
  if (text.length > maxLength) throw new RangeError('too long for a key');
  try {
    return Buffer.from(library.decode(text));
  } catch (cause) {
    throw new RangeError('no base58', { cause });
  }
};
