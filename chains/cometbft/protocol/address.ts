import { bech32 } from '@scure/base';

/** The bytes of a bech32 address in upper-case hex, whatever its prefix. Null if it is not one. */
export const decodeAddress = (text: string): { prefix: string; hex: string } | null => {
  const decoded = bech32.decodeUnsafe(text, 200);
  const bytes = decoded && bech32.fromWordsUnsafe(decoded.words);
  return decoded && bytes
    ? { prefix: decoded.prefix, hex: Buffer.from(bytes).toString('hex').toUpperCase() }
    : null;
};

export const encodeAddress = ({ prefix, hex }: { prefix: string; hex: string }): string =>
  bech32.encode(prefix, bech32.toWords(Buffer.from(hex, 'hex')), 200);

const checksumLength = 6;

/** What all bech32 forms of an address have in common. The text is not validated. */
export const getDataPart = (text: string): string =>
  text.slice(text.lastIndexOf('1') + 1, -checksumLength).toLowerCase();
