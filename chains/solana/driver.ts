import { existsSync, rmSync } from 'node:fs';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { DistressError, validatorDown } from '../../core/guard/distress.ts';
import type { Term } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { decodeText } from '../../adapters/os/text-file.ts';
import type { Activation, Driver, DriverOptions, Handover, Health } from '../driver.ts';
import {
  ensureStopped,
  RestartWatermark,
  buildNodeDeps,
  NodeLifecycle,
  pollUntil,
  type NodeDeps,
} from '../node.ts';
import { TermRecordFile } from '../term-record.ts';
import { callRpc, type RpcCall } from '../rpc.ts';
import { createClient, type Client, type EarlierVotes } from './client.ts';
import { parseNode, type SolanaNode } from './config.ts';
import { parseKeys, startsWithIdentity, type SolanaKeys } from './keys.ts';
import { fetchConsensus, requireHealthy, fetchIdentity, fetchSlot } from './node-rpc.ts';
import { packVotes, unpackVotes } from './packed-votes.ts';
import { slotsWithoutTower } from './rules.ts';
import {
  formats,
  getCarriedMarker,
  hasVotes,
  readLatestVotes,
  readVotes,
  archiveVotes,
  getVotesStamp,
  writeVotes,
  type SolanaConsensus,
} from './saved-votes.ts';

/**
 * Solana: the validator runs on both holder and standby, under the node's own unstaked identity.
 * The guard loads and unloads the staked identity through the admin socket. That key is in no file,
 * so a restarted validator does not vote. Past votes are in the tower, or under Alpenglow in the
 * vote history; "tower" below means either.
 */

/** Longer than two slots plus one replay loop, so any vote in progress has been written by then. */
const quietMs = durationMs(800);
const tickMs = durationMs(100);
/** Shorter than the guard's timeout for an action. The next lease read retries. */
const maxWaitMs = 45_000;
const commandTimeoutMs = 10_000;
/** A validator that has just started reports healthy while it is at most this far behind. */
const healthySlots = 128;

export interface SolanaOptions extends NodeDeps {
  readonly chain: SolanaNode;
  readonly call?: RpcCall;
}

export class SolanaDriver implements Driver {
  readonly #options: SolanaOptions;
  readonly #client: Client;
  readonly #call: RpcCall;
  readonly #record: TermRecordFile;
  readonly #lifecycle = new NodeLifecycle();
  readonly #restartWatermark = new RestartWatermark(slotsWithoutTower);
  /** A validator that gets the staked key from elsewhere is kept down. */
  #keepDown = false;
  /** Whether the unit was down at this guard's first check, as it is after a power cut. */
  #wasDown: boolean | null = null;
  /**
   * The tower after this guard saw the validator vote and then stop. It is certainly the latest
   * one.
   */
  #finalTower: Buffer | null = null;
  /**
   * This guard has activated the validator or seen it vote. Otherwise a power cut may have erased
   * the last votes, because the tower is not synced before a vote is sent.
   */
  #isTowerCurrent = false;

  constructor(options: SolanaOptions) {
    this.#options = options;
    this.#client = createClient(options.chain, options.run);
    this.#call = options.call ?? callRpc;
    this.#record = new TermRecordFile(options.paths.stateDir);
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#lifecycle.keepUp({ ...this.#options, mayStart: () => !this.#keepDown }, signal);
  }

  prepare(_floor: Watermark, term?: Term): void {
    // While the validator votes on its own, only its tower has the last vote.
    this.#options.clearWatermark();
    if (term !== undefined && this.#record.load()?.term !== term) {
      this.#record.save({ term, exact: false });
    }
  }

