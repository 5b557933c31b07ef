import type { Chains } from '../../../chains/queries/index.ts';
import {
  advancedHead,
  unchangedHead,
  unobservable,
  type ProbeReading,
} from '../../../chains/interface/probe.ts';
import { toWatermark } from '../../../chains/cometbft/node/privval/duty.ts';
import { voteTypes, type Proposal, type Vote } from '../../../chains/cometbft/node/privval/read.ts';
import { toAddress } from '../../../chains/cometbft/protocol/identity.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { maxWatermark, type Watermark } from '../../../core/safety/watermark.ts';
import { consensusState, voterAddresses } from '../../support/chains/cometbft-round.ts';
import { publicKey } from './enrolment.ts';
import type { Machine } from './node/machine.ts';
import type { Prng } from './prng.ts';
import type { Scheduler } from './scheduler.ts';
import type { Caller, Wire } from './cloud/network.ts';

/**
 * A chain that advances with or without the validator, requests every duty from every node's
 * signer, and is observed from vantages. After `requireValidator` it makes no block without the
 * validator's votes, and each node process requests each vote only once.
 */

export const blockMs = 2_000;
const maxCommits = 5;
const keptHeights = 40;
const requestIntervalMs = 300;
const broadcastMs = 100;
/** The same as in chains/cometbft/observe/probe.ts. */
const stuckMs = 5_000;

interface View {
  readonly head: number;
  readonly signed: (height: number) => boolean;
}

interface Upgrade {
  readonly height: number;
  /** The chain has a plan for it, which `halt-height` does not leave. */
  readonly isPlanned: boolean;
  /** `gathering`: the vantages have upgraded, and this validator's vote would not be enough. */
  stage: 'stopped' | 'gathering' | 'over';
}

export interface ChainOptions {
  readonly scheduler: Scheduler;
  readonly random: Prng;
  readonly wire: Wire;
  readonly machines: () => readonly Machine[];
  /** How many blocks a vantage may lag. The watermark's margin covers 1. */
  readonly maxViewLag: number;
  /** The chance that a node requests different content for a duty. */
  readonly forkChance: number;
  /** The chance that a node requests a duty seconds late. The default is 0.03. */
  readonly lateDutyChance?: number | undefined;
  /** False for a chain whose duties leave no gap that a switchover could wait for. */
  readonly hasQuietTimes?: boolean | undefined;
  /** The public key whose signatures a validator's probes count. Defaults to the enrolled key. */
  readonly watchedKey?: (config: MonitoredConfig) => string;
}

const block = (fill: number) => ({
  hash: Buffer.alloc(32, fill),
  parts: { total: 1, hash: Buffer.alloc(32, fill + 1) },
});
const address = Buffer.alloc(20, 9);

/** Height → public key → the node that signed first. */
type Votes = Map<number, Map<string, string>>;

const addVote = (votes: Votes, height: number, key: string, node: string): void => {
  const signers = votes.get(height) ?? new Map<string, string>();
  if (!signers.has(key)) signers.set(key, node);
  votes.set(height, signers);
};

export class Chain {
  head = 100;
  /** The highest duty that a running node has signed with the enrolled key. */
  lastVote: Watermark | null = null;
  /** All vantages share one fault: none shows the signatures that landed. */
  blindToSignatures = false;
  /** Whether the vote for this height comes too late for its block. */
  isVoteLate: (height: number) => boolean = () => false;
  readonly #options: ChainOptions;
  readonly #commits: Votes = new Map();
  readonly #precommits: Votes = new Map();
  /** The vote that the current round waits for, or null while no block needs one. */
  #awaited: { readonly height: number; readonly step: number } | null = null;
  #needed = false;
  /** When the last block that needed the validator was made. */
  #lastBlockMs = 0;
  /** The nodes that have requested the awaited vote. */
  readonly #requested = new Set<Machine>();

  #upgrade: Upgrade | null = null;
  #onUpgrade: ((height: number) => void) | null = null;
  /** The head at which every vantage hangs, in a round that lacks this validator's vote. */
  #hungAt: number | null = null;

