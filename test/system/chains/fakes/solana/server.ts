import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { readVotes, votesFile } from '../../../../../chains/solana/node/saved-votes.ts';
import type { SolanaConsensus } from '../../../../../chains/solana/protocol/node-rpc.ts';
import { durationMs, type Clock } from '../../../../../core/safety/time.ts';
import { NodeHead, countRepeats } from '../node-head.ts';
import { RpcError, serveRpc, type Endpoint } from '../rpc-server.ts';
import { serveAdmin, type AdminSocket } from './admin.ts';
import { pairFromSeed, randomPair, type Pair } from './pair.ts';
import { readLastVote, buildTower, buildVoteHistory } from './saved.ts';

/**
 * A fake Solana cluster that follows the protocol wherever a driver can observe it: slots, one vote
 * account, nodes with an identity, voters and a tower, and `admin.rpc` and JSON-RPC as in agave 4.4
 * (`validator/src/admin_rpc_service.rs`, `rpc/src/rpc.rs`). It records every vote with its node,
 * and so detects what the real cluster would punish.
 */

export const fakedClient = { client: 'agave', version: '4.4.0' } as const;

const epochSlots = 432_000;
const landingSlots = 2;
const delinquentSlots = 128;
/** A vote stays in the tower until this many follow it. */
const towerDepth = 32;
const genesisHash = '5eykt4UsFv8P8NJdTREpY1vzqKqZKvdpKuc147dw2N9d';
const otherValidators = [2, 3].map((fill) => pairFromSeed(Buffer.alloc(32, fill)).address);

const zeros = (length: number): number[] => Array.from({ length }, () => 0);
const genesisCert = {
  block: { block_id: zeros(32), slot: 0 },
  signature: { bitmap: [0], signature: zeros(192) },
};

export interface SolanaVote {
  readonly slot: number;
  readonly node: string;
}

export class FakeSolanaNode {
  readonly name: string;
  readonly ledger: string;
  readonly spare: Pair;
  readonly head = new NodeHead();
  readonly #cluster: SolanaCluster;
  identity: Pair;
  voters: Pair[] = [];
  up = false;
  /** It has not replayed its ledger yet, so it follows no slot and refuses `set-identity`. */
  loading = false;
  behind = false;
  /** `set-identity` succeeds but changes nothing. */
  deaf = false;
  /** Its admin socket does not respond. */
  wedged = false;
  /** An interrupted identity change left a lock (Firedancer). */
  locked = false;
  lastVote: number | null = null;
  /** With a tower, agave's replay thread adopts a new identity only after its vote on the next block. */
  #replayIdentity = '';
  /** The last vote in the tower that it has loaded or written. */
  #savedVote = 0;
  #endpoint: Endpoint | null = null;
  #admin: AdminSocket | null = null;
  url = '';

  constructor(cluster: SolanaCluster, options: { name: string; ledger: string; spare: Pair }) {
    this.#cluster = cluster;
    this.name = options.name;
    this.ledger = options.ledger;
    this.spare = options.spare;
    this.identity = options.spare;
    mkdirSync(options.ledger, { recursive: true });
  }

  /** Starts as under systemd: with the spare identity and without a voter. */
  launch(): void {
    Object.assign(this, { up: true, identity: this.spare, voters: [], lastVote: null });
    this.#replayIdentity = this.spare.address;
  }

