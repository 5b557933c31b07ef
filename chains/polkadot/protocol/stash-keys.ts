import { Bytes, Option, Tuple, Vector } from '@polkadot-api/substrate-bindings';
import * as z from 'zod';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import type { RpcCall } from '../../shared/rpc/rpc.ts';
import { fetchBlockHash, fetchFinalizedHash, fetchHeader, fetchStorage } from './node-rpc.ts';
import { fromHex } from './scale.ts';
import * as storage from './storage.ts';

/** Reads which session keys the chain expects of a stash, now and later. */

/** A key's type and public key, as in `babe:0x12…`. */
export type KeyName = string;

export const getPublicKey = (name: KeyName): string => name.slice(5);

interface SessionKeys {
  readonly session: number;
  /** Empty if the stash is not in this session's set. */
  readonly active: readonly KeyName[];
  /** For the next session. Empty if the stash is not in its set. */
  readonly queued: readonly KeyName[];
  /** The session's first block, and the length of the one before. Null in the first session. */
  readonly schedule: { readonly start: number; readonly blocks: number } | null;
}

export interface StashKeys extends SessionKeys {
  readonly height: number;
  /** Active at the finalized head. GRANDPA uses them until the session's first block is final. */
  readonly finalizing: readonly KeyName[];
  /** The last that the stash has set. */
  readonly next: readonly KeyName[];
}

/** The active keys, or for a waiting validator those with which it will enter the set. */
export const listEffective = ({ active, queued, next }: StashKeys): readonly KeyName[] =>
  [active, queued].find((keys) => keys.length > 0) ?? next;

/** A node needs all of these to do the validator's duties, and signs something with any of them. */
export const listCurrent = (keys: StashKeys): KeyName[] => [
  ...new Set([...keys.finalizing, ...listEffective(keys)]),
];

export const listRegistered = (keys: StashKeys): KeyName[] => [
  ...new Set([...listCurrent(keys), ...keys.queued, ...keys.next]),
];

/** Those of these keys that the node's keystore has. @throws RpcRefused without the unsafe RPC. */
export const fetchOwned = async (
  call: RpcCall,
  { url, keys }: { readonly url: string; readonly keys: readonly KeyName[] },
  signal: AbortSignal,
): Promise<ReadonlySet<KeyName>> => {
  const replies = await Promise.all(
    keys.map((name) =>
      call(
        url,
        { method: 'author_hasKey', params: [getPublicKey(name), name.slice(0, 4)] },
        signal,
      ),
    ),
  );
  return new Set(keys.filter((_, index) => z.boolean().parse(replies[index])));
};

type ReadStorage = (key: string) => Promise<string | null>;

/**
 * The session pallet does not store the active keys. BABE, GRANDPA and the parachains each list
 * their own, by the validator's position. Only BABE's list exists on every chain.
 */
export const readActiveKeys = async (read: ReadStorage, stash: string): Promise<KeyName[]> => {
  const [validators, babe, grandpa, paraIndices, paraKeys] = await Promise.all([
    read(storage.sessionValidators),
    read(storage.babeAuthorities),
    read(storage.grandpaAuthorities),
    read(storage.paraValidatorIndices),
    read(storage.paraValidatorKeys),
  ]);
  if (validators === null || babe === null) throw new Error('the chain has no validator set');
  const index = storage.decodeAccounts(validators).indexOf(stash);
  if (index === -1) return [];
  const paraIndex = storage.decodeIndices(paraIndices ?? '0x00').indexOf(index);
  const keys = {
    babe: storage.decodeAuthorities(babe)[index],
    gran: storage.decodeAuthorities(grandpa ?? '0x00')[index],
    para: storage.decodeAccounts(paraKeys ?? '0x00')[paraIndex],
  };
  if (keys.babe === undefined) throw new Error(`the chain has no BABE authority ${index}`);
  return Object.entries(keys).flatMap(([type, key]) => (key ? [`${type}:${key}`] : []));
};

/** The keys of Polkadot and Kusama in their order, with their lengths. */
const relayKeyBytes = { gran: 32, babe: 32, para: 32, asgn: 32, audi: 32, beef: 33 };