  constructor(options: ChainOptions) {
    this.#options = options;
  }

  start(): void {
    this.#height(this.head + 1);
  }

  /** Takes effect at the next height. */
  requireValidator(): void {
    this.#needed = true;
  }

  /** The duty of the enrolled key without which no block is made, or null. */
  get awaitedDuty(): (Watermark & { kind: 'consensus' }) | null {
    if (this.#awaited === null) return null;
    const { height, step } = this.#awaited;
    return { kind: 'consensus', height, round: 0, step: step === voteTypes.prevote ? 2 : 3 };
  }

  /** The block in progress becomes the upgrade height. See upgrade.ts. */
  stopForUpgrade(
    { isPlanned }: Pick<Upgrade, 'isPlanned'>,
    onStop: (height: number) => void,
  ): void {
    this.#upgrade = { height: this.head + 1, isPlanned, stage: 'stopped' };
    this.#onUpgrade = onStop;
  }

  gatherAfterUpgrade(): void {
    if (this.#upgrade?.stage === 'stopped') this.#upgrade.stage = 'gathering';
  }

  resumeAfterUpgrade(): void {
    if (this.#upgrade) this.#upgrade.stage = 'over';
    this.#height(this.head + 1);
  }

  hangVantages(lengthMs: number): void {
    this.#hungAt = this.head;
    this.#options.scheduler.after(lengthMs, 'vantages', () => {
      this.#hungAt = null;
    });
  }

  /**
   * A node's `/consensus_state`: the votes of two other validators, and this one's if it has voted.
   */
  round(): unknown {
    const { height, step } = this.#awaited ?? { height: this.head + 1, step: voteTypes.prevote };
    if (this.#awaited === null) return consensusState({ height, step: 1, prevotes: [] });
    if (step === voteTypes.prevote) {
      return consensusState({ height, step: 4, prevotes: voterAddresses });
    }
    return consensusState({
      height,
      step: 6,
      prevotes: [...voterAddresses, toAddress(publicKey)],
      precommits: voterAddresses,
    });
  }

  /** A node's `/commit`. */
  commit(height: number): unknown {
    const signatures = [...(this.#commits.get(height)?.keys() ?? [])].map((key) => ({
      block_id_flag: 2,
      validator_address: toAddress(key),
    }));
    return { signed_header: { header: { height: String(height) }, commit: { signatures } } };
  }

  #await(height: number, step: number): void {
    this.#awaited = { height, step };
    this.#requested.clear();
  }

