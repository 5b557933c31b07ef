import type { Chains } from '../../../chains/index.ts';
import { advancedHead, unchangedHead, unobservable } from '../../../chains/probe.ts';
import { voteTypes, type Proposal, type Vote } from '../../../chains/cometbft/privval/read.ts';
import { toAddress } from '../../../chains/cometbft/probe.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { consensusState, voterAddresses } from '../../support/cometbft-round.ts';
import { publicKey } from './enrolment.ts';
import type { Machine } from './machine.ts';
import type { Prng } from './prng.ts';
import type { Scheduler } from './scheduler.ts';
import type { Caller, Wire } from './wire.ts';

/**
 * A chain that goes on with or without the validator, asks every node's signer for every duty, and
 * is seen from vantages. From `need` on it makes no block without the validator's votes, and a node
 * asks for each vote once in its life.
 */

export const blockMs = 2_000;
const maxCommits = 5;
const keptHeights = 40;
const askEveryMs = 300;
const outMs = 100;
/** As chains/cometbft/probe.ts has it. */
const stuckMs = 5_000;

interface View {
  readonly head: number;
  readonly signed: (height: number) => boolean;
}

export interface ChainOptions {
  readonly scheduler: Scheduler;
  readonly random: Prng;
  readonly wire: Wire;
  readonly machines: () => readonly Machine[];
  /** How many blocks a vantage may lag: the margin of the watermark covers 1. */
  readonly maxViewLag: number;
  /** Nodes may want to sign different contents for one duty. */
  readonly quarrel: number;
  /** The public key whose signatures a validator's probes count. Defaults to the enrolled key. */
  readonly watchedKey?: (config: ValidatorConfig) => string;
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
  /** Every vantage is wrong in the same way: none shows a signature that landed. */
  blindToSignatures = false;
  readonly #options: ChainOptions;
  readonly #commits: Votes = new Map();
  readonly #precommits: Votes = new Map();
  /** The vote that the round in progress waits for; null while no block needs one. */
  #awaited: { readonly height: number; readonly step: number } | null = null;
  #needed = false;
  /** When the last block was made that needed the validator. */
  #madeMs = 0;
  /** Nodes that have asked for what is awaited. */
  readonly #asked = new Set<Machine>();

  constructor(options: ChainOptions) {
    this.#options = options;
  }

  start(): void {
    this.#height(this.head + 1);
  }

  /** From the next height on. */
  need(): void {
    this.#needed = true;
  }

