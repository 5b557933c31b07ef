import { existsSync, rmSync } from 'node:fs';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { DistressError, type Distress } from '../../../core/guard/distress.ts';
import type { Term } from '../../../core/safety/ids.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../../core/safety/time.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { decodeText } from '../../../adapters/os/text-file.ts';
import type { Activation, Driver, DriverOptions, Handover } from '../../interface/node/driver.ts';
import {
  HotDriver,
  type ClientReply,
  type HotClientRules,
  type KeyReply,
} from '../../shared/node/hot-driver.ts';
import {
  RestartWatermark,
  buildNodeDeps,
  pollUntil,
  type NodeDeps,
} from '../../shared/node/node.ts';
import { TermRecordFile } from '../../shared/node/term-record.ts';
import { callRpc, type RpcCall } from '../../shared/rpc/rpc.ts';
import { createClient, type Client, type EarlierVotes } from './client.ts';
import { parseNode, type SolanaNode } from '../config.ts';
import { FinalVotes } from './final-votes.ts';
import { recordVoter } from './last-voter.ts';
import { parseKeys, type SolanaKeys } from '../keys/keys.ts';
import {
  fetchConsensus,
  requireHealthy,
  fetchIdentity,
  fetchSlot,
  type SolanaConsensus,
} from '../protocol/node-rpc.ts';
import { packVotes, unpackVotes } from './packed-votes.ts';
import { slotsWithoutTower } from '../rules.ts';
import {
  formats,
  getCarriedMarker,
  hasVotes,
  readLatestVotes,
  readVotes,
  archiveVotes,
  getVotesStamp,
  writeVotes,
} from './saved-votes.ts';
import { startsStaked } from './layout.ts';

/**
 * Solana: the validator runs on both holder and standby, under the node's own unstaked identity.
 * The guard loads and unloads the staked identity through the admin socket. That key is in no file,
 * so a restarted validator does not vote. Past votes are in the tower, or under Alpenglow in the
 * vote history; "tower" below means either.
 */

/**
 * The time for a signed vote to reach the tower. Another thread writes it, and no admin call shows
 * whether its queue is empty.
 */
const quietMs = durationMs(800);
const tickMs = durationMs(100);
/** Shorter than the guard's timeout for an action. The next lease read retries. */
const maxWaitMs = 45_000;
const commandTimeoutMs = 10_000;
/** A validator that has just started reports healthy while it is at most this far behind. */
const healthySlots = 128;
/** How long the result of a rehearsal counts. Each starts a process, and fdctl leaves a log file. */
const rehearsalMs = { agave: 60_000, firedancer: 600_000, failed: 2_000 };

export interface SolanaOptions extends NodeDeps {
  readonly chain: SolanaNode;
  readonly call?: RpcCall;
}

interface IdentityReply extends KeyReply {
  readonly identity: string;
}

export class SolanaDriver extends HotDriver<SolanaNode, IdentityReply> {
  protected readonly rules: HotClientRules = {
    keyLost: {
      code: 'IdentityLost',
      message: 'the validator has lost the staked identity, probably in a restart.',
    },
    keyUnasked: {
      code: 'IdentityUnasked',
      message: 'the validator had the staked identity, although the guard had not set it.',
    },
    onRestart: 'loses-key',
  };
  protected readonly keyFolder = null;
  readonly #client: Client;
  readonly #call: RpcCall;
  readonly #record: TermRecordFile;
  readonly #finalVotes: FinalVotes;
  #restartWatermark = new RestartWatermark(slotsWithoutTower);
  #rehearsal: { readonly atMs: MonotonicMs; readonly failure: string | null } | null = null;

  constructor(options: SolanaOptions) {
    super(options);
    this.#client = createClient(options.chain, options.run);
    this.#call = options.call ?? callRpc;
    this.#record = new TermRecordFile(options.paths.stateDir);
    this.#finalVotes = new FinalVotes(options.paths.stateDir);
  }

