import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  babeAuthorities,
  babeKeyOwner,
  nextKeys,
  storageKey,
} from '../../../../../chains/polkadot/protocol/storage.ts';
import { durationMs, type Clock } from '../../../../../core/safety/time.ts';
import { NodeHead, countRepeats } from '../node-head.ts';
import { RpcError, serveRpc, type Endpoint } from '../rpc-server.ts';
import {
  digest as hex,
  encodeList,
  encodeNumber,
  genesisHash,
  RelayRpc,
  shuffle,
  type RelaySession,
} from './relay-rpc.ts';
import {
  areWellFormed,
  createProof,
  createSessionKeys,
  decodeSessionKeys,
  getKey,
  listKeys,
  stash,
  type KeyType,
  type SessionKeys,
} from './session-keys.ts';

export { createSessionKeys, listKeys, type SessionKeys };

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

export const sessionBlocks = 20;
/** GRANDPA votes for no block that is nearer to the head. */
const finalityLag = 2;
/** As on Polkadot. */
const authorities = 600;
/** Each block lacks the bitfields of one in this many of the other validators. */
const absentOneIn = 50;

export interface SignedDuty {
  readonly height: number;
  readonly node: string;
  readonly key: string;
}

/** A file is named by the type of the key, four bytes, and the public key. */
const toFileName = (type: string, publicKey: string): string =>
  Buffer.from(type).toString('hex') + publicKey.replace('0x', '');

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
  /** As with `--rpc-methods safe`. */
  refusesUnsafe = false;
  /** The names of the keystore's files. */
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
    this.keys = new Set(listKeystore(this.keystore));
  }

  has(type: string, publicKey: string): boolean {
    return this.keys.has(toFileName(type, publicKey));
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
    const name = toFileName(type, publicKey);
    writeFileSync(join(this.keystore, name), '"//secret"', { mode: 0o600 });
    this.keys.add(name);
  }

  keepAll(keys: Pick<SessionKeys, 'all'>): void {
    for (const key of listKeys(keys)) this.keep(key.type, key.public);
  }

  /** Adds a fresh set of keys, and removes none. */
  rotate(owner: string = stash): SessionKeys {
    this.readKeystore();
    const keys = createSessionKeys(`${this.name} ${this.keys.size}`, owner);
    this.keepAll(keys);
    return keys;
  }

  #rotateKeys(owner: unknown): { keys: string; proof: string } {
    if (typeof owner !== 'string' || !/^0x([0-9a-f]{2})*$/.test(owner)) {
      throw new RpcError(-32602, 'Invalid params');
    }
    const { all, proof } = this.rotate(owner);
    return { keys: all, proof };
  }

  answer(method: string, params: readonly unknown[]): unknown {
    const [first, second, third] = params;
    if (this.refusesUnsafe && method.startsWith('author_')) {
      throw new RpcError(-32601, 'RPC call is unsafe to be called externally');
    }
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
      if (!areWellFormed(first)) {
        throw new RpcError(-32602, 'Session keys are not encoded correctly');
      }
      return listKeys({ all: first }).every((key) => this.has(key.type, key.public));
    }
    if (method === 'author_hasKey') {
      if (!/^0x([0-9a-f]{2})+$/.test(String(first)) || String(second).length !== 4) {
        throw new RpcError(-32602, 'Invalid params');
      }
      return this.has(String(second), String(first));
    }
    if (method === 'state_call' && first === 'SessionKeys_decode_session_keys') {
      return decodeSessionKeys(String(second));
    }
    return this.#chain.answer(method, params, this.head.at(this.#chain.height));
  }
}

const others = Array.from({ length: authorities - 1 }, (_, index) => ({
  stash: `0x${hex(`other ${index}`)}`,
  keys: createSessionKeys(`other ${index}`),
}));

const grandpaAuthorities = storageKey('Grandpa', 'Authorities');
const paraValidatorKeys = storageKey('ParasShared', 'ActiveValidatorKeys');
const epochStart = storageKey('Babe', 'EpochStart');
const ownNextKeys = nextKeys(stash);

const toSession = (height: number): number => Math.floor(height / sessionBlocks);