/** For public endpoints, which may refuse runtime calls. Null for keys of another length. */
export const splitRelayKeys = (joined: string): KeyName[] | null => {
  const bytes = fromHex(joined);
  let end = 0;
  const keys = Object.entries(relayKeyBytes).map(([type, length]) => {
    end += length;
    return `${type}:0x${bytes.toString('hex', end - length, end)}`;
  });
  return end === bytes.length ? keys : null;
};

const decodedKeys = Option(Vector(Tuple(Bytes(), Bytes(4))));
const toHex = (bytes: Uint8Array): string => `0x${Buffer.from(bytes).toString('hex')}`;

/** Reads one endpoint. A session's lists are about 400 kB, so it keeps what it has found in them. */
export class StashKeysReader {
  readonly #call: RpcCall;
  readonly #stash: string;
  readonly #isPublic: boolean;
  /** Apart, because a fork can still replace a session whose first block is not final. */
  readonly #sessions: { finalized?: SessionKeys; best?: SessionKeys } = {};
  #lastSplit: { readonly joined: string; readonly keys: KeyName[] } | null = null;

  constructor(call: RpcCall, stash: string, { isPublic = false } = {}) {
    this.#isPublic = isPublic;
    this.#call = call;
    this.#stash = stash;
  }

  /** @throws Error if anything cannot be read. */
  async read(url: string, signal: AbortSignal): Promise<StashKeys> {
    const call = this.#call;
    const finalizedHash = await fetchFinalizedHash(call, url, signal);
    const { number: height } = await fetchHeader(call, { url }, signal);
    const hash = await fetchBlockHash(call, { url, height }, signal);
    const finalized = await this.#readSession('finalized', { url, hash: finalizedHash }, signal);
    const best = await this.#readSession('best', { url, hash }, signal);
    const key = storage.nextKeys(this.#stash);
    const joined = await fetchStorage(call, { url, key, hash }, signal);
    const next = await this.#split(url, joined, signal);
    return { ...best, height, finalizing: finalized.active, next };
  }

  async #readSession(
    head: 'finalized' | 'best',
    block: { readonly url: string; readonly hash: string },
    signal: AbortSignal,
  ): Promise<SessionKeys> {
    const read: ReadStorage = (key) => fetchStorage(this.#call, { ...block, key }, signal);
    const session = storage.decodeNumber(await read(storage.sessionIndex));
    const known = [this.#sessions.finalized, this.#sessions[head]].find(
      (keys) => keys?.session === session,
    );
    if (known) return known;
    const [listed, queue, starts] = await Promise.all([
      readActiveKeys(read, this.#stash),
      read(storage.queuedKeys),
      read(storage.epochStart),
    ]);
    const joined = storage.decodeQueuedKeys(queue).get(this.#stash);
    const queued = await this.#split(block.url, joined ? `0x${joined}` : null, signal);
    // Unless the keys are about to change, the queue also shows those of the other types.
    const isUnchanged = listed.length > 0 && listed.every((name) => queued.includes(name));
    const schedule = starts === null ? null : storage.decodeEpochStart(starts);
    const keys = { session, active: isUnchanged ? queued : listed, queued, schedule };
    this.#sessions[head] = keys;
    return keys;
  }

  /** Only the runtime knows the order, types and lengths of the concatenated keys. */
  async #split(url: string, joined: string | null, signal: AbortSignal): Promise<KeyName[]> {
    if (joined === null) return [];
    if (joined === this.#lastSplit?.joined) return this.#lastSplit.keys;
    const params = ['SessionKeys_decode_session_keys', toHex(Bytes().enc(fromHex(joined)))];
    let reply: unknown;
    try {
      reply = await this.#call(url, { method: 'state_call', params }, signal);
    } catch (error) {
      const keys = this.#isPublic ? splitRelayKeys(joined) : null;
      if (keys === null) throw error;
      logFailure('Decoding the session keys', error);
      this.#lastSplit = { joined, keys };
      return keys;
    }
    const entries = decodedKeys.dec(z.string().parse(reply)) ?? [];
    if (toHex(Buffer.concat(entries.map(([key]) => key))) !== joined) {
      throw new Error("the runtime does not decode the stash's session keys");
    }
    const keys = entries.map(([key, type]) => `${Buffer.from(type).toString()}:${toHex(key)}`);
    this.#lastSplit = { joined, keys };
    return keys;
  }
}
