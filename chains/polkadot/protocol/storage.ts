import { Bytes, Twox128, Twox64Concat } from '@polkadot-api/substrate-bindings';
import { accountBytes, fromHex, readAccount, readCompact, splitList } from './scale.ts';

/** Substrate storage keys, and decoders for stored values and BABE digests. */

const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

export const storageKey = (pallet: string, item: string): string =>
  `0x${toHex(Twox128(Buffer.from(pallet)))}${toHex(Twox128(Buffer.from(item)))}`;

/** The key of one entry in a map whose hasher is Twox64Concat. */
export const entryKey = (map: string, key: Uint8Array): string =>
  `${map}${toHex(Twox64Concat(key))}`;

export const sessionIndex = storageKey('Session', 'CurrentIndex');
export const sessionValidators = storageKey('Session', 'Validators');
/** The validators that have offended in this era, with the severity. */
export const disabledValidators = storageKey('Session', 'DisabledValidators');
export const queuedKeys = storageKey('Session', 'QueuedKeys');
export const babeAuthorities = storageKey('Babe', 'Authorities');
export const grandpaAuthorities = storageKey('Grandpa', 'Authorities');
/** The first blocks of the previous session and of this one. */
export const epochStart = storageKey('Babe', 'EpochStart');
/** The keys that sign bitfields, in the order of `paraValidatorIndices`. */
export const paraValidatorKeys = storageKey('ParasShared', 'ActiveValidatorKeys');
/** The validators that owe bitfields, as positions in `Session.Validators`. Shuffled each session. */
export const paraValidatorIndices = storageKey('ParasShared', 'ActiveValidatorIndices');
/** Only where staking has moved to Asset Hub. */
export const eraFirstSession = storageKey('StakingAhClient', 'ValidatorSetAppliedAt');
/** Only where the chain does its own staking. */
export const activeEra = storageKey('Staking', 'ActiveEra');
/** The keys that the stash has set, whether or not they are active yet. */
export const nextKeys = (stash: string): string =>
  entryKey(storageKey('Session', 'NextKeys'), fromHex(stash));

/** The stash that has set this BABE key and not replaced it. */
export const babeKeyOwner = (babeKey: string): string => {
  const key = Buffer.from(babeKey.slice(2), 'hex');
  // The map's key is `(KeyTypeId, Vec<u8>)`.
  const encoded = Buffer.concat([Buffer.from('babe'), Bytes().enc(key)]);
  return entryKey(storageKey('Session', 'KeyOwner'), encoded);
};

/** Decodes `Vec<AccountId32>` to hex strings. @throws Error if it is malformed. */
export const decodeAccounts = (hex: string): string[] => {
  const bytes = fromHex(hex);
  return splitList(bytes, (width) => width === accountBytes).map((at) => readAccount(bytes, at));
};

/** Decodes `Vec<u32>`. @throws Error if it is malformed. */
export const decodeIndices = (hex: string): number[] => {
  const bytes = fromHex(hex);
  return splitList(bytes, (width) => width === 4).map((at) => bytes.readUInt32LE(at));
};

/** Decodes a `u32`. The chain does not store a default value. @throws Error if it is malformed. */
export const decodeNumber = (hex: string | null): number => {
  const bytes = fromHex(hex ?? '0x00000000');
  if (bytes.length !== 4) throw new Error(`${bytes.length} bytes are not a 32-bit number`);
  return bytes.readUInt32LE();
};

/** The index in `Staking.ActiveEra`, which precedes the era's start time. */
export const decodeEra = (hex: string): number => decodeNumber(hex.slice(0, 10));

export const decodeEpochStart = (hex: string): { start: number; blocks: number } => {
  const start = decodeNumber(`0x${hex.slice(10)}`);
  return { start, blocks: start - decodeNumber(hex.slice(0, 10)) };
};

/** The keys of BABE's or GRANDPA's authorities, each of which is followed by an 8-byte weight. */
export const decodeAuthorities = (hex: string): string[] => {
  const bytes = fromHex(hex);
  const offsets = splitList(bytes, (width) => width === accountBytes + 8);
  return offsets.map((at) => readAccount(bytes, at));
};

/** Each stash in `Session.QueuedKeys` with its session keys, which are in hex without `0x`. */
export const decodeQueuedKeys = (hex: string | null): ReadonlyMap<string, string> => {
  if (hex === null) throw new Error('the chain shows no next session');
  const bytes = fromHex(hex);
  // The runtime decides which keys a validator has, but all have the same.
  const offsets = splitList(bytes, (width) => width > accountBytes);
  return new Map(
    offsets.map((at, index) => [
      readAccount(bytes, at),
      bytes.toString('hex', at + accountBytes, offsets[index + 1]),
    ]),
  );
};

/** Severity is in parts per billion. */
const maxSeverity = 1_000_000_000;

/**
 * The severity of the offence for which the validator at this index is disabled, as a fraction in
 * [0, 1]. It is 0 for an offence that is not slashed, and 1 for older runtimes, which list only
 * indices. Null if the validator is not disabled, and undefined if the list has an unknown format.
 */
export const findSeverity = (hex: string, index: number): number | null | undefined => {
  const bytes = fromHex(hex);
  const { value: count, at } = readCompact(bytes);
  if (count === 0 && at === bytes.length) return null;
  const width = (bytes.length - at) / count;
  if (width !== 4 && width !== 8) return undefined;
  for (let offset = at; offset < bytes.length; offset += width) {
    if (bytes.readUInt32LE(offset) !== index) continue;
    return width === 4 ? 1 : Math.min(1, bytes.readUInt32LE(offset + 4) / maxSeverity);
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
    const { value, at } = readCompact(bytes.subarray(5));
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