  override prepare(_floor: Watermark, term?: Term, _handover?: unknown, since?: Term | null): void {
    super.prepare();
    const record = this.#record.load();
    if (term === undefined || record?.term === term) return;
    const isContinued = record !== null && record.term >= (since ?? term) && record.term < term;
    this.#record.save({ term, exact: isContinued && record.exact });
  }

  /**
   * @throws Error unless the validator verifiably votes with the staked identity, and respects
   * every earlier vote.
   */
  protected async loadKey(activation: Activation, signal: AbortSignal): Promise<void> {
    const { chain } = this.options;
    const { term } = activation;
    if (term === undefined) {
      throw new DistressError(
        'GuardRefused',
        'the activation names no term, but votes are recorded by term',
      );
    }
    // An earlier release sealed the file without parsing it, in whatever encoding it had.
    const text = Buffer.from(decodeText(activation.key));
    const keys = parseKeys(text);
    text.fill(0);
    try {
      if (keys.identity !== chain.identity) {
        throw new DistressError(
          'KeyInvalid',
          `the key belongs to ${keys.identity}, not to ${chain.identity}. Seal the right key, or correct chain.identity in the guard's file`,
        );
      }
      if ((await this.#readIdentity(signal)) !== chain.spareIdentity) {
        throw new Error('the validator is not running with its spare identity');
      }
      await requireHealthy(this.#call, chain.rpc, signal);
      const consensus = await fetchConsensus(this.#call, chain.rpc, signal);
      const earlierVotes = {
        consensus,
        isSaved: await this.#restoreVotes(activation, consensus, signal),
      };
      const failure = await this.#rehearse();
      if (failure) throw new DistressError(failure.code, failure.message);
      this.requireOpening();
      this.#finalVotes.clear();
      this.#record.save({ term, exact: true });
      rmSync(getCarriedMarker(this.options.paths.stateDir), { force: true });
      await this.beforeKey();
      this.#restartWatermark = new RestartWatermark(slotsWithoutTower);
      await this.#toStaked({ keys, earlierVotes, term }, signal);
    } finally {
      keys.drop();
    }
  }

  /**
   * Ensures that every earlier vote is either in the tower or too old to conflict. Returns true if
   * there is a tower.
   */
  async #restoreVotes(
    activation: Activation,
    consensus: SolanaConsensus,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { ledger, identity, client } = this.options.chain;
    const { handover, term, isResumed } = activation;
    // No other node has voted in this term, so this node's tower is authoritative.
    const record = this.#record.load();
    if (record !== null && record.term === term && record.exact) {
      const tower = readVotes(ledger, identity, consensus);
      if (tower === null) {
        throw new DistressError(
          'GuardRefused',
          `the ${formats[consensus].name} of term ${term} is gone; switch over to begin a new term`,
        );
      }
      // The tower may be stale: it is not synced before a vote is sent, and may have been restored
      // from a copy.
      if (isResumed === true && !this.#finalVotes.matches(tower)) {
        await this.#waitForWatermark(activation, consensus, signal);
      }
      return true;
    }
    // Only agave is known to load a vote history.
    const canLoadVotes = consensus === 'tower' || client === 'agave';
    // The previous holder's tower lacks any votes that this node has cast since.
    const votes =
      isResumed !== true && handover && canLoadVotes
        ? unpackVotes(handover, identity, consensus)
        : null;
    const hasOwnVotes =
      votes === null &&
      canLoadVotes &&
      existsSync(getCarriedMarker(this.options.paths.stateDir)) &&
      readVotes(ledger, identity, consensus) !== null;
    if (!hasOwnVotes) archiveVotes(ledger, identity);
    if (votes !== null) {
      writeVotes(ledger, identity, votes, consensus);
      return true;
    }
    // No guard saw the votes from before the hand-over end, so they do not replace the wait.
    await this.#waitForWatermark(activation, consensus, signal);
    return hasOwnVotes;
  }

  async #waitForWatermark(
    activation: Activation,
    consensus: SolanaConsensus,
    signal: AbortSignal,
  ): Promise<void> {
    const { chain, clock } = this.options;
    const floor = await this.#restartWatermark.resolve(
      activation,
      async () => (await fetchSlot(this.#call, chain.rpc, signal)) + healthySlots,
    );
    // Under Alpenglow a validator may vote on any slot above its root.
    const commitment = consensus === 'alpenglow' ? 'finalized' : 'confirmed';
    let head = 0;
    const passed = await pollUntil(
      { clock, timeoutMs: maxWaitMs, signal, intervalMs: tickMs },
      async () => {
        this.requireOpening();
        head = await fetchSlot(this.#call, chain.rpc, signal, commitment).catch(
          logAndReturn('Reading the slot', head),
        );
        return head > floor;
      },
    );
    if (!passed) {
      throw new DistressError(
        'TowerMissing',
        `this node may lack the latest ${formats[consensus].name}, so it votes only after slot ${floor}; the node is at ${head}`,
      );
    }
  }

  async #toStaked(
    { keys, earlierVotes, term }: { keys: SolanaKeys; earlierVotes: EarlierVotes; term: Term },
    signal: AbortSignal,
  ): Promise<void> {
    const { chain, clock } = this.options;
    if (!(await this.#client.addVoter(keys.voterText, commandTimeoutMs))) {
      throw new Error('authorized-voter add failed');
    }
    if (
      !(await this.#client.toStaked(keys.identityText, {
        earlierVotes,
        timeoutMs: commandTimeoutMs,
      }))
    ) {
      if ((await this.#tryIdentity(signal)) === chain.spareIdentity && !earlierVotes.isSaved) {
        this.#record.save({ term, exact: false });
      }
      throw new Error('set-identity failed');
    }
    const isStaked = await pollUntil(
      { clock, timeoutMs: commandTimeoutMs, signal, intervalMs: tickMs },
      async () => {
        this.requireOpening();
        return (await this.#tryIdentity(signal)) === chain.identity;
      },
    );
    if (!isStaked) throw new Error('the validator did not switch to the staked identity');
    recordVoter(this.options.paths.stateDir, keys.voter);
  }

  #tryIdentity(signal: AbortSignal): Promise<string | null> {
    return this.#readIdentity(signal).catch(logAndReturn('Reading the identity', null));
  }

  async #readIdentity(signal: AbortSignal): Promise<string> {
    try {
      return await fetchIdentity(this.#call, this.options.chain.rpc, signal);
    } catch (error) {
      // It may be restarting.
      this.#rehearsal = null;
      throw error;
    }
  }

  /** Switches to the spare identity. If that cannot be verified in time, stops the unit. */
  protected async removeKey(signal: AbortSignal): Promise<void> {
    const { unit, units, chain, clock, stopMs } = this.options;
    let hasVoted = this.key === 'given';
    if (!(await units.isDown(unit))) {
      const startedMs = clock.monotonicMs();
      const leftMs = (): number =>
        Math.max(0, stopMs * 0.75 - elapsedMs(startedMs, clock.monotonicMs()));
      const deadline = AbortSignal.any([signal, clock.timeout(durationMs(Math.max(1, leftMs())))]);
      hasVoted ||= (await this.#tryIdentity(deadline)) === chain.identity;
      const isSpare = await this.#toSpare(leftMs, deadline).catch(
        logAndReturn('Switching to the spare identity', false),
      );
      if (!isSpare) await this.unit.stop();
    }
    // The tower is written before a vote is sent, but not synced. So it is complete only if the
    // machine has kept its power since the last vote.
    const tower = hasVoted ? readLatestVotes(chain.ledger, chain.identity) : null;
    if (tower) this.#finalVotes.record(tower);
  }

  async #toSpare(leftMs: () => number, deadline: AbortSignal): Promise<boolean> {
    const { chain, clock } = this.options;
    const client = this.#client;
    const isSpare = async (): Promise<boolean> =>
      (await this.#tryIdentity(deadline)) === chain.spareIdentity;
    const switchIdentity = async (): Promise<boolean> =>
      (await client.toSpare(leftMs() / 2)) &&
      pollUntil({ clock, timeoutMs: leftMs(), signal: deadline, intervalMs: tickMs }, isSpare);
    const isQuiet = (): Promise<boolean> => this.#isQuiet(leftMs(), deadline);
    if (!client.removeVoters) return (await switchIdentity()) && (await isQuiet()) && isSpare();
    if (!(await client.removeVoters(leftMs() / 4))) return false;
    // No vote begins from here on, so the wait need not follow the switch.
    return (await Promise.all([switchIdentity(), isQuiet()])).every(Boolean) && isSpare();
  }

  /** Waits until no vote has been written for `quietMs`. */
  async #isQuiet(timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    const { chain, clock } = this.options;
    let last = getVotesStamp(chain.ledger, chain.identity);
    let sinceMs = clock.monotonicMs();
    return pollUntil({ clock, timeoutMs, signal, intervalMs: tickMs }, async () => {
      const stamp = getVotesStamp(chain.ledger, chain.identity);
      if (stamp !== last) {
        [last, sinceMs] = [stamp, clock.monotonicMs()];
      }
      return elapsedMs(sinceMs, clock.monotonicMs()) >= quietMs;
    });
  }

