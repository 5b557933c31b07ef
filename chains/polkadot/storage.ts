import { Bytes, compactNumber, Twox128, Twox64Concat } from '@polkadot-api/substrate-bindings';

/** Substrate storage keys, and decoders for stored values and BABE digests. */

const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const storageKey = (pallet: string, item: string): string =>
  `0x${toHex(Twox128(Buffer.from(pallet)))}${toHex(Twox128(Buffer.from(item)))}`;

export const sessionValidators = storageKey('Session', 'Validators');
/** The validators that have offended in this era, with the severity. */
export const disabledValidators = storageKey('Session', 'DisabledValidators');
export const queuedKeys = storageKey('Session', 'QueuedKeys');
export const babeAuthorities = storageKey('Babe', 'Authorities');
/** The keys that the stash has set, whether or not they are active yet. */
export const nextKeys = (stash: string): string => {
  const account = Buffer.from(stash.slice(2), 'hex');
  return `${storageKey('Session', 'NextKeys')}${toHex(Twox64Concat(account))}`;
};

/** The stash that has set this BABE key and not replaced it. */
export const babeKeyOwner = (babeKey: string): string => {
  const key = Buffer.from(babeKey.slice(2), 'hex');
  // The map's key is `(KeyTypeId, Vec<u8>)`.
  const encoded = Buffer.concat([Buffer.from('babe'), Bytes().enc(key)]);
  return `${storageKey('Session', 'KeyOwner')}${toHex(Twox64Concat(encoded))}`;
};

const fromHex = (hex: string): Buffer => {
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

/** Decodes `Vec<AccountId32>` to hex strings. @throws Error if it is malformed. */
export const decodeAccounts = (hex: string): string[] => {
  const bytes = fromHex(hex);
  const { value, at } = compact(bytes);
  if (value > maxValidators || bytes.length !== at + value * 32) {
    throw new Error('no list of accounts');
  }
  return Array.from(
    { length: value },
    (_, index) => `0x${bytes.toString('hex', at + index * 32, at + index * 32 + 32)}`,
  );
};

/**
 * The index of a key in `Babe.Authorities`, where each entry has a 32-byte key and an 8-byte
 * weight.
 */
export const findAuthorityIndex = (hex: string, babeKey: string): number | null => {
  const bytes = fromHex(hex);
  const offset = bytes.indexOf(fromHex(babeKey));
  return offset === -1 ? null : (offset - compact(bytes).at) / 40;
};

/** The account that precedes these keys in `Session.QueuedKeys`. */
export const findQueuedOwner = (hex: string, sessionKeys: string): string | null => {
  const bytes = fromHex(hex);
  const offset = bytes.indexOf(fromHex(sessionKeys));
  return offset === -1 ? null : `0x${bytes.toString('hex', offset - 32, offset)}`;
};

/** Severity is in parts per billion. */
const maxSeverity = 1_000_000_000;

/**
 * The severity of the offence for which the validator at this index is disabled, as a fraction in
 * (0, 1]. It is 1 for older runtimes, which list only indices. Null if the validator is not
 * disabled, the offence is not slashed, or the list has an unknown format.
 */
export const findSeverity = (hex: string, index: number): number | null => {
  const bytes = fromHex(hex);
  const { value: count, at } = compact(bytes);
  const width = count === 0 ? 0 : (bytes.length - at) / count;
  if (width !== 4 && width !== 8) return null;
  for (let offset = at; offset < bytes.length; offset += width) {
    if (bytes.readUInt32LE(offset) !== index) continue;
    const severity = width === 4 ? 1 : Math.min(1, bytes.readUInt32LE(offset + 4) / maxSeverity);
    return severity === 0 ? null : severity;
  }
  return null;
};

const preRuntime = 6;

/**
 * The index of the block's author, from the BABE digest in its header; null if there is no such
 * digest.
 * @throws Error if the digest is malformed.
 */
export const findAuthorIndex = (logs: readonly string[]): number | null => {
  for (const log of logs) {
    const bytes = fromHex(log);
    if (bytes.at(0) !== preRuntime || bytes.toString('latin1', 1, 5) !== 'BABE') continue;
    const { value, at } = compact(bytes.subarray(5));
    const data = bytes.subarray(5 + at);
    // 1 is primary, 2 secondary plain, and 3 secondary with VRF. Each is followed by the
    // authority's index and the slot.
    if (data.length !== value || value < 13 || ![1, 2, 3].includes(data.readUInt8(0))) {
      throw new Error('no BABE digest');
    }
    return data.readUInt32LE(1);
  }
  return null;
};