  /**
   * `/consensus_state` of a node: the votes of two others, and the validator's where it has given
   * it.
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

  /** `/commit` of a node. */
  commit(height: number): unknown {
    const signatures = [...(this.#commits.get(height)?.keys() ?? [])].map((key) => ({
      block_id_flag: 2,
      validator_address: toAddress(key),
    }));
    return { signed_header: { header: { height: String(height) }, commit: { signatures } } };
  }

  #await(height: number, step: number): void {
    this.#awaited = { height, step };
    this.#asked.clear();
  }

  /**
   * Each node asks when it comes to the vote, and when it has started anew: it replays the round.
   */
  #askOnce(): void {
    const awaited = this.#awaited;
    if (awaited === null) return;
    for (const machine of this.#options.machines()) {
      if (!machine.synced || machine.chainCut) this.#asked.delete(machine);
      else if (!this.#asked.has(machine)) {
        this.#asked.add(machine);
        machine.ask(
          this.#duty(
            { kind: 'vote', type: awaited.step, height: awaited.height, round: 0 },
            1 + (awaited.height % 250),
          ),
        );
      }
    }
    this.#options.scheduler.after(askEveryMs, 'round', () => {
      this.#askOnce();
    });
  }

  /** A vote gets out when its node lives a little longer. */
  #onVote(node: string, duty: Vote | Proposal): void {
    const { scheduler, machines } = this.#options;
    scheduler.after(outMs, 'vote', () => {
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
      this.#madeMs = scheduler.nowMs;
      addVote(this.#commits, awaited.height, publicKey, node);
      this.#await(awaited.height + 1, voteTypes.prevote);
    });
  }

  onSigned(node: string, duty: Vote | Proposal, key: string): void {
    if (this.#awaited !== null && key === publicKey) this.#onVote(node, duty);
    if (duty.kind === 'vote' && duty.type === voteTypes.precommit) {
      addVote(this.#precommits, Number(duty.height), key, node);
    }
  }

  #height(height: number): void {
    const { scheduler, random } = this.#options;
    if (this.#needed) {
      this.#await(height, voteTypes.prevote);
      this.#askOnce();
      return;
    }
    const rounds = random.chance(0.05) ? 2 : 1;
    for (let round = 0; round < rounds; round += 1) {
      const at = 100 + round * 600;
      if (random.chance(0.25)) {
        this.#askAll(at, { kind: 'proposal', type: voteTypes.proposal, height, round });
      }
      this.#askAll(at + 200, { kind: 'vote', type: voteTypes.prevote, height, round });
      this.#askAll(at + 600, { kind: 'vote', type: voteTypes.precommit, height, round });
    }
    scheduler.after(blockMs, 'block', () => {
      this.head = height;
      const by = this.#precommits.get(height);
      if (by !== undefined) this.#commits.set(height, new Map(by));
      for (const map of [this.#commits, this.#precommits]) map.delete(height - keptHeights);
      this.#height(height + 1);
    });
  }

  #askAll(
    atMs: number,
    of: { kind: 'vote' | 'proposal'; type: number; height: number; round: number },
  ): void {
    const { scheduler, random, quarrel } = this.#options;
    for (const machine of this.#options.machines()) {
      const fill = random.chance(quarrel) ? 1 + random.int(250) : 1 + (of.height % 250);
      // Sometimes a node is slow, and asks for a duty of a height that is over.
      const lateMs = random.chance(0.03) ? random.between(1_000, 4_000) : random.between(0, 150);
      scheduler.after(atMs + lateMs, `${machine.name} duty`, () => {
        if (!machine.synced || machine.chainCut) return;
        machine.ask(this.#duty(of, fill));
      });
    }
  }

  #duty(
    of: { kind: 'vote' | 'proposal'; type: number; height: number; round: number },
    fill: number,
  ): Vote | Proposal {
    const timestamp = {
      seconds: BigInt(1_700_000_000 + Math.floor(this.#options.scheduler.nowMs / 1_000)),
      nanos: 0,
    };
    const common = {
      type: of.type,
      height: BigInt(of.height),
      round: of.round,
      blockId: block(fill),
      timestamp,
    };
    if (of.kind === 'proposal') return { ...common, kind: 'proposal', polRound: -1 };
    return { ...common, kind: 'vote', address, index: 0, extension: new Uint8Array() };
  }

  /** Who signed the newest commit, if anybody within the last heights. */
  signerOf(height: number): string | undefined {
    return this.#commits.get(height)?.get(publicKey);
  }

  #view(staleMs: number, key: string): View {
    const { maxViewLag, random, scheduler } = this.#options;
    // What has stood for a while is known everywhere.
    const most =
      this.#awaited !== null && scheduler.nowMs - this.#madeMs > blockMs ? 0 : maxViewLag;
    const lag = staleMs > 0 ? most : random.int(most + 1);
    return {
      head: this.head - lag,
      signed: (height) => !this.blindToSignatures && this.#commits.get(height)?.has(key) === true,
    };
  }

  /** The chain as a function's probes see it, from vantages that can be slow, stale or silent. */
  asSeenBy(caller: Caller): Chains {
    const { watchedKey = () => publicKey } = this.#options;
    const see = (config: ValidatorConfig, vantage: string, signal: AbortSignal): Promise<View> =>
      this.#options.wire.call(caller, {
        site: `Probe ${vantage}`,
        kind: 'staleRead',
        signal,
        effect: (staleMs) => this.#view(staleMs, watchedKey(config)),
      }) as Promise<View>;
    const landed: Chains['findSignature'] = async (config, vantage, above, signal) => {
      try {
        const { head, signed } = await see(config, vantage, signal);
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
          const { head, signed } = await see(config, vantage, signal);
          const known = before?.memory.head ?? null;
          if (before !== null && known !== null && head <= known) {
            const still = unchangedHead(before, known, config.policy.haltAfterMs);
            if (this.#awaited === null || still.memory.stillMs < stuckMs) return still;
            const observation = 'failing';
            return {
              result: { ...still.result, observation, waitsFor: 'validator' },
              memory: { ...still.memory, observation },
            };
          }
          let lastSigned: number | null = null;
          for (let height = known === null ? head - 2 : known; height < head; height += 1) {
            if (signed(height)) lastSigned = height;
          }
          return advancedHead(
            head,
            lastSigned,
            lastSigned !== null,
            `Head ${head}, last signed ${lastSigned ?? 'none'}.`,
          );
        } catch {
          return unobservable('No answer.', before);
        }
      },
      findSignature: landed,
      hasSignedAbove: async (config, above, signal) => {
        const seen = await Promise.all(
          config.vantages.map(({ name }) => landed(config, name, above, signal)),
        );
        if (seen.some(({ signed }) => signed)) return true;
        return seen.filter(({ whole }) => whole).length * 2 > seen.length ? false : null;
      },
      getHead: async (config, signal) => {
        const heads = await Promise.all(
          config.vantages.map(({ name }) =>
            see(config, name, signal).then(
              ({ head }) => head,
              () => null,
            ),
          ),
        );
        const known = heads.filter((head) => head !== null);
        return known.length * 2 > heads.length ? Math.max(...known) : null;
      },
      findAwaitedDuty: async () => {
        const awaited = this.#awaited;
        return (
          awaited && {
            kind: 'consensus',
            height: awaited.height,
            round: 0,
            step: awaited.step === voteTypes.prevote ? 2 : 3,
          }
        );
      },
      // At every third height something is due for six seconds.
      getQuietDelay: async (config, _within, signal) => {
        try {
          const { head } = await see(config, config.vantages[0]?.name ?? '', signal);
          return head % 3 === 0 ? 6_000 : 0;
        } catch {
          return null;
        }
      },
    };
  }
}
