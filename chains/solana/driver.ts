import type { Term } from '../../core/safety/ids.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { decodeText } from '../../adapters/os/text-file.ts';
import type { Activation, Driver, DriverOptions, Handover, Health } from '../driver.ts';
import {
  bringDown,
  RestartWatermark,
  buildNodeDeps,
  NodeLifecycle,
  pollUntil,
  type NodeDeps,
} from '../node.ts';
import { TermRecordFile } from '../term-record.ts';
import { callRpc, type RpcCall } from '../rpc.ts';
import { clientOf, type Client, type EarlierVotes } from './client.ts';
import { nodeOf, type SolanaNode } from './config.ts';
import { keysOf, startsWith, type SolanaKeys } from './keys.ts';
import { consensusAt, healthAt, identityAt, slotAt } from './node-rpc.ts';
import { packVotes, unpackVotes } from './packed-votes.ts';
import { slotsWithoutTower } from './rules.ts';
import {
  formats,
  hasVotes,
  newestVotes,
  readVotes,
  setAside,
  stampOf,
  writeVotes,
  type SolanaConsensus,
} from './saved-votes.ts';

/**
 * Solana: the validator runs on active and standby alike, under the node's own identity without
 * stake. The staked identity is put into its memory and taken from it through its admin socket; it
 * is in no file, so a validator that starts anew does not vote. What was voted is in the tower,
 * or under Alpenglow in the vote history; what is said here of the tower holds for both.
 */

/**
 * Longer than two slots and a loop of replay: a vote that was under way has been written by then.
 */
const quietMs = durationMs(800);
const tickMs = durationMs(100);
/** Shorter than the guard waits for an action; the next read of the lease tries again. */
const longestWaitMs = 45_000;
const longestCommandMs = 10_000;
/** One that has just started is called healthy when it is not further behind than this. */
const healthySlots = 128;

export interface SolanaOptions extends NodeDeps {
  readonly chain: SolanaNode;
  readonly ask?: RpcCall;
}

export class SolanaDriver implements Driver {
  readonly #options: SolanaOptions;
  readonly #client: Client;
  readonly #ask: RpcCall;
  readonly #record: TermRecordFile;
  readonly #standing = new NodeLifecycle();
  readonly #earlier = new RestartWatermark(slotsWithoutTower);
  /** A validator with the staked key from somewhere else stays down. */
  #keepDown = false;
  /** When this guard looked first, as after a power cut. */
  #wasDown: boolean | null = null;
  /**
   * The tower that a validator left which this guard itself has seen to vote and to stop: surely
   * the last one.
   */
  #left: Buffer | null = null;
  /**
   * This guard has opened the validator or seen it vote. Otherwise a power cut may have taken the
   * last votes from the tower, which is not synced before a vote leaves.
   */
  #isTowerCurrent = false;

  constructor(options: SolanaOptions) {
    this.#options = options;
    this.#client = clientOf(options.chain, options.run);
    this.#ask = options.ask ?? callRpc;
    this.#record = new TermRecordFile(options.paths.stateDir);
  }

  async run(signal: AbortSignal): Promise<void> {
    await this.#standing.keepUp({ ...this.#options, mayStart: () => !this.#keepDown }, signal);
  }

  prepare(_floor: Watermark, term?: Term): void {
    // While the validator votes by itself, only its tower knows the last vote.
    this.#options.clearWatermark();
    if (term !== undefined && this.#record.load()?.term !== term) {
      this.#record.save({ term, exact: false });
    }
  }