/** The set of a session in which the stash has these keys. The stash is last, if it is elected. */
const listMembers = (own: string | null): { stash: string; keys: string }[] => [
  ...others.map((other) => ({ stash: other.stash, keys: other.keys.all })),
  ...(own === null ? [] : [{ stash, keys: own }]),
];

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
  /** Each block by height from 0. `next` is the stash's entry in `Session.NextKeys` after it. */
  readonly #blocks: { author: string; hasBitfield: boolean; next: string | null }[];
  readonly #sessions: RelaySession[] = [];
  /** The stash's keys in each session, up to the next. Null where it is not in the set. */
  readonly #sessionKeys: (string | null)[];
  readonly #rpc = new RelayRpc({
    getSession: (height) => this.#getSession(toSession(height)),
    getAuthor: (height) => this.#blocks[height]?.author ?? stash,
    hasBitfield: (height, account) =>
      account === stash
        ? this.#blocks[height]?.hasBitfield === true
        : (Number(account.slice(0, 6)) + height) % absentOneIn !== 0,
    getStorage: (key, height) => this.#getStorage(key, height),
  });
  next: string | null;
  /** Like new keys, a change takes effect in the session after next. */
  isElected = true;
  /** Finality stalls at this height. */
  finalityLimit = Infinity;
  #ending = new AbortController();
  #running: Promise<void> | null = null;

  constructor(keys: SessionKeys) {
    this.next = keys.all;
    this.#sessionKeys = [keys.all, keys.all];
    this.#blocks = [{ author: stash, hasBitfield: false, next: keys.all }];
  }

  #getKeysAt(height: number): string | null {
    return this.#sessionKeys[toSession(height)] ?? null;
  }

  get current(): string | null {
    return this.#getKeysAt(this.height);
  }

  get queued(): string | null {
    return this.#getKeysAt(this.height + sessionBlocks);
  }

  /** GRANDPA changes its set only when the first block of the session is final. */
  get votingKey(): string {
    return getKey(this.#getKeysAt(Math.max(0, this.finalized)) ?? '', 'gran');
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
    return Math.min(this.height - finalityLag, this.finalityLimit);
  }

  tick(): void {
    const height = this.#blocks.length;
    // Bitfields are signed for the parent, with the keys of its session.
    const bitfields = this.#sign(height - 1, 'para');
    this.bitfields.push(...bitfields);
    if (height % sessionBlocks === 0) this.#sessionKeys.push(this.isElected ? this.next : null);
    this.#vote(height);
    const blocks = height % authorities === 0 ? this.#sign(height, 'babe') : [];
    this.authored.push(...blocks);
    // If the stash has no author, another validator takes the slot as a secondary.
    const author = blocks.length > 0 ? stash : (others[height % others.length]?.stash ?? '');
    this.#blocks.push({ author, hasBitfield: bitfields.length > 0, next: this.next });
  }

  /** One signature from each node that follows the chain with the stash's key of this type. */
  #sign(height: number, type: KeyType): SignedDuty[] {
    const key = getKey(this.#getKeysAt(height) ?? '', type);
    return this.nodes
      .filter(({ up, syncing, authority }) => up && !syncing && authority)
      .filter((node) => node.has(type, key) && node.head.at(height) === height)
      .map(({ name }) => ({ height, node: name, key }));
  }

  #vote(newest: number): void {
    const key = this.votingKey;
    for (const node of this.nodes.filter(({ up }) => up)) {
      const { name, head, syncing, authority } = node;
      const heights = head.advance(newest);
      if (syncing || !authority || !node.has('gran', key)) continue;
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
      finalized: Math.max(0, Math.min(head - finalityLag, this.finalityLimit)),
    });
  }

  #getSession(index: number): RelaySession {
    this.#sessions[index] ??= this.#createSession(index);
    return this.#sessions[index];
  }

  #createSession(index: number): RelaySession {
    const members = listMembers(this.#sessionKeys[index] ?? null);
    return {
      index,
      validators: members.map((member) => member.stash),
      paraIndices: shuffle(members.length, index),
      queued: listMembers(this.#sessionKeys[index + 1] ?? null),
    };
  }

  /** The session pallet does not store the active keys. Each pallet that uses one has its own list. */
  #getStorage(key: string, height: number): string | null {
    const next = height === this.height ? this.next : (this.#blocks[height]?.next ?? null);
    const session = toSession(height);
    const listActive = (type: KeyType): string[] =>
      listMembers(this.#getKeysAt(height)).map(({ keys }) => getKey(keys, type));
    if (key === ownNextKeys) return next;
    if (key === babeAuthorities || key === grandpaAuthorities) {
      const weight = '0100000000000000';
      const keys = listActive(key === babeAuthorities ? 'babe' : 'gran');
      return `0x${encodeList(keys.map((active) => active + weight))}`;
    }
    if (key === paraValidatorKeys) {
      const keys = listActive('para');
      const indices = this.#getSession(session).paraIndices ?? [];
      return `0x${encodeList(indices.map((index) => keys[index] ?? ''))}`;
    }
    if (key === epochStart && session > 0) {
      const start = session * sessionBlocks;
      return `0x${encodeNumber(start - sessionBlocks)}${encodeNumber(start)}`;
    }
    const owner = listMembers(next).find(({ keys }) => key.endsWith(getKey(keys, 'babe')));
    return owner && key === babeKeyOwner(`0x${getKey(owner.keys, 'babe')}`) ? owner.stash : null;
  }

  async close(): Promise<void> {
    this.#ending.abort();
    await this.#running;
    for (const node of this.nodes) await node.stop();
  }
}