  /** The tower, if it is the complete record of a term in which this node voted. */
  async handover(): Promise<Handover | null> {
    const record = this.#record.load();
    if (this.key !== 'none' || record?.exact !== true) return null;
    const tower = readLatestVotes(this.options.chain.ledger, this.options.chain.identity);
    if (tower === null || !this.#finalVotes.matches(tower)) return null;
    return { term: record.term, bytes: packVotes(tower) };
  }

  override lostWatermark(): boolean {
    const record = this.#record.load();
    return (
      record === null ||
      (record.exact && !hasVotes(this.options.chain.ledger, this.options.chain.identity))
    );
  }

  protected async checkLaunch(): Promise<Distress | null> {
    const { unit, chain } = this.options;
    try {
      if (!startsStaked(await this.readLaunch(), chain)) return null;
    } catch (error) {
      const message = `the guard cannot tell which identity ${unit} starts with: ${(error as Error).message}`;
      return { code: 'StartRefused', message };
    }
    const message = `${unit} must start the validator with --identity ${chain.spareKeypair}`;
    return { code: 'GuardRefused', message };
  }

  protected async queryKey(signal: AbortSignal): Promise<IdentityReply> {
    const identity = await this.#readIdentity(signal);
    return { identity, hasKey: identity === this.options.chain.identity };
  }

  protected async query({ identity }: IdentityReply, signal: AbortSignal): Promise<ClientReply> {
    const { rpc, spareIdentity, identity: staked } = this.options.chain;
    const height = await fetchSlot(this.#call, rpc, signal);
    const synced = await requireHealthy(this.#call, rpc, signal).then(
      () => true,
      () => false,
    );
    if (identity !== staked && identity !== spareIdentity) {
      const message = `the validator runs as ${identity}, but chain.spareIdentity is ${spareIdentity}.`;
      return { synced, height, obstacle: { code: 'IdentityUnknown', message } };
    }
    const obstacle = synced && identity === spareIdentity ? await this.#rehearse() : null;
    return { synced, height, obstacle, isLoading: obstacle !== null };
  }

  /** The RPC opens before the ledger is replayed, and admin commands work only afterwards. */
  async #rehearse(): Promise<Distress | null> {
    const { chain, clock, stopMs } = this.options;
    let last = this.#rehearsal;
    const validMs = rehearsalMs[last?.failure === null ? chain.client : 'failed'];
    if (last === null || elapsedMs(last.atMs, clock.monotonicMs()) >= validMs) {
      last = { failure: await this.#client.rehearse(stopMs), atMs: clock.monotonicMs() };
      this.#rehearsal = last;
    }
    if (last.failure === null) return null;
    const message = `the validator is still loading, or chain.command cannot reach it: ${last.failure}`;
    return { code: 'AdminCallFailed', message };
  }
}

export const createDriver = (options: DriverOptions): Driver =>
  new SolanaDriver({ ...buildNodeDeps(options), chain: parseNode(options.config.chain) });
