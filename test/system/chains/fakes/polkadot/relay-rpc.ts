import { createHash } from 'node:crypto';
import { compact, u32, u64 } from '@polkadot-api/substrate-bindings';
import { entryKey, storageKey } from '../../../../../chains/polkadot/protocol/storage.ts';
import { RpcError } from '../rpc-server.ts';

/**
 * The chain and state RPC of a relay chain, in its wire format, over any history of blocks. The
 * layouts are those of polkadot-primitives 26, polkadot-runtime-parachains 30, pallet-session 50 and
 * pallet-staking-async-ah-client 0.13.
 */

export const genesisHash = '0x91b171bb158e2d3848fa23a9f1c25182fb8e20313b2c1eb49219da7a70ce90c3';

export const digest = (text: string): string => createHash('sha256').update(text).digest('hex');

const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
export const encodeNumber = (value: number): string => toHex(u32.enc(value));
const encodeLength = (value: number): string => toHex(compact.enc(value));
export const encodeList = (items: readonly string[]): string =>
  `${encodeLength(items.length)}${items.join('')}`;
export const encodeBytes = (hex: string): string => `${encodeLength(hex.length / 2)}${hex}`;

/** A different order for each seed. */
export const shuffle = (length: number, seed: number): number[] =>
  Array.from({ length }, (_, index) => ({ index, rank: digest(`${seed} ${index}`) }))
    .sort((left, right) => (left.rank < right.rank ? -1 : 1))
    .map(({ index }) => index);

export const groupSize = 5;

export interface RelaySession {
  readonly index: number;
  readonly validators: readonly string[];
  /** Positions in `validators`. Null on a chain without parachains. */
  readonly paraIndices: readonly number[] | null;
  /** The next session's validators. */
  readonly queued: readonly { readonly stash: string; readonly keys: string }[];
}

export interface RelayHistory {
  /** The session after this block. It is the same object throughout the session. */
  getSession(height: number): RelaySession;
  getAuthor(height: number): string;
  /** Whether the block has this validator's bitfield. */
  hasBitfield(height: number, stash: string): boolean;
  /** Any other storage value after this block. */
  getStorage(key: string, height: number): string | null;
  /** The size of a parachain's new code in this block. */
  getCodeBytes?(height: number): number;
}

export interface RelayOptions {
  readonly cores?: number;
  readonly palletIndex?: number;
  readonly extrinsicVersion?: number;
}

export const pointsMode = storageKey('StakingAhClient', 'Mode');
export const pointsPrefix = storageKey('StakingAhClient', 'ValidatorPoints');
export const babeSlot = storageKey('Babe', 'CurrentSlot');

/** Null unless the key is an entry of this map by account, with the right hash. */
export const findAccount = (map: string, key: string): string | null => {
  const account = key.slice(-64);
  return key.startsWith(map) && key === entryKey(map, Buffer.from(account, 'hex'))
    ? `0x${account}`
    : null;
};

const encodeSession = ({
  index,
  validators,
  paraIndices,
  queued,
}: RelaySession): Map<string, string> => {
  const entries: [string, string][] = [
    [storageKey('Session', 'Validators'), encodeList(validators.map((stash) => stash.slice(2)))],
    [
      storageKey('Session', 'QueuedKeys'),
      encodeList(queued.map(({ stash, keys }) => stash.slice(2) + keys.slice(2))),
    ],
  ];
  // The first session's index was never written.
  if (index > 0) entries.push([storageKey('Session', 'CurrentIndex'), encodeNumber(index)]);
  if (paraIndices) {
    const members = paraIndices.map((_, member) => encodeNumber(member));
    const groups = Array.from({ length: Math.ceil(members.length / groupSize) }, (_, group) =>
      encodeList(members.slice(group * groupSize, (group + 1) * groupSize)),
    );
    entries.push(
      [
        storageKey('ParasShared', 'ActiveValidatorIndices'),
        encodeList(paraIndices.map(encodeNumber)),
      ],
      [storageKey('ParaScheduler', 'ValidatorGroups'), encodeList(groups)],
    );
  }
  return new Map(entries.map(([key, value]) => [key, `0x${value}`]));
};

/** About 40 backed candidates. Their content is not simulated. */
const candidateBytes = 20_000;
const maxValidators = 1_000;

export class RelayRpc {
  readonly #history: RelayHistory;
  readonly #call: string;
  /** The encoded bitfield of each validator index. */
  readonly #bitfields: readonly string[];
  readonly #sessions = new WeakMap<RelaySession, Map<string, string>>();

