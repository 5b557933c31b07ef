import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { babeAuthorities, babeKeyOwner, nextKeys } from '../../../../../chains/polkadot/storage.ts';
import { durationMs, type Clock } from '../../../../../core/safety/time.ts';
import { NodeHead, countRepeats } from '../node-head.ts';
import { RpcError, serveRpc, type Endpoint } from '../rpc-server.ts';
import {
  digest as hex,
  encodeList,
  genesisHash,
  RelayRpc,
  shuffle,
  type RelaySession,
} from './relay-rpc.ts';

/**
 * A fake relay chain that follows the protocol wherever a driver can observe it: finalized blocks
 * with BABE digests and bitfields, sessions, `setKeys` that takes effect in the session after next, keystores,
 * and the RPC of polkadot-sdk (`sc-rpc-api` author, chain, state, system). It records who signed
 * with which key.
 */

/**
 * Based on that release's crates: polkadot-cli 42.0.0, sc-rpc-api 0.61.0 and pallet-session 50.0.0.
 */
export const fakedClient = { client: 'polkadot', version: '1.25.1' } as const;

const stash = `0x${hex('stash')}`;
export const sessionBlocks = 20;
/** As on Polkadot. */
const authorities = 600;
/** Each block lacks the bitfields of one in this many of the other validators. */
const absentOneIn = 50;

export interface SignedDuty {
  readonly height: number;
  readonly node: string;
  readonly key: string;
}

/** Two keys: GRANDPA, and BABE, which here also stands for the key that signs bitfields. */
export interface SessionKeys {
  readonly all: string;
  readonly grandpa: string;
  readonly babe: string;
  /** Valid only for these keys and one account. */
  readonly proof: string;
}
/** A real proof is a signature of the owner's account by each key. */
const createProof = (keys: string, owner: string): string => `0x${hex(`${keys} of ${owner}`)}`;
export const createSessionKeys = (name: string, owner: string = stash): SessionKeys => {
  const grandpa = hex(`${name} gran`);
  const babe = hex(`${name} babe`);
  const all = `0x${grandpa}${babe}`;
  return { all, grandpa: `0x${grandpa}`, babe: `0x${babe}`, proof: createProof(all, owner) };
};