  /**
   * Each node requests the vote when it reaches that step, and again after a restart, when it
   * replays the round.
   */
  #requestAwaitedVote(): void {
    const awaited = this.#awaited;
    if (awaited === null) return;
    for (const machine of this.#options.machines()) {
      if (!machine.synced || machine.chainCut) this.#requested.delete(machine);
      else if (!this.#requested.has(machine)) {
        this.#requested.add(machine);
        machine.requestSignature(
          this.#duty(
            { kind: 'vote', type: awaited.step, height: awaited.height, round: 0 },
            1 + (awaited.height % 250),
          ),
        );
      }
    }
    this.#options.scheduler.after(requestIntervalMs, 'round', () => {
      this.#requestAwaitedVote();
    });
  }

  /** A vote reaches the network if its node survives a little longer. */
  #onVote(node: string, duty: Vote | Proposal): void {
    const { scheduler, machines } = this.#options;
    scheduler.after(broadcastMs, 'vote', () => {
      const awaited = this.#awaited;
      const isOut = machines().some((machine) => machine.name === node && machine.nodeUp);
      if (
        !isOut ||
        awaited === null ||
        Number(duty.height) !== awaited.height ||
        duty.type !== awaited.step
      ) {
        return;
      }
      if (duty.type === voteTypes.prevote) {
        this.#await(awaited.height, voteTypes.precommit);
        return;
      }
      this.head = awaited.height;
      this.#lastBlockMs = scheduler.nowMs;
      addVote(this.#commits, awaited.height, publicKey, node);
      this.#await(awaited.height + 1, voteTypes.prevote);
    });
  }

  onSigned(node: string, duty: Vote | Proposal, key: string): void {
    if (key === publicKey) this.lastVote = maxWatermark(this.lastVote, toWatermark(duty));
    if (this.#awaited !== null && key === publicKey) this.#onVote(node, duty);
    if (duty.kind === 'vote' && duty.type === voteTypes.precommit) {
      addVote(this.#precommits, Number(duty.height), key, node);
    }
  }

  #height(height: number): void {
    const { scheduler, random } = this.#options;
    if (this.#onUpgrade) {
      this.#onUpgrade(this.head);
      this.#onUpgrade = null;
      return;
    }
    if (this.#needed) {
      this.#await(height, voteTypes.prevote);
      this.#requestAwaitedVote();
      return;
    }
    const rounds = random.chance(0.05) ? 2 : 1;
    for (let round = 0; round < rounds; round += 1) {
      const offsetMs = 100 + round * 600;
      if (random.chance(0.25)) {
        this.#requestFromAll(offsetMs, {
          kind: 'proposal',
          type: voteTypes.proposal,
          height,
          round,
        });
      }
      this.#requestFromAll(offsetMs + 200, {
        kind: 'vote',
        type: voteTypes.prevote,
        height,
        round,
      });
      this.#requestFromAll(offsetMs + 600, {
        kind: 'vote',
        type: voteTypes.precommit,
        height,
        round,
      });
    }
    scheduler.after(blockMs, 'block', () => {
      this.head = height;
      const signers = this.#precommits.get(height);
      if (signers !== undefined) this.#commits.set(height, new Map(signers));
      for (const map of [this.#commits, this.#precommits]) map.delete(height - keptHeights);
      this.#height(height + 1);
    });
  }

  #requestFromAll(
    atMs: number,
    duty: { kind: 'vote' | 'proposal'; type: number; height: number; round: number },
  ): void {
    const { scheduler, random, forkChance, lateDutyChance = 0.03 } = this.#options;
    for (const machine of this.#options.machines()) {
      const fill = random.chance(forkChance) ? 1 + random.int(250) : 1 + (duty.height % 250);
      // Sometimes a node is slow, and requests a duty of a past height.
      const lateMs = random.chance(lateDutyChance)
        ? random.between(1_000, 4_000)
        : random.between(0, 150);
      scheduler.after(atMs + lateMs, `${machine.name} duty`, () => {
        if (!machine.synced || machine.chainCut) return;
        machine.requestSignature(this.#duty(duty, fill));
      });
    }
  }

  #duty(
    duty: { kind: 'vote' | 'proposal'; type: number; height: number; round: number },
    fill: number,
  ): Vote | Proposal {
    const timestamp = {
      seconds: BigInt(1_700_000_000 + Math.floor(this.#options.scheduler.nowMs / 1_000)),
      nanos: 0,
    };
    const common = {
      type: duty.type,
      height: BigInt(duty.height),
      round: duty.round,
      blockId: block(fill),
      timestamp,
    };
    if (duty.kind === 'proposal') return { ...common, kind: 'proposal', polRound: -1 };
    return { ...common, kind: 'vote', address, index: 0, extension: new Uint8Array() };
  }

  /** The node that signed the commit at this height, if it is a recent one. */
  getSigner(height: number, key: string = publicKey): string | undefined {
    return this.#commits.get(height)?.get(key);
  }

  #view(staleMs: number, key: string): View {
    const { maxViewLag, random, scheduler } = this.#options;
    // A head that has not moved for a while is known everywhere.
    const isStill =
      this.#upgrade?.height === this.head ||
      (this.#awaited !== null && scheduler.nowMs - this.#lastBlockMs > blockMs);
    const maxLag = isStill ? 0 : maxViewLag;
    const lag = staleMs > 0 ? maxLag : random.int(maxLag + 1);
    return {
      head: this.#hungAt ?? this.head - lag,
      signed: (height) =>
        !this.blindToSignatures &&
        !this.isVoteLate(height) &&
        this.#commits.get(height)?.has(key) === true,
    };
  }

  /** What the real probe learns from `/consensus_state` and the upgrade plan. */
  #observeStall(still: ProbeReading): ProbeReading {
    const { result, memory } = still;
    if (memory.stillMs < stuckMs) return still;
    const upgrade = this.#upgrade?.height === result.head ? this.#upgrade : null;
    if (upgrade?.stage === 'stopped') return { result: { ...result, upgrade: true }, memory };
    const decisive = this.#awaited !== null || this.#hungAt !== null;
    if (!decisive && upgrade?.stage !== 'gathering') return still;
    const observation = 'failing';
    return {
      result: {
        ...result,
        observation,
        decisive,
        waitsFor: 'validator',
        upgrade: upgrade?.isPlanned === true,
      },
      memory: { ...memory, observation },
    };
  }

  /**
   * The chain as a function's probes see it, from vantages that can be slow, stale or unresponsive.
   */
  getProbes(caller: Caller): Chains {
    const { watchedKey = () => publicKey } = this.#options;
    const observe = (
      config: MonitoredConfig,
      vantage: string,
      signal: AbortSignal,
    ): Promise<View> =>
      this.#options.wire.call(caller, {
        service: `vantage ${vantage}`,
        site: `Probe ${vantage}`,
        kind: 'staleRead',
        signal,
        effect: (staleMs) => this.#view(staleMs, watchedKey(config)),
      }) as Promise<View>;
    const findLanded: Chains['findSignature'] = async (config, vantage, above, signal) => {
      try {
        const { head, signed } = await observe(config, vantage, signal);
        for (let height = Math.max(above + 1, head - maxCommits + 1); height <= head; height += 1) {
          if (signed(height)) return { signed: true, head, whole: true };
        }
        return { signed: false, head, whole: head <= above + maxCommits };
      } catch {
        return { signed: false, head: null, whole: false };
      }
    };
    return {
      probe: async (config, vantage, before, signal) => {
        try {
          const { head, signed } = await observe(config, vantage, signal);
          const known = before?.memory.head ?? null;
          if (before !== null && known !== null && head <= known) {
            return this.#observeStall(unchangedHead(before, known, config.policy.haltAfterMs));
          }
          let lastSigned: number | null = null;
          for (let height = known === null ? head - 2 : known; height < head; height += 1) {
            if (signed(height)) lastSigned = height;
          }
          return advancedHead(
            head,
            lastSigned ?? before?.memory.lastSigned ?? null,
            lastSigned !== null,
            `Head ${head}, last signed ${lastSigned ?? 'none'}.`,
          );
        } catch {
          return unobservable('No answer.', before);
        }
      },
      findSignature: findLanded,
      hasSignedAbove: async (config, above, signal) => {
        const results = await Promise.all(
          config.vantages.map(({ name }) => findLanded(config, name, above, signal)),
        );
        if (results.some(({ signed }) => signed)) return true;
        return results.filter(({ whole }) => whole).length * 2 > results.length ? false : null;
      },
      getHead: async (config, signal) => {
        const heads = await Promise.all(
          config.vantages.map(({ name }) =>
            observe(config, name, signal).then(
              ({ head }) => head,
              () => null,
            ),
          ),
        );
        const known = heads.filter((head) => head !== null);
        return known.length * 2 > heads.length ? Math.max(...known) : null;
      },
      isUpgradeHeight: async (_, height) =>
        this.#upgrade?.isPlanned === true && this.#upgrade.height === height,
      findAwaitedDuty: async () => this.awaitedDuty,
      // At every third height, duties are due for the next six seconds.
      getQuietDelay: async (config, _within, signal) => {
        if (this.#options.hasQuietTimes === false) return null;
        try {
          const { head } = await observe(config, config.vantages[0]?.name ?? '', signal);
          return head % 3 === 0 ? 6_000 : 0;
        } catch {
          return null;
        }
      },
    };
  }
}