  constructor(
    history: RelayHistory,
    { cores = 100, palletIndex = 54, extrinsicVersion = 5 }: RelayOptions = {},
  ) {
    this.#history = history;
    this.#call = toHex(Uint8Array.of(extrinsicVersion, palletIndex, 0));
    const bits = `${encodeLength(cores)}${'01'.repeat(Math.ceil(cores / 8))}`;
    this.#bitfields = Array.from(
      { length: maxValidators },
      (_, index) => `${bits}${encodeNumber(index)}${digest(`signature ${index}`).repeat(2)}`,
    );
  }

  /** @param heads what the queried node has imported and finalized. */
  answer(
    method: string,
    params: readonly unknown[],
    heads: { best: number; finalized: number },
  ): unknown {
    const [first, second] = params;
    const getState = (): number => {
      const height = this.#getHeight(second, heads.best);
      if (height === null) throw new RpcError(4003, 'Client error: UnknownBlock');
      return height;
    };
    switch (method) {
      case 'system_health':
        return { peers: 12, isSyncing: false, shouldHavePeers: true };
      case 'system_properties':
        return { ss58Format: 0, tokenDecimals: 10, tokenSymbol: 'DOT' };
      case 'chain_getBlockHash':
        return Number(first) > heads.best ? null : this.#getHash(Number(first));
      case 'chain_getFinalizedHead':
        return this.#getHash(heads.finalized);
      case 'chain_getHeader': {
        const height = this.#getHeight(first, heads.best);
        return height === null ? null : this.#getHeader(height);
      }
      case 'chain_getBlock': {
        const height = this.#getHeight(first, heads.best);
        if (height === null) return null;
        const block = { header: this.#getHeader(height), extrinsics: this.#getExtrinsics(height) };
        return { block, justifications: null };
      }
      case 'state_getStorage':
        return this.#getStorage(String(first), getState());
      case 'state_queryStorageAt': {
        const height = getState();
        const changes = (first as string[]).map((key) => [key, this.#getStorage(key, height)]);
        return [{ block: this.#getHash(height), changes }];
      }
      default:
        throw new RpcError(-32601, 'Method not found');
    }
  }

  #getHash(height: number): string {
    return height === 0 ? genesisHash : `0x${height.toString(16).padStart(64, '0')}`;
  }

  /** Null for a block that the node does not have. */
  #getHeight(hash: unknown, best: number): number | null {
    if (hash === undefined) return best;
    const height = hash === genesisHash ? 0 : Number(hash);
    return height <= best ? height : null;
  }

  #getHeader(height: number): unknown {
    const author = this.#history
      .getSession(height)
      .validators.indexOf(this.#history.getAuthor(height));
    const secondary = `02${encodeNumber(author)}${toHex(u64.enc(BigInt(height)))}`;
    return {
      parentHash: height === 0 ? `0x${'00'.repeat(32)}` : this.#getHash(height - 1),
      number: `0x${height.toString(16)}`,
      stateRoot: `0x${'11'.repeat(32)}`,
      extrinsicsRoot: `0x${'22'.repeat(32)}`,
      digest: {
        logs: height === 0 ? [] : [`0x06${toHex(Buffer.from('BABE'))}${encodeBytes(secondary)}`],
      },
    };
  }

  #getExtrinsics(height: number): string[] {
    const timestamp = `0x${encodeBytes(`${this.#call.slice(0, 2)}0300${encodeLength(1_767_225_600_000)}`)}`;
    const { validators, paraIndices } = this.#history.getSession(height - 1);
    if (paraIndices === null) return [timestamp];
    const bitfields = this.#bitfields
      .slice(0, paraIndices.length)
      .filter((_, index) =>
        this.#history.hasBitfield(height, validators[paraIndices[index] ?? -1] ?? ''),
      );
    const rest = 'a7'.repeat(candidateBytes + (this.#history.getCodeBytes?.(height) ?? 0));
    return [timestamp, `0x${encodeBytes(`${this.#call}${encodeList(bitfields)}${rest}`)}`];
  }

  #getStorage(key: string, height: number): string | null {
    const session = this.#history.getSession(height);
    const values = this.#sessions.get(session) ?? encodeSession(session);
    this.#sessions.set(session, values);
    return values.get(key) ?? this.#history.getStorage(key, height);
  }
}