/** The real node opens its keystore without reading it, and finds no key in one that it may not read. */
const listKeystore = (folder: string): string[] => {
  try {
    return readdirSync(folder);
  } catch (error) {
    if (['EACCES', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) return [];
    throw error;
  }
};

export class FakePolkadotNode {
  readonly name: string;
  /** Where `author_insertKey` puts keys, and where they are read at start. */
  readonly keystore: string;
  readonly head = new NodeHead();
  readonly #chain: FakePolkadot;
  up = false;
  syncing = false;
  peers = 12;
  authority = true;
  /** `author_insertKey` succeeds but stores nothing. */
  deaf = false;
  keys = new Set<string>();
  #endpoint: Endpoint | null = null;
  url = '';

  constructor(chain: FakePolkadot, options: { name: string; keystore: string }) {
    this.#chain = chain;
    this.name = options.name;
    this.keystore = options.keystore;
    mkdirSync(options.keystore, { recursive: true });
  }

  /** The real node does this at each use of a key. */
  readKeystore(): void {
    // A file is named by the type of the key, four bytes, and the public key.
    this.keys = new Set(listKeystore(this.keystore).map((name) => name.slice(8)));
  }

  async start(port = 0): Promise<void> {
    if (this.up) return;
    this.up = true;
    this.readKeystore();
    this.#endpoint = await serveRpc(
      (method, params) => this.answer(method, Array.isArray(params) ? (params as unknown[]) : []),
      undefined,
      port,
    );
    this.url = this.#endpoint.url;
  }

  async stop(): Promise<void> {
    this.up = false;
    this.keys.clear();
    await this.#endpoint?.close();
    this.#endpoint = null;
  }

  /** Stores a key as `author_rotateKeysWithOwner` does. */
  keep(type: string, publicKey: string): void {
    writeFileSync(
      join(this.keystore, `${Buffer.from(type).toString('hex')}${publicKey.slice(2)}`),
      '"//secret"',
      { mode: 0o600 },
    );
    this.keys.add(publicKey.slice(2));
  }

  #rotateKeys(owner: unknown): { keys: string; proof: string } {
    if (typeof owner !== 'string' || !/^0x([0-9a-f]{2})*$/.test(owner)) {
      throw new RpcError(-32602, 'Invalid params');
    }
    const { all, grandpa, babe, proof } = createSessionKeys(
      `${this.name} ${this.keys.size}`,
      owner,
    );
    this.keep('gran', grandpa);
    this.keep('babe', babe);
    return { keys: all, proof };
  }

  answer(method: string, params: readonly unknown[]): unknown {
    const [first, second, third] = params;
    if (method === 'system_health') {
      return { peers: this.peers, isSyncing: this.syncing, shouldHavePeers: true };
    }
    if (method === 'system_name') return 'Parity Polkadot';
    // The version and the commit.
    if (method === 'system_version') return `${fakedClient.version}-${hex('commit').slice(0, 11)}`;
    if (method === 'author_rotateKeysWithOwner') return this.#rotateKeys(first);
    if (method === 'system_nodeRoles') return [this.authority ? 'Authority' : 'Full'];
    if (method === 'author_insertKey') {
      if (typeof first !== 'string' || typeof second !== 'string' || typeof third !== 'string') {
        throw new RpcError(-32602, 'Invalid params');
      }
      if (!this.deaf) this.keep(first, third);
      return null;
    }
    if (method === 'author_hasSessionKeys') {
      if (typeof first !== 'string' || !/^0x([0-9a-f]{64})+$/.test(first)) {
        throw new RpcError(-32602, 'Session keys are not encoded correctly');
      }
      return (first.slice(2).match(/.{64}/g) ?? []).every((key) => this.keys.has(key));
    }
    return this.#chain.answer(method, params, this.head.at(this.#chain.height));
  }
}

const others = Array.from({ length: authorities - 1 }, (_, index) => ({
  stash: `0x${hex(`other ${index}`)}`,
  keys: createSessionKeys(`other ${index}`),
}));
const validators = [stash, ...others.map((other) => other.stash)];

