import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { durationMs, type Clock } from '../../../../../core/safety/time.ts';
import { NodeHead, countRepeats } from '../node-head.ts';
import { RpcError, serveRpc, type Endpoint } from '../rpc-server.ts';

/**
 * A fake NEAR chain that follows the protocol wherever a driver can observe it: heights, epochs,
 * one pool that endorses at every height and may author blocks, nodes that read `validator_key_file` at start and
 * on SIGHUP, GET /status and JSON-RPC (docs.near.org/api/rpc). It records who signed at each
 * height.
 */

/** Based on that release's crates: near-primitives and near-dyn-configs 0.38.0. */
export const fakedClient = { client: 'nearcore', version: '2.14.0' } as const;

export interface Produced {
  readonly height: number;
  readonly node: string;
}

interface Key {
  readonly account_id: string;
  readonly public_key: string;
}

const epochBlocks = 10_000;
/** As for a pool with 2 % of the stake. */
const blocksPerTurn = 50;

const protocolConfig = {
  epoch_length: epochBlocks,
  block_producer_kickout_threshold: 80,
  chunk_producer_kickout_threshold: 80,
  chunk_validator_only_kickout_threshold: 70,
  online_min_threshold: [90, 100],
  online_max_threshold: [99, 100],
};

const newWork = () => ({
  num_produced_blocks: 0,
  num_expected_blocks: 0,
  num_produced_endorsements: 0,
  num_expected_endorsements: 0,
});

export class FakeNearNode {
  readonly name: string;
  readonly home: string;
  readonly head = new NodeHead();
  readonly #chain: FakeNear;
  signer: Key | null = null;
  up = false;
  syncing = false;
  /** As in nearcore#11995: SIGHUP without a key file changes nothing. */
  sticky = false;
  /** Ignores SIGHUP. */
  deaf = false;
  #endpoint: Endpoint | null = null;
  url = '';

  /** Without `keyFile`, the home must already have its config.json. */
  constructor(chain: FakeNear, options: { name: string; home: string; keyFile?: string }) {
    this.#chain = chain;
    this.name = options.name;
    this.home = options.home;
    if (options.keyFile === undefined) return;
    mkdirSync(options.home, { recursive: true });
    writeFileSync(
      join(options.home, 'config.json'),
      JSON.stringify({
        genesis_file: 'genesis.json',
        validator_key_file: options.keyFile,
        expected_shutdown: null,
        tracked_shards_config: { ShadowValidator: chain.account },
        store: { load_mem_tries_for_tracked_shards: true },
      }),
    );
  }

  async start(port = 0): Promise<void> {
    if (this.up) return;
    this.up = true;
    this.signer = this.readKey();
    this.#endpoint = await serveRpc(
      (method, params) => this.#chain.answer(this, method, params),
      (path) => (path === '/status' ? this.#chain.status(this) : undefined),
      port,
    );
    this.url = this.#endpoint.url;
  }

  async stop(): Promise<void> {
    this.up = false;
    await this.#endpoint?.close();
    this.#endpoint = null;
  }

  async hangUp(): Promise<boolean> {
    if (!this.up) return false;
    if (this.deaf) return true;
    const found = this.readKey();
    if (found !== null || !this.sticky) this.signer = found;
    return true;
  }

  get config(): { validator_key_file: string; expected_shutdown: number | null } {
    return JSON.parse(readFileSync(join(this.home, 'config.json'), 'utf8')) as {
      validator_key_file: string;
      expected_shutdown: number | null;
    };
  }

  readKey(): Key | null {
    const file = resolve(this.home, this.config.validator_key_file);
    return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Key) : null;
  }
}

export class FakeNear {
  readonly account = 'amber.poolv1.near';
  readonly key: Key & { secret_key: string } = {
    account_id: 'amber.poolv1.near',
    public_key: 'ed25519:Fy98iubznwwtubonQuijDZprzkcfhgrbg2eyNUMPaGN7',
    secret_key:
      'ed25519:3UJrsmE96Do2ojkKivgfup3ssoWqA8uNSnDjwwmGScTQbUmCgsTCDjp8XkeVAdLgcnVKRqoMCoCs95bUCDuiDFfh',
  };
  readonly nodes: FakeNearNode[] = [];
  readonly produced: Produced[] = [];
  height = 1_000;
  /** As three in four pools do. */
  onlyEndorses = false;
  #work = newWork();
  windows: [number, number][] = [];
  #ending = new AbortController();
  #running: Promise<void> | null = null;