  async start(port = 0): Promise<void> {
    if (this.up) return;
    this.launch();
    this.#endpoint = await serveRpc(
      (method, params) => this.answer(method, params),
      undefined,
      port,
    );
    this.url = this.#endpoint.url;
    this.#admin = await serveAdmin(this);
  }

  async stop(): Promise<void> {
    this.up = false;
    await this.#endpoint?.close();
    await this.#admin?.close();
    this.#endpoint = this.#admin = null;
  }

  /** @throws RpcError as agave does. */
  setIdentity(pair: Pair, requireTower: boolean, requireHistory: boolean): void {
    if (this.deaf) return;
    const { consensus, identity } = this.#cluster;
    const saved = readVotes(this.ledger, pair.address, consensus);
    if (
      requireHistory &&
      consensus === 'alpenglow' &&
      pair.address === identity.address &&
      saved === null
    ) {
      throw new RpcError(-32602, `Unable to load vote history file for identity ${pair.address}`);
    }
    if (requireTower && readVotes(this.ledger, pair.address, 'tower') === null) {
      throw new RpcError(
        -32602,
        `Unable to load tower file for identity ${pair.address}: IO Error: No such file`,
      );
    }
    this.identity = pair;
    if (consensus === 'alpenglow') this.#adoptIdentity();
  }

  #adoptIdentity(): void {
    this.#replayIdentity = this.identity.address;
    const saved = readVotes(this.ledger, this.#replayIdentity, this.#cluster.consensus);
    this.#savedVote = (saved && readLastVote(saved)) ?? 0;
    // Without a tower, one is rebuilt from the votes on chain.
    this.lastVote =
      saved === null
        ? Math.min(this.#cluster.landed, this.head.at(this.#cluster.slot))
        : readLastVote(saved);
  }

  addVoter(pair: Pair): void {
    if (this.voters.some(({ address }) => address === pair.address)) {
      throw new RpcError(-32602, 'Authorized voter already present');
    }
    this.voters.push(pair);
  }

  voteOn(slot: number): void {
    this.#vote(slot);
    if (this.#replayIdentity === this.identity.address) return;
    this.#adoptIdentity();
    this.#vote(slot);
  }

  #vote(slot: number): void {
    const { identity, voter, consensus } = this.#cluster;
    if (
      !this.up ||
      this.#replayIdentity !== identity.address ||
      !this.voters.some(({ address }) => address === voter.address)
    ) {
      return;
    }
    if (this.behind || (this.lastVote !== null && slot <= this.lastVote)) return;
    this.lastVote = slot;
    const file = votesFile(this.ledger, identity.address, consensus);
    writeFileSync(
      `${file}.new`,
      (consensus === 'tower' ? buildTower : buildVoteHistory)(identity, slot),
    );
    renameSync(`${file}.new`, file);
    this.#cluster.take({ slot, node: this.name }, this.#savedVote);
    this.#savedVote = slot;
  }

  answer(method: string, params: unknown): unknown {
    if (method === 'getIdentity') return { identity: this.identity.address };
    if (method === 'getVersion') return { 'feature-set': 1, 'solana-core': fakedClient.version };
    if (method === 'getHealth') {
      if (this.loading) throw new RpcError(-32005, 'Node is unhealthy', { numSlotsBehind: null });
      if (this.behind) {
        throw new RpcError(-32005, 'Node is behind by 42 slots', { numSlotsBehind: 42 });
      }
      return 'ok';
    }
    return this.#cluster.answer(method, params, this.head.at(this.#cluster.slot));
  }
}

export class SolanaCluster {
  readonly identity: Pair;
  readonly voter: Pair;
  readonly voteAccount = randomPair().address;
  readonly genesisHash = genesisHash;
  readonly nodes: FakeSolanaNode[] = [];
  readonly votes: SolanaVote[] = [];
  consensus: SolanaConsensus = 'tower';
  /** How many slots finality is behind. */
  unfinalized = 2;
  slot = 1_000;
  landed = 990;
  credits = 5_000;
  lamports = 5_000_000_000;
  /** Leader slots of the staked identity, from the beginning of the epoch. */
  leaderSlots: number[] = [];
  #forgottenOwn = 0;
  #ending = new AbortController();
  #running: Promise<void> | null = null;

  constructor(identity = randomPair()) {
    this.identity = this.voter = identity;
  }

  node(options: { name: string; ledger: string }): FakeSolanaNode {
    const made = new FakeSolanaNode(this, { ...options, spare: randomPair() });
    this.nodes.push(made);
    return made;
  }