export class FakePolkadot {
  readonly genesisHash = genesisHash;
  readonly stash = stash;
  readonly others = others;
  readonly nodes: FakePolkadotNode[] = [];
  readonly authored: SignedDuty[] = [];
  /** Availability bitfields, by the height that they were signed for. */
  readonly bitfields: SignedDuty[] = [];
  /** GRANDPA votes, one per block. */
  readonly voted: SignedDuty[] = [];
  /** Each block by height from 0: its author's index, and whether it has the stash's bitfield. */
  readonly #blocks = [{ author: 0, hasBitfield: false }];
  readonly #sessions: RelaySession[] = [];
  /** The stash's queued keys in each session. */
  readonly #queuedKeys: string[] = [];
  readonly #rpc = new RelayRpc({
    getSession: (height) => this.#getSession(Math.floor(height / sessionBlocks)),
    getAuthor: (height) => validators[this.#blocks[height]?.author ?? 0] ?? stash,
    hasBitfield: (height, account) =>
      account === stash
        ? this.#blocks[height]?.hasBitfield === true
        : (Number(account.slice(0, 6)) + height) % absentOneIn !== 0,
    getStorage: (key) => this.#getStorage(key),
  });
  next: string | null;
  queued: string;
  current: string;
  /** Finality stalls at this height. */
  finalityLimit = Infinity;
  #ending = new AbortController();
  #running: Promise<void> | null = null;

  constructor(keys: SessionKeys) {
    this.next = this.queued = this.current = keys.all;
    this.#queuedKeys.push(keys.all);
  }

  node(options: { name: string; keystore: string }): FakePolkadotNode {
    const made = new FakePolkadotNode(this, options);
    this.nodes.push(made);
    return made;
  }

  /** The call that an operator signs with the stash. @throws Error as pallet_session does. */
  setKeys({ all, proof }: Pick<SessionKeys, 'all' | 'proof'>): void {
    if (proof !== createProof(all, this.stash)) throw new Error('InvalidProof');
    this.next = all;
  }

  run(clock: Clock, blockMs: number): void {
    const { signal } = this.#ending;
    this.#running = (async () => {
      while (!signal.aborted) {
        this.tick();
        await clock.sleep(durationMs(blockMs), signal).catch(() => undefined);
      }
    })();
  }

  get height(): number {
    return this.#blocks.length - 1;
  }

  get finalized(): number {
    return Math.min(this.height - 1, this.finalityLimit);
  }

  tick(): void {
    const height = this.#blocks.length;
    // Bitfields are signed for the parent, with the keys of its session.
    const bitfields = this.#sign(height - 1);
    this.bitfields.push(...bitfields);
    if (height % sessionBlocks === 0) {
      this.current = this.queued;
      this.queued = this.next ?? this.queued;
      this.#queuedKeys.push(this.queued);
    }
    this.#vote(height);
    const blocks = height % authorities === 0 ? this.#sign(height) : [];
    this.authored.push(...blocks);
    // If the stash has no author, another validator takes the slot as a secondary.
    const author = blocks.length > 0 ? 0 : 1 + (height % (authorities - 1));
    this.#blocks.push({ author, hasBitfield: bitfields.length > 0 });
  }

  /** One signature from each node that follows the chain with the stash's current keys. */
  #sign(height: number): SignedDuty[] {
    const key = this.current.slice(66);
    return this.nodes
      .filter(
        ({ up, syncing, authority, keys, head }) =>
          up && !syncing && authority && keys.has(key) && head.at(height) === height,
      )
      .map(({ name }) => ({ height, node: name, key }));
  }

  #vote(newest: number): void {
    const key = this.current.slice(2, 66);
    for (const { name, head, syncing, authority, keys } of this.nodes.filter(({ up }) => up)) {
      const heights = head.advance(newest);
      if (syncing || !authority || !keys.has(key)) continue;
      for (const height of heights) this.voted.push({ height, node: name, key });
    }
  }

  /**
   * Blocks and finality votes for a height that the same key already signed. These would be
   * slashed.
   */
  get doubles(): number {
    return countRepeats(
      [...this.authored, ...this.voted].map(({ height, key }) => `${height} ${key}`),
    );
  }

  /** @param head the head of the queried node. */
  answer(method: string, params: readonly unknown[], head: number): unknown {
    return this.#rpc.answer(method, params, {
      best: head,
      finalized: Math.max(0, Math.min(head - 1, this.finalityLimit)),
    });
  }

  #getSession(index: number): RelaySession {
    this.#sessions[index] ??= {
      index,
      validators,
      paraIndices: shuffle(authorities, index),
      queued: this.#listKeys(this.#queuedKeys[index] ?? this.queued),
    };
    return this.#sessions[index];
  }

  #listKeys(own: string): { stash: string; keys: string }[] {
    return [
      { stash, keys: own },
      ...others.map((other) => ({ stash: other.stash, keys: other.keys.all })),
    ];
  }

  #getStorage(key: string): string | null {
    if (key === babeAuthorities) {
      const weight = '0100000000000000';
      return `0x${encodeList(this.#listKeys(this.current).map(({ keys }) => `${keys.slice(66)}${weight}`))}`;
    }
    if (key === nextKeys(this.stash)) return this.next;
    const registered = this.next === null ? this.#listKeys('').slice(1) : this.#listKeys(this.next);
    const owner = registered.find(({ keys }) => key.endsWith(keys.slice(66)));
    return owner && key === babeKeyOwner(`0x${owner.keys.slice(66)}`) ? owner.stash : null;
  }

  async close(): Promise<void> {
    this.#ending.abort();
    await this.#running;
    for (const node of this.nodes) await node.stop();
  }
}
