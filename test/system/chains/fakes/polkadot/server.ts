import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  babeAuthorities,
  babeKeyOwner,
  nextKeys,
  queuedKeys,
  sessionValidators,
} from '../../../../../chains/polkadot/storage.ts';
import { durationMs, type Clock } from '../../../../../core/safety/time.ts';
import { NodeHead, countRepeats } from '../node-head.ts';
import { RpcError, serveRpc, type Endpoint } from '../rpc-server.ts';

/**
 * A fake relay chain that follows the protocol wherever a driver can observe it: finalized blocks
 * with BABE digests, sessions, `setKeys` that takes effect in the session after next, keystores,
 * and the RPC of polkadot-sdk (`sc-rpc-api` author, chain, state, system). It records who authored
 * with which key.
 */

/**
 * Based on that release's crates: polkadot-cli 42.0.0, sc-rpc-api 0.61.0 and pallet-session 50.0.0.
 */
export const fakedClient = { client: 'polkadot', version: '1.25.1' } as const;

const hex = (text: string): string => createHash('sha256').update(text).digest('hex');
const stash = `0x${hex('stash')}`;
const sessionBlocks = 20;
/** Its own stash and three others. */
const authorities = 4;

export interface AuthoredBlock {
  readonly height: number;
  readonly node: string;
  readonly key: string;
}

/** Two keys: GRANDPA and BABE. */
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

export class FakePolkadotNode {
  readonly name: string;
  /** Where `author_insertKey` puts keys, and where they are read at start. */
  readonly keystore: string;
  readonly head = new NodeHead();
  readonly #chain: FakePolkadot;
  up = false;
  syncing = false;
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

  async start(): Promise<void> {
    if (this.up) return;
    this.up = true;
    // A file is named by the type of the key, four bytes, and the public key.
    this.keys = new Set(readdirSync(this.keystore).map((name) => name.slice(8)));
    this.#endpoint = await serveRpc((method, params) =>
      this.#answer(method, Array.isArray(params) ? (params as unknown[]) : []),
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

  #answer(method: string, params: readonly unknown[]): unknown {
    const [first, second, third] = params;
    if (method === 'system_health') {
      return { peers: 12, isSyncing: this.syncing, shouldHavePeers: true };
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

export class FakePolkadot {
  readonly genesisHash = '0x91b171bb158e2d3848fa23a9f1c25182fb8e20313b2c1eb49219da7a70ce90c3';
  readonly stash = stash;
  readonly others = Array.from({ length: authorities - 1 }, (_, index) => ({
    stash: `0x${hex(`other ${index}`)}`,
    keys: createSessionKeys(`other ${index}`),
  }));
  readonly nodes: FakePolkadotNode[] = [];
  readonly authored: AuthoredBlock[] = [];
  /** GRANDPA votes, one per block. */
  readonly voted: AuthoredBlock[] = [];
  /** The index of each block's author, by height from 0. */
  readonly blocks: number[] = [0];
  next: string | null;
  queued: string;
  current: string;
  #ending = new AbortController();
  #running: Promise<void> | null = null;

  constructor(keys: SessionKeys) {
    this.next = this.queued = this.current = keys.all;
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
    return this.blocks.length - 1;
  }

  tick(): void {
    const height = this.blocks.length;
    if (height % sessionBlocks === 0) {
      this.current = this.queued;
      this.queued = this.next ?? this.queued;
    }
    this.#vote(height);
    const babe = this.current.slice(66);
    const mine = height % authorities === 0;
    const able = mine
      ? this.nodes.filter(
          ({ up, syncing, authority, keys, head }) =>
            up && !syncing && authority && keys.has(babe) && head.at(height) === height,
        )
      : [];
    for (const { name } of able) this.authored.push({ height, node: name, key: babe });
    // If the stash has no author, another validator takes the slot as a secondary.
    this.blocks.push(able.length > 0 ? 0 : 1 + (height % (authorities - 1)));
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
    const [first] = params;
    if (method === 'chain_getBlockHash') {
      return first === 0 ? this.genesisHash : this.#hash(Number(first));
    }
    if (method === 'chain_getFinalizedHead') return this.#hash(Math.max(0, head - 1));
    if (method === 'chain_getHeader') {
      return this.#header(first === undefined ? head : this.#getHeight(first));
    }
    if (method === 'state_getStorage') return this.#stored(first);
    throw new RpcError(-32601, 'Method not found');
  }

  #hash(height: number): string {
    return height === 0 ? this.genesisHash : `0x${height.toString(16).padStart(64, '0')}`;
  }

  #getHeight(hash: unknown): number {
    return hash === this.genesisHash ? 0 : Number.parseInt(String(hash).slice(2), 16);
  }

  #header(height: number): unknown {
    const index = this.blocks[height];
    if (index === undefined) return null;
    const data = Buffer.alloc(13);
    data.writeUInt8(2, 0);
    data.writeUInt32LE(index, 1);
    data.writeBigUInt64LE(BigInt(height), 5);
    const log = `0x06${Buffer.from('BABE').toString('hex')}34${data.toString('hex')}`;
    return {
      number: `0x${height.toString(16)}`,
      parentHash: this.#hash(Math.max(0, height - 1)),
      digest: { logs: [log] },
      stateRoot: '0x00',
      extrinsicsRoot: '0x00',
    };
  }

  #stored(key: unknown): unknown {
    const count = (authorities * 4).toString(16).padStart(2, '0');
    const all = [
      { stash: this.stash, keys: this.current },
      ...this.others.map(({ stash, keys }) => ({ stash, keys: keys.all })),
    ];
    if (key === sessionValidators) {
      return `0x${count}${all.map(({ stash }) => stash.slice(2)).join('')}`;
    }
    if (key === queuedKeys) {
      return `0x${count}${[{ stash: this.stash, keys: this.queued }, ...all.slice(1)].map(({ stash, keys }) => stash.slice(2) + keys.slice(2)).join('')}`;
    }
    if (key === babeAuthorities) {
      return `0x${count}${all.map(({ keys }) => `${keys.slice(66)}0100000000000000`).join('')}`;
    }
    if (key === nextKeys(this.stash)) return this.next;
    const registered = [{ stash: this.stash, keys: this.next }, ...all.slice(1)];
    const owner = registered.find(
      ({ keys }) => keys !== null && key === babeKeyOwner(`0x${keys.slice(66)}`),
    );
    return owner?.stash ?? null;
  }

  async close(): Promise<void> {
    this.#ending.abort();
    await this.#running;
    for (const node of this.nodes) await node.stop();
  }
}