  /**
   * @throws Error unless the validator verifiably votes with the staked identity, and respects
   * every earlier vote.
   */
  async activate(activation: Activation, signal: AbortSignal): Promise<void> {
    this.#lifecycle.begin();
    const { chain } = this.#options;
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
      if (this.#lifecycle.isClosing)
        throw new Error('the gate closed before the activation finished');
      this.#record.save({ term, exact: true });
      rmSync(getCarriedMarker(this.#options.paths.stateDir), { force: true });
      this.#isTowerCurrent = true;
      await this.#toStaked({ keys, earlierVotes, term }, signal);
      this.#lifecycle.open();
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
    const { ledger, identity, client } = this.#options.chain;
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
      if (isResumed === true && this.#finalTower?.equals(tower) !== true) {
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
      existsSync(getCarriedMarker(this.#options.paths.stateDir)) &&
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
    const { chain, clock } = this.#options;
    const behind = this.#wasDown === false ? 0 : healthySlots;
    const floor = await this.#restartWatermark.resolve(
      activation,
      async () => (await fetchSlot(this.#call, chain.rpc, signal)) + behind,
    );
    // Under Alpenglow a validator may vote on any slot above its root.
    const commitment = consensus === 'alpenglow' ? 'finalized' : 'confirmed';
    let head = 0;
    const passed = await pollUntil(
      { clock, timeoutMs: maxWaitMs, signal, intervalMs: tickMs },
      async () => {
        if (this.#lifecycle.isClosing)
          throw new Error('the gate closed before the activation finished');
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
    const { chain, clock } = this.#options;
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
        if (this.#lifecycle.isClosing)
          throw new Error('the gate closed before the activation finished');
        return (await this.#tryIdentity(signal)) === chain.identity;
      },
    );
    if (!isStaked) throw new Error('the validator did not switch to the staked identity');
  }

  #tryIdentity(signal: AbortSignal): Promise<string | null> {
    return this.#readIdentity(signal).catch(logAndReturn('Reading the identity', null));
  }

  #readIdentity(signal: AbortSignal): Promise<string> {
    return fetchIdentity(this.#call, this.#options.chain.rpc, signal);
  }

  // The validator has no gate that closes immediately. `demote` follows, and an activation in
  // progress aborts at its next step.
  closeGate(): void {
    this.#lifecycle.close();
  }

  /**
   * Switches to the spare identity, and verifies that voting has stopped. If that takes too long,
   * stops the unit.
   * @throws if neither can be verified.
   */
  async demote(signal: AbortSignal): Promise<void> {
    const { unit, units } = this.#options;
    await this.#lifecycle.demote(async () => {
      const isDown = await units.isDown(unit);
      this.#wasDown ??= isDown;
      if (isDown) {
        this.#keepDown ||= startsWithIdentity(
          await units.property(unit, 'ExecStart'),
          this.#options.chain.identity,
        );
      } else if (
        !(await this.#toSpare(signal).catch(logAndReturn('Switching to the spare identity', false)))
      )
        await ensureStopped(this.#options);
    });
  }

  async #toSpare(signal: AbortSignal): Promise<boolean> {
    const { chain, clock, stopMs } = this.#options;
    const startedMs = clock.monotonicMs();
    const leftMs = (): number =>
      Math.max(0, stopMs * 0.75 - elapsedMs(startedMs, clock.monotonicMs()));
    const deadline = AbortSignal.any([signal, clock.timeout(durationMs(Math.max(1, leftMs())))]);
    const wasStaked = (await this.#tryIdentity(deadline)) === chain.identity;
    this.#isTowerCurrent ||= wasStaked;
    if (!(await this.#client.toSpare(leftMs() / 2))) return false;
    const isSpare = async (): Promise<boolean> =>
      (await this.#tryIdentity(deadline)) === chain.spareIdentity;
    if (
      !(await pollUntil(
        { clock, timeoutMs: leftMs(), signal: deadline, intervalMs: tickMs },
        isSpare,
      ))
    ) {
      return false;
    }
    const stopped = (await this.#isQuiet(leftMs(), deadline)) && (await isSpare());
    if (stopped && wasStaked) this.#finalTower = readLatestVotes(chain.ledger, chain.identity);
    return stopped;
  }

  /** Waits until no vote has been written for `quietMs`. */
  async #isQuiet(timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    const { chain, clock } = this.#options;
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
    const bytes =
      this.#lifecycle.isDemoted && this.#isTowerCurrent && record?.exact === true
        ? readLatestVotes(this.#options.chain.ledger, this.#options.chain.identity)
        : null;
    return record === null || bytes === null
      ? null
      : { term: record.term, bytes: packVotes(bytes) };
  }

  /** Votes are sent before they land, so only the tower has the exact last one. */
  async watermark(): Promise<Watermark | null> {
    return null;
  }

  lostWatermark(): boolean {
    const record = this.#record.load();
    return (
      record === null ||
      (record.exact && !hasVotes(this.#options.chain.ledger, this.#options.chain.identity))
    );
  }

  async health(isHolder: boolean, signal: AbortSignal): Promise<Health> {
    const { chain } = this.#options;
    try {
      const identity = await this.#readIdentity(signal);
      const height = await fetchSlot(this.#call, chain.rpc, signal);
      const synced = await requireHealthy(this.#call, chain.rpc, signal).then(
        () => true,
        () => false,
      );
      if (isHolder && identity !== chain.identity) {
        return {
          synced,
          height,
          stalled: true,
          distress: {
            code: 'IdentityLost',
            message: `the validator runs as ${identity} instead of the staked identity, probably after a restart.`,
          },
        };
      }
      if (identity !== chain.identity && identity !== chain.spareIdentity) {
        const message = `the validator runs as ${identity}, but chain.spareIdentity is ${chain.spareIdentity}.`;
        return { synced, height, distress: { code: 'IdentityUnknown', message } };
      }
      if (isHolder || this.#lifecycle.isActivationRequested || identity !== chain.identity) {
        return { synced, height, distress: null };
      }
      // It got the key from somewhere else. Demote it before reporting, and keep it down so that a
      // restart cannot bring the key back.
      this.#keepDown = true;
      await this.demote(signal).catch(logAndReturn('Demoting an unexpected validator', undefined));
      return {
        synced,
        height,
        distress: {
          code: 'IdentityUnasked',
          message: 'the validator had the staked identity, although the guard had not set it.',
        },
      };
    } catch (error) {
      return {
        synced: false,
        height: null,
        distress: isHolder ? validatorDown(this.#options.chain.rpc, error) : null,
      };
    }
  }
}

export const createDriver = (options: DriverOptions): Driver =>
  new SolanaDriver({ ...buildNodeDeps(options), chain: parseNode(options.config.chain) });