  node(options: { name: string; home: string; keyFile?: string }): FakeNearNode {
    const made = new FakeNearNode(this, options);
    this.nodes.push(made);
    return made;
  }

  run(clock: Clock, blockMs: number): void {
    const { signal } = this.#ending;
    this.#running = (async () => {
      while (!signal.aborted) {
        await this.tick();
        await clock.sleep(durationMs(blockMs), signal).catch(() => undefined);
      }
    })();
  }

  async tick(): Promise<void> {
    this.height += 1;
    const before = this.produced.length;
    for (const { name, head, syncing, signer } of this.nodes.filter(({ up }) => up)) {
      const due = head.advance(this.height);
      if (syncing || signer?.public_key !== this.key.public_key) continue;
      for (const height of due) this.produced.push({ height, node: name });
    }
    this.#count(this.produced.slice(before).some(({ height }) => height === this.height));
    for (const node of this.nodes) {
      const { expected_shutdown: at } = node.config;
      if (node.up && at !== null && this.height >= at) await node.stop();
    }
  }

  #isTurn(height: number): boolean {
    return !this.onlyEndorses && height % blocksPerTurn === 0;
  }

  #count(isSigned: boolean): void {
    if (this.height === this.#epochStart) this.#work = newWork();
    this.#work.num_expected_endorsements += 1;
    this.#work.num_produced_endorsements += Number(isSigned);
    if (!this.#isTurn(this.height)) return;
    this.#work.num_expected_blocks += 1;
    this.#work.num_produced_blocks += Number(isSigned);
  }

  /** Signatures for a height that was already signed. */
  get doubles(): number {
    return countRepeats(this.produced.map(({ height }) => height));
  }

  status(node: FakeNearNode): unknown {
    return {
      chain_id: 'mainnet',
      latest_protocol_version: 88,
      node_key: node.signer?.public_key ?? null,
      node_public_key: 'ed25519:9BQxKLV1Yrd6gSwwPzGZ2oSmwJmPRcTvTKMMB9XVLDhs',
      protocol_version: 88,
      rpc_addr: '0.0.0.0:3030',
      sync_info: {
        epoch_start_height: this.#epochStart,
        latest_block_height: node.head.at(this.height),
        syncing: node.syncing,
      },
      validator_account_id: node.signer?.account_id ?? null,
      validator_public_key: node.signer?.public_key ?? null,
      validators: this.onlyEndorses ? [] : [{ account_id: this.account }],
      version: {
        version: fakedClient.version,
        build: fakedClient.version,
        commit: '0'.repeat(40),
        rustc_version: '1.95.0',
      },
    };
  }

  get #epochStart(): number {
    return this.height - (this.height % epochBlocks);
  }

  answer(node: FakeNearNode, method: string, params: unknown): unknown {
    if (method === 'status') return this.status(node);
    if (method === 'validators') return this.#validators();
    if (
      method === 'maintenance_windows' &&
      (params as { account_id?: unknown }).account_id === this.account
    ) {
      return this.windows.map(([start, end]) => ({ start, end }));
    }
    if (method === 'EXPERIMENTAL_protocol_config') return protocolConfig;
    if (method === 'block') return this.#block((params as { block_id?: unknown }).block_id);
    throw new RpcError(-32601, 'Method not found');
  }

  #validators(): unknown {
    return {
      current_validators: [
        {
          account_id: 'other.poolv1.near',
          public_key: `ed25519:${'1'.repeat(32)}`,
          is_slashed: false,
          num_produced_blocks: 9,
          num_expected_blocks: 9,
        },
        {
          account_id: this.account,
          public_key: this.key.public_key,
          is_slashed: false,
          ...this.#work,
        },
      ],
      next_validators: [{ account_id: this.account, public_key: this.key.public_key }],
      epoch_start_height: this.#epochStart,
    };
  }

  #block(height: unknown): unknown {
    if (typeof height !== 'number' || height > this.height) {
      throw new RpcError(-32000, 'Server error');
    }
    const mine =
      this.#isTurn(height) && this.produced.some((produced) => produced.height === height);
    return { author: mine ? this.account : 'other.poolv1.near', header: { height }, chunks: [] };
  }

  async close(): Promise<void> {
    this.#ending.abort();
    await this.#running;
    for (const node of this.nodes) await node.stop();
  }
}
