import * as z from 'zod';
import { durationMs } from '../../../core/safety/time.ts';
import type { HttpLimits } from '../../shared/rpc/http.ts';
import { cachedRpc, noCache, SharedCache, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { createRpc, type RpcCall } from '../../shared/rpc/rpc.ts';
import { findBitfieldSigners } from './bitfields.ts';
import {
  fetchBlockHash,
  fetchFinalizedHash,
  fetchHeader,
  fetchHealth,
  fetchStorage,
  type Header,
} from '../protocol/node-rpc.ts';
import {
  activeEra,
  decodeAccounts,
  decodeEra,
  decodeIndices,
  decodeNumber,
  disabledValidators,
  eraFirstSession,
  findAuthorIndex,
  findSeverity,
  paraValidatorIndices,
  sessionIndex,
  sessionValidators,
} from '../protocol/storage.ts';

/** A block is about 100 kB in hex, but one with a parachain's new code is up to 20 MB. */
const blockLimits: HttpLimits = { requestMs: durationMs(5_000), maxBytes: 24_000_000 };
const blockResponse = z.object({ block: z.object({ extrinsics: z.array(z.string()) }) });

/** A node that syncs, or is on another chain, leaves such a range of heights at once. */
const blocksPerNodeCheck = 10;

export interface Block extends Header {
  readonly hash: string;
}

export interface Session {
  readonly index: number;
  readonly validators: readonly string[];
  /** The stashes that owe bitfields, by their index in a bitfield. Empty without parachains. */
  readonly paraValidators: readonly string[];
}

/** What one block shows of one validator. */
export interface BlockDuties {
  readonly height: number;
  readonly authored: boolean;
  /** `excused`: missing, like those of many others. Null if it owed none. */
  readonly bitfield: 'signed' | 'missed' | 'excused' | null;
  /** The share of the other validators whose bitfields are in the block. Null if it owed none. */
  readonly participation: number | null;
}

/** With fewer bitfields the block's author or the network is at fault, and parachains stall. */
export const minParticipation = 2 / 3;

/** Reads one vantage. Every request and decoded result is shared by the validators of a round. */
export class ChainReader {
  readonly endpoint: Endpoint;
  readonly #call: RpcCall;

  constructor(endpoint: Endpoint) {
    // Outside a round, the blocks of one search still share their session's validator set.
    const cache = endpoint.cache === noCache ? new SharedCache() : endpoint.cache;
    this.endpoint = { ...endpoint, cache };
    this.#call = cachedRpc(this.endpoint);
  }

  /** The last finalized block. @throws Error if this vantage is unusable. */
  readHead(genesisHash: string): Promise<Block> {
    const { url, signal, cache } = this.endpoint;
    return cache.once(`head ${genesisHash}`, async () => {
      const head = await this.#readBlock(await fetchFinalizedHash(this.#call, url, signal));
      const period = Math.floor(head.number / blocksPerNodeCheck);
      await this.#remember(`node ${genesisHash} ${period}`, () => this.checkNode(genesisHash));
      return head;
    });
  }

  /** @throws Error if the node is on another chain, or does not follow this one. */
  async checkNode(genesisHash: string): Promise<void> {
    const { url, signal } = this.endpoint;
    const [genesis, { isSyncing, peers, shouldHavePeers }] = await Promise.all([
      fetchBlockHash(this.#call, { url, height: 0 }, signal),
      fetchHealth(this.#call, url, signal),
    ]);
    if (genesis !== genesisHash) throw new Error(`it is on the chain ${genesis}`);
    if (isSyncing) throw new Error('it is syncing');
    if (shouldHavePeers && peers === 0) throw new Error('it has no peers');
  }

  /** The height of the newest block, which is not final yet. */
  async readTip(): Promise<number> {
    const { url, signal } = this.endpoint;
    return (await fetchHeader(this.#call, { url }, signal)).number;
  }

  /** A value in the state after the block with this hash. */
  readStorage(key: string, hash: string): Promise<string | null> {
    const { url, signal, cache } = this.endpoint;
    return cache.once(`storage ${key} ${hash}`, () =>
      fetchStorage(this.#call, { url, key, hash }, signal),
    );
  }

  /** The session that is current after the block with this hash. */
  async readSession(hash: string): Promise<Session> {
    const index = await this.#remember(`session at ${hash}`, async () =>
      decodeNumber(await this.readStorage(sessionIndex, hash)),
    );
    return this.#remember(`session ${index}`, async () => {
      const [accounts, indices] = await Promise.all([
        this.readStorage(sessionValidators, hash),
        this.readStorage(paraValidatorIndices, hash),
      ]);
      if (accounts === null) throw new Error('the chain has no validator set');
      const validators = decodeAccounts(accounts);
      const paraValidators = decodeIndices(indices ?? '0x00').map((position) => {
        const stash = validators[position];
        if (stash === undefined) throw new Error(`the set has no validator ${position}`);
        return stash;
      });
      return { index, validators, paraValidators };
    });
  }

  /** The severity of the offence for which the stash is disabled; see `findSeverity`. */
  async readOffence({ hash }: Block, stash: string): Promise<number | null | undefined> {
    const index = (await this.readSession(hash)).validators.indexOf(stash);
    if (index === -1) return null;
    const disabled = await this.readStorage(disabledValidators, hash);
    return disabled === null ? null : findSeverity(disabled, index);
  }

  /** Stays the same throughout an era. On a chain without staking, it names the session. */
  async readEraName({ hash }: Block): Promise<string> {
    const firstSession = await this.readStorage(eraFirstSession, hash);
    if (firstSession !== null) return `era from session ${decodeNumber(firstSession)}`;
    const era = await this.readStorage(activeEra, hash);
    if (era !== null) return `era ${decodeEra(era)}`;
    return `session ${(await this.readSession(hash)).index}`;
  }

  /** Yields the blocks from `head` down to the height `from`, and reads each only when needed. */
  async *walk(head: Block, from: number, stash: string): AsyncGenerator<BlockDuties> {
    const last = Math.max(1, from);
    let block = head;
    while (block.number >= last) {
      // With one request after the other, a slow vantage would fall behind the chain.
      const { paraValidators } = await this.readSession(block.hash);
      void Promise.allSettled([
        block.number > last ? this.#readBlock(block.parentHash) : Promise.resolve(),
        paraValidators.includes(stash) ? this.#readSigners(block) : Promise.resolve(),
      ]);
      yield await this.#readDuties(block, stash);
      if (block.number === last) return;
      const parent = await this.#readBlock(block.parentHash);
      if (parent.number !== block.number - 1) {
        throw new Error(`the parent of ${block.number} is ${parent.number}`);
      }
      block = parent;
    }
  }

  #remember<T>(key: string, load: () => Promise<T>): Promise<T> {
    const { cache, recent } = this.endpoint;
    return cache.once(key, () => (recent ? recent.get(key, load) : load()));
  }

  #readBlock(hash: string): Promise<Block> {
    const { url, signal } = this.endpoint;
    return this.#remember(`header ${hash}`, async () => ({
      ...(await fetchHeader(this.#call, { url, hash }, signal)),
      hash,
    }));
  }

  /**
   * The first block of a session is authored by the new set, but its bitfields were signed for its
   * parent, by the old one.
   */
  async #readDuties(block: Block, stash: string): Promise<BlockDuties> {
    const [{ validators }, { paraValidators }] = await Promise.all([
      this.readSession(block.hash),
      this.readSession(block.parentHash),
    ]);
    const author = findAuthorIndex(block.digest.logs);
    const duties = { height: block.number, authored: validators[author ?? -1] === stash };
    const index = paraValidators.indexOf(stash);
    if (index === -1) return { ...duties, bitfield: null, participation: null };
    const signers = await this.#readSigners(block);
    const hasSigned = signers.has(index);
    const others = paraValidators.length - 1;
    const participation = others === 0 ? 1 : (signers.size - Number(hasSigned)) / others;
    const absence = participation >= minParticipation ? 'missed' : 'excused';
    return { ...duties, bitfield: hasSigned ? 'signed' : absence, participation };
  }

  /** Only the signers are cached, not the body. */
  #readSigners({ hash, parentHash }: Block): Promise<ReadonlySet<number>> {
    const { url, signal, request } = this.endpoint;
    return this.#remember(`signers ${hash}`, async () => {
      const [response, { paraValidators }] = await Promise.all([
        createRpc(request, blockLimits)(url, { method: 'chain_getBlock', params: [hash] }, signal),
        this.readSession(parentHash),
      ]);
      const { extrinsics } = blockResponse.parse(response).block;
      return findBitfieldSigners(extrinsics, paraValidators.length);
    });
  }
}