  /**
   * @throws Error when the validator cannot be shown to vote with the staked identity, and with
   * every earlier vote in mind.
   */
  async activate(of: Activation, signal: AbortSignal): Promise<void> {
    this.#standing.begin();
    const { chain } = this.#options;
    const { term } = of;
    if (term === undefined) {
      throw new Error('GuardRefused: votes are recorded by term, and none is told');
    }
    // An earlier release sealed the file unread, in whatever encoding it had.
    const text = Buffer.from(decodeText(of.key));
    const keys = keysOf(text);
    text.fill(0);
    try {
      if (keys.identity !== chain.identity) {
        throw new Error(
          `KeyInvalid: the key is of ${keys.identity}, not of ${chain.identity}. Seal the right key, or correct chain.identity in the guard's file`,
        );
      }
      if ((await this.#identity(signal)) !== chain.spareIdentity) {
        throw new Error('the validator does not show its spare identity');
      }
      await healthAt(this.#ask, chain.rpc, signal);
      const consensus = await consensusAt(this.#ask, chain.rpc, signal);
      const remembered = { consensus, isSaved: await this.#remember(of, consensus, signal) };
      if (this.#standing.isClosing) throw new Error('closed before it was started');
      this.#record.save({ term, exact: true });
      this.#isTowerCurrent = true;
      await this.#toStaked({ keys, remembered, term }, signal);
      this.#standing.open();
    } finally {
      keys.drop();
    }
  }

  /** Every earlier vote is in the tower, or too old to bind. True when there is a tower. */
  async #remember(
    of: Activation,
    consensus: SolanaConsensus,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { ledger, identity, client } = this.#options.chain;
    const { handover, term, again } = of;
    // Of this very term nobody else has voted: the tower of this node is the record.
    const own = this.#record.load();
    if (own !== null && own.term === term && own.exact) {
      const tower = readVotes(ledger, identity, consensus);
      if (tower === null) {
        throw new Error(
          `GuardRefused: the ${formats[consensus].name} of term ${term} is gone; switch over to begin a new term`,
        );
      }
      // It may be older than the last vote: its file is not synced before a vote leaves, and can be
      // put back from a copy.
      if (again === true && this.#left?.equals(tower) !== true) {
        await this.#waitFor(of, consensus, signal);
      }
      return true;
    }
    setAside(ledger, identity);
    // Only agave is known to load a vote history.
    const loads = consensus === 'tower' || client === 'agave';
    // What the holder before handed over knows nothing of what this node may have voted since.
    const votes =
      again !== true && handover && loads ? unpackVotes(handover, identity, consensus) : null;
    if (votes !== null) {
      writeVotes(ledger, identity, votes, consensus);
      return true;
    }
    await this.#waitFor(of, consensus, signal);
    return false;
  }

  async #waitFor(of: Activation, consensus: SolanaConsensus, signal: AbortSignal): Promise<void> {
    const { chain, clock } = this.#options;
    const behind = this.#wasDown === false ? 0 : healthySlots;
    const floor = await this.#earlier.resolve(
      of,
      async () => (await slotAt(this.#ask, chain.rpc, signal)) + behind,
    );
    // Under Alpenglow a validator may vote on any slot above its root.
    const commitment = consensus === 'alpenglow' ? 'finalized' : 'confirmed';
    let head = 0;
    const passed = await pollUntil(
      { clock, timeoutMs: longestWaitMs, signal, intervalMs: tickMs },
      async () => {
        if (this.#standing.isClosing) throw new Error('closed before it was started');
        head = await slotAt(this.#ask, chain.rpc, signal, commitment).catch(() => head);
        return head > floor;
      },
    );
    if (!passed) {
      throw new Error(
        `TowerMissing: without a ${formats[consensus].name} that is surely the last one it votes only after slot ${floor}; the node is at ${head}`,
      );
    }
  }

  async #toStaked(
    { keys, remembered, term }: { keys: SolanaKeys; remembered: EarlierVotes; term: Term },
    signal: AbortSignal,
  ): Promise<void> {
    const { chain, clock } = this.#options;
    if (!(await this.#client.addVoter(keys.voterText, longestCommandMs))) {
      throw new Error('the validator takes no authorized voter');
    }
    if (
      !(await this.#client.toStaked(keys.identityText, {
        remembered,
        timeoutMs: longestCommandMs,
      }))
    ) {
      if (
        (await this.#identity(signal).catch(() => '')) === chain.spareIdentity &&
        !remembered.isSaved
      ) {
        this.#record.save({ term, exact: false });
      }
      throw new Error('set-identity failed');
    }
    const shown = await pollUntil(
      { clock, timeoutMs: longestCommandMs, signal, intervalMs: tickMs },
      async () => {
        if (this.#standing.isClosing) throw new Error('closed while it was started');
        return (await this.#identity(signal).catch(() => '')) === chain.identity;
      },
    );
    if (!shown) throw new Error('the validator does not show the staked identity');
  }

  #identity(signal: AbortSignal): Promise<string> {
    return identityAt(this.#ask, this.#options.chain.rpc, signal);
  }

  // The validator has no gate that could be closed at once: `demote` follows, and an activation
  // under way ends at its next step.
  closeGate(): void {
    this.#standing.close();
  }

  /**
   * Back to the spare identity, shown and quiet within half of the time; else the unit is stopped.
   * @throws when neither can be shown.
   */
  async demote(signal: AbortSignal): Promise<void> {
    const { unit, units } = this.#options;
    await this.#standing.demote(async () => {
      const isDown = await units.isDown(unit);
      this.#wasDown ??= isDown;
      if (isDown) {
        this.#keepDown ||= startsWith(
          await units.property(unit, 'ExecStart'),
          this.#options.chain.identity,
        );
      } else if (!(await this.#toSpare(signal).catch(() => false))) await bringDown(this.#options);
    });
  }

  async #toSpare(signal: AbortSignal): Promise<boolean> {
    const { chain, clock, stopMs } = this.#options;
    const startedMs = clock.steadyMs();
    const leftMs = (): number =>
      Math.max(0, stopMs * 0.75 - elapsedMs(startedMs, clock.steadyMs()));
    const ending = AbortSignal.any([signal, clock.timeout(durationMs(Math.max(1, leftMs())))]);
    const voted = (await this.#identity(ending).catch(() => '')) === chain.identity;
    this.#isTowerCurrent ||= voted;
    if (!(await this.#client.toSpare(leftMs() / 2))) return false;
    const isSpare = async (): Promise<boolean> =>
      (await this.#identity(ending).catch(() => '')) === chain.spareIdentity;
    if (
      !(await pollUntil(
        { clock, timeoutMs: leftMs(), signal: ending, intervalMs: tickMs },
        isSpare,
      ))
    ) {
      return false;
    }
    const stopped = (await this.#isQuiet(leftMs(), ending)) && (await isSpare());
    if (stopped && voted) this.#left = newestVotes(chain.ledger, chain.identity);
    return stopped;
  }

  /** No vote has been written for a while. */
  async #isQuiet(longestMs: number, signal: AbortSignal): Promise<boolean> {
    const { chain, clock } = this.#options;
    let last = stampOf(chain.ledger, chain.identity);
    let sinceMs = clock.steadyMs();
    return pollUntil({ clock, timeoutMs: longestMs, signal, intervalMs: tickMs }, async () => {
      const now = stampOf(chain.ledger, chain.identity);
      if (now !== last) {
        [last, sinceMs] = [now, clock.steadyMs()];
      }
      return elapsedMs(sinceMs, clock.steadyMs()) >= quietMs;
    });
  }

  /** The tower, when it is the whole record of a term in which this node voted. */
  async handover(): Promise<Handover | null> {
    const own = this.#record.load();
    const bytes =
      this.#standing.isDemoted && this.#isTowerCurrent && own?.exact === true
        ? newestVotes(this.#options.chain.ledger, this.#options.chain.identity)
        : null;
    return own === null || bytes === null ? null : { term: own.term, bytes: packVotes(bytes) };
  }

  /** Votes leave before they land, so nothing outside the tower knows the last one exactly. */
  async watermark(): Promise<Watermark | null> {
    return null;
  }

  lostWatermark(): boolean {
    const own = this.#record.load();
    return (
      own === null ||
      (own.exact && !hasVotes(this.#options.chain.ledger, this.#options.chain.identity))
    );
  }

  async health(active: boolean, signal: AbortSignal): Promise<Health> {
    const { chain } = this.#options;
    try {
      const identity = await this.#identity(signal);
      const height = await slotAt(this.#ask, chain.rpc, signal);
      const synced = await healthAt(this.#ask, chain.rpc, signal).then(
        () => true,
        () => false,
      );
      if (active && identity !== chain.identity) {
        return {
          synced,
          height,
          stalled: true,
          distress: {
            code: 'IdentityLost',
            message: `the validator shows ${identity}; it has started anew.`,
          },
        };
      }
      if (active || this.#standing.isActivationRequested || identity !== chain.identity) {
        return { synced, height, distress: null };
      }
      // It has the key from somewhere else: it is taken from it before anything is told, and a
      // restart does not bring it back.
      this.#keepDown = true;
      await this.demote(signal).catch(() => undefined);
      return {
        synced,
        height,
        distress: {
          code: 'IdentityUnasked',
          message: 'the validator showed the staked identity, and nobody gave it that.',
        },
      };
    } catch (error) {
      return {
        synced: false,
        height: null,
        distress: active
          ? { code: 'ValidatorDown', message: (error as Error).message.slice(0, 200) }
          : null,
      };
    }
  }
}

export const solanaDriver = (options: DriverOptions): Driver =>
  new SolanaDriver({ ...buildNodeDeps(options), chain: nodeOf(options.config.chain) });