  /** Produces a slot every `slotMs`, until `close`. */
  run(clock: Clock, slotMs: number): void {
    const { signal } = this.#ending;
    this.#running = (async () => {
      while (!signal.aborted) {
        this.tick();
        await clock.sleep(durationMs(slotMs), signal).catch(() => undefined);
      }
    })();
  }

  tick(): void {
    this.slot += 1;
    for (const node of this.nodes.filter(({ up, loading }) => up && !loading)) {
      for (const slot of node.head.advance(this.slot)) node.voteOn(slot);
    }
    const last = this.votes.findLast(({ slot }) => slot <= this.slot - landingSlots);
    if (last !== undefined && last.slot > this.landed) {
      this.landed = last.slot;
      this.credits += 1;
    }
  }

  /** @param savedVote the last vote in the voter's tower. */
  take(vote: SolanaVote, savedVote = Infinity): void {
    const own = this.votes.findLast(({ node }) => node === vote.node);
    if (own && own.slot > savedVote && vote.slot <= own.slot + towerDepth) this.#forgottenOwn += 1;
    this.votes.push(vote);
  }

  /** Votes on a slot that already had one. */
  get doubles(): number {
    return countRepeats(this.votes.map(({ slot }) => slot));
  }

  /**
   * Votes that a complete tower might have prevented: those below another node's earlier vote, and
   * those that closely follow a vote of the same node that its tower lacks.
   */
  get forgotten(): number {
    let highest: SolanaVote | null = null;
    let count = this.#forgottenOwn;
    for (const vote of this.votes) {
      if (highest !== null && vote.slot <= highest.slot && vote.node !== highest.node) count += 1;
      if (highest === null || vote.slot > highest.slot) highest = vote;
    }
    return count;
  }

  /** @param head the head of the queried node. */
  answer(method: string, params: unknown, head: number): unknown {
    const [first] = Array.isArray(params) ? (params as unknown[]) : [];
    if (method === 'getSlot')
      return this.#slotAt(head, first as { commitment?: string } | undefined);
    if (method === 'getAgGenesisCert') return this.consensus === 'tower' ? null : genesisCert;
    if (method === 'getGenesisHash') return this.genesisHash;
    if (method === 'getBalance' && typeof first === 'string') {
      return {
        context: { apiVersion: fakedClient.version, slot: this.slot },
        value: [this.identity.address, this.voteAccount].includes(first) ? this.lamports : 0,
      };
    }
    if (method === 'getEpochInfo') {
      return {
        absoluteSlot: this.slot,
        blockHeight: this.slot,
        epoch: 0,
        slotIndex: this.slot,
        slotsInEpoch: epochSlots,
        transactionCount: 1,
      };
    }
    if (method === 'getRecentPerformanceSamples') {
      const counts = { numNonVoteTransactions: 0, numTransactions: 150 };
      return [{ ...counts, numSlots: 150, samplePeriodSecs: 60, slot: this.slot }];
    }
    if (method === 'getAccountInfo') return this.#accountInfo(params as unknown[]);
    if (method === 'getMultipleAccounts') {
      const [addresses, options] = params as [string[], unknown];
      const value = addresses.map((address) => this.#accountInfo([address, options]).value);
      return { context: { slot: this.slot }, value };
    }
    if (method === 'getMinimumBalanceForRentExemption') return 27_074_400;
    if (method === 'getBlockProduction') {
      const byIdentity = { [otherValidators[0] ?? '']: [this.slot, this.slot] };
      return { value: { byIdentity, range: { firstSlot: 0, lastSlot: this.slot } } };
    }
    if (method === 'getLeaderSchedule') return this.#leaderSchedule(params as unknown[]);
    if (method === 'getVoteAccounts') {
      return this.#voteAccounts((first as { votePubkey?: unknown } | undefined)?.votePubkey);
    }
    throw new RpcError(-32601, 'Method not found');
  }

  #slotAt(head: number, { commitment = 'finalized' } = {}): number {
    return head - (commitment === 'finalized' ? this.unfinalized : 0);
  }

  #accountInfo([address, options]: unknown[]): { context: unknown; value: unknown } {
    const context = { apiVersion: fakedClient.version, slot: this.slot };
    if (address === this.identity.address) {
      const value = { data: ['', 'base64'], executable: false, lamports: this.lamports };
      return { context, value };
    }
    if (address !== this.voteAccount) return { context, value: null };
    if ((options as { encoding?: unknown } | undefined)?.encoding !== 'jsonParsed') {
      throw new RpcError(-32600, 'the account is too large for base58');
    }
    const info = {
      authorizedVoters: [{ authorizedVoter: this.voter.address, epoch: 0 }],
      nodePubkey: this.identity.address,
    };
    const data = { parsed: { info, type: 'vote' }, program: 'vote', space: 3_762 };
    return { context, value: { data, executable: false, lamports: this.lamports } };
  }

  #leaderSchedule([slot, options]: unknown[]): unknown {
    // The next epoch is not scheduled.
    if (typeof slot === 'number' && slot >= epochSlots) return null;
    const requested = (options as { identity?: unknown } | undefined)?.identity;
    if (requested !== this.identity.address || this.leaderSlots.length === 0) {
      throw new RpcError(-32022, 'the identity is not in the leader schedule');
    }
    return { [this.identity.address]: this.leaderSlots };
  }

  #voteAccounts(vote: unknown): unknown {
    const account = {
      activatedStake: 42_000_000_000,
      commission: 0,
      // The real one showed none early in its first epoch under Alpenglow.
      epochCredits: this.consensus === 'tower' ? [[0, this.credits, 0]] : [],
      epochVoteAccount: true,
      inflationRewardsCommissionBps: 0,
      lastVote: this.landed,
      nodePubkey: this.identity.address,
      rootSlot: this.landed - 31,
      votePubkey: this.voteAccount,
    };
    const found = vote === undefined || vote === this.voteAccount ? [account] : [];
    const isDelinquent = this.landed + delinquentSlots < this.slot;
    const others = otherValidators.map((address) => ({
      ...account,
      ...{ activatedStake: 10 * account.activatedStake, lastVote: this.slot - landingSlots },
      ...{ nodePubkey: address, votePubkey: address },
    }));
    const listedOthers = vote === undefined ? others : [];
    if (isDelinquent) return { current: listedOthers, delinquent: found };
    return { current: [...found, ...listedOthers], delinquent: [] };
  }

  async close(): Promise<void> {
    this.#ending.abort();
    await this.#running;
    for (const node of this.nodes) await node.stop();
  }
}

/** The file `solana-keygen new` writes. */
export const keypairFile = (file: string, pair: Pair): string => {
  writeFileSync(file, pair.text, { mode: 0o600 });
  return readFileSync(file, 'utf8') === pair.text ? file : '';
};
