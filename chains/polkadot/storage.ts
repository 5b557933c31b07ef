import { Bytes, compactNumber, Twox128, Twox64Concat } from '@polkadot-api/substrate-bindings';

/**
 * Where Substrate keeps what, and how it is read: storage keys (twox128, twox64-concat), compact
 * numbers, BABE digests.
 */

const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const plain = (pallet: string, item: string): string =>
  `0x${toHex(Twox128(Buffer.from(pallet)))}${toHex(Twox128(Buffer.from(item)))}`;

export const sessionValidators = plain('Session', 'Validators');
/** Who has offended in this era, with how severe it was. */
export const disabledValidators = plain('Session', 'DisabledValidators');
export const queuedKeys = plain('Session', 'QueuedKeys');
export const babeAuthorities = plain('Babe', 'Authorities');
/** The keys that the stash has set, whether they count already or not. */
export const nextKeysOf = (stash: string): string => {
  const account = Buffer.from(stash.slice(2), 'hex');
  return `${plain('Session', 'NextKeys')}${toHex(Twox64Concat(account))}`;
};

/** The stash that has set this BABE key and has not replaced it. */
export const babeKeyOwner = (babeKey: string): string => {
  const key = Buffer.from(babeKey.slice(2), 'hex');
  // The map's key is `(KeyTypeId, Vec<u8>)`.
  const encoded = Buffer.concat([Buffer.from('babe'), Bytes().enc(key)]);
  return `${plain('Session', 'KeyOwner')}${toHex(Twox64Concat(encoded))}`;
};

const bytesOf = (hex: string): Buffer => {
  if (!/^0x([0-9a-f]{2})*$/.test(hex)) throw new Error('not hexadecimal');
  return Buffer.from(hex.slice(2), 'hex');
};

/**
 * Decodes the SCALE compact integer at the start of `bytes`. `at` is the offset after it.
 * @throws Error if it is truncated, or has the big-integer form, which no valid length needs.
 */
const compact = (bytes: Buffer): { value: number; at: number } => {
  const mode = (bytes.at(0) ?? 3) & 3;
  const at = 2 ** mode;
  if (mode === 3 || bytes.length < at) throw new Error('no compact number');
  // A copy, because the decoder ignores a view's offset and reads the underlying buffer.
  return { value: compactNumber.dec(Uint8Array.from(bytes.subarray(0, at))), at };
};

const maxValidators = 10_000;

/** `Vec<AccountId32>`, each in hexadecimal. @throws Error when it is none. */
export const accountsOf = (hex: string): string[] => {
  const bytes = bytesOf(hex);
  const { value, at } = compact(bytes);
  if (value > maxValidators || bytes.length !== at + value * 32) {
    throw new Error('no list of accounts');
  }
  return Array.from(
    { length: value },
    (_, index) => `0x${bytes.toString('hex', at + index * 32, at + index * 32 + 32)}`,
  );
};

/** The position of a key in `Babe.Authorities`, where each has 32 bytes and a weight of 8. */
export const authorityIndex = (hex: string, babeKey: string): number | null => {
  const bytes = bytesOf(hex);
  const offset = bytes.indexOf(bytesOf(babeKey));
  return offset === -1 ? null : (offset - compact(bytes).at) / 40;
};

/** The account that precedes these keys in `Session.QueuedKeys`. */
export const queuedOwner = (hex: string, sessionKeys: string): string | null => {
  const bytes = bytesOf(hex);
  const offset = bytes.indexOf(bytesOf(sessionKeys));
  return offset === -1 ? null : `0x${bytes.toString('hex', offset - 32, offset)}`;
};

/** Of a billion. */
const wholeSeverity = 1_000_000_000;

/**
 * How severe the offence was for which the validator of this index is disabled: a share above 0 up
 * to 1; 1 where the chain does not say (older runtimes list indices alone). Null when it is not
 * disabled, for nothing that is slashed, or the list is of a form that is not known.
 */
export const severityIn = (hex: string, index: number): number | null => {
  const bytes = bytesOf(hex);
  const { value: count, at } = compact(bytes);
  const width = count === 0 ? 0 : (bytes.length - at) / count;
  if (width !== 4 && width !== 8) return null;
  for (let from = at; from < bytes.length; from += width) {
    if (bytes.readUInt32LE(from) !== index) continue;
    const severity = width === 4 ? 1 : Math.min(1, bytes.readUInt32LE(from + 4) / wholeSeverity);
    return severity === 0 ? null : severity;
  }
  return null;
};

const preRuntime = 6;

/**
 * Which authority authored the block, by the BABE digest of its header; null when it has none.
 * @throws Error when it cannot be read.
 */
export const authorityIn = (logs: readonly string[]): number | null => {
  for (const log of logs) {
    const bytes = bytesOf(log);
    if (bytes.at(0) !== preRuntime || bytes.toString('latin1', 1, 5) !== 'BABE') continue;
    const { value, at } = compact(bytes.subarray(5));
    const data = bytes.subarray(5 + at);
    // 1 primary, 2 secondary plain, 3 secondary with VRF; each then has the index of the authority
    // and the slot.
    if (data.length !== value || value < 13 || ![1, 2, 3].includes(data.readUInt8(0))) {
      throw new Error('no BABE digest');
    }
    return data.readUInt32LE(1);
  }
  return null;
};
