import type { SolanaConsensus } from '../../../chains/solana/protocol/node-rpc.ts';
import type { SimulatedNetwork } from './network.ts';
import {
  createBlockClock,
  draw,
  isWithin,
  respondToRpc,
  toAddress,
  type Period,
} from './rpc-network.ts';

/** Solana mainnet: 800 validators, and epochs of 432,000 slots of 400 ms, four to each leader. */

const slotMs = 400;
const epochSlots = 432_000;
const firstEpoch = 900;
const firstSlot = firstEpoch * epochSlots;
/** The day begins this far into its first epoch. */
const slotsBeforeDay = 300_000;
export const epochEndMs = (epochSlots - slotsBeforeDay) * slotMs;
const turns = (2 * epochSlots) / 4;
const totalStake = 4e17;
const ordinarySkips = 0.005;
const blockReward = 25_000_000;
/** Under Alpenglow: each block's inflation, in lamports. */
const slotReward = 280_000_000;
const genesisHash = '5eykt4UsFv8P8NJdTREpY1vzqKqZKvdpKuc147dw2N9d';
const admissionGate = 'VAT9huvhPjRN9cyrPytq9rwvEJ3J4ADtjdncgZRyANJ';
export const alpenglowGates = {
  '4.2': 'a1penGLz8Vm2QHYB3JPefBiU4BY3Z6JkW2k3Scw5GWP',
  '4.4': 'A1pengvuM6JEcyNuTnMqepBKhwHE3N6PmUrdATGawhJS',
};
/** Those of agave's `Minimal` API that are simulated. */
const minimalMethods = [
  'getBalance',
  'getEpochInfo',
  'getGenesisHash',
  'getHealth',
  'getLeaderSchedule',
  'getSlot',
  'getVoteAccounts',
];

export interface Trouble extends Period {
  /** It neither votes nor leads. */
  readonly down?: boolean;
  readonly lag?: number;
  /** The share of its credits that it loses. */
  readonly creditLoss?: number;
  /** The share of its turns as leader that it skips. */
  readonly skips?: number;
  /** Its vote account is not admitted, has no BLS key, or holds only this many SOL. */
  readonly excluded?: boolean;
  readonly noBlsKey?: boolean;
  readonly voteSol?: number;
}

export interface Operator {
  readonly name: string;
  /** Of all stake. */
  readonly share: number;
  /** The identity's balance when the day begins. */
  readonly sol?: number;
  /** In lamports for each vote. */
  readonly fee?: number;
  readonly transfers?: readonly { readonly atMs: number; readonly sol: number }[];
  readonly troubles?: readonly Trouble[];
}

export interface SolanaScript {
  readonly consensus: SolanaConsensus;
  readonly operators: readonly Operator[];
  /** These affect every validator. */
  readonly incidents?: readonly Trouble[];
  /** A quarter of the other validators is down. */
  readonly massOutage?: Period;
  readonly halt?: Period;
  /** A feature gate that activates when the epoch ends, together with that of the admission. */
  readonly pendingGate?: string;
  /** The node runs without `--full-rpc-api`. */
  readonly minimalApi?: boolean;
}

interface Validator extends Operator {
  readonly index: number;
  readonly identity: string;
  readonly vote: string;
  readonly troubles: readonly Trouble[];
  /** The slots in which its turns as leader begin, and how many of the first n it filled. */
  readonly led: number[];
  readonly filled: number[];
}

/** How many of the ascending numbers are at most `limit`. */
const countUpTo = (numbers: readonly number[], limit: number): number => {
  let low = 0;
  let high = numbers.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((numbers[middle] ?? 0) <= limit) low = middle + 1;
    else high = middle;
  }
  return low;
};

const listValidators = ({ operators, incidents = [], massOutage }: SolanaScript): Validator[] => {
  const weights = Array.from({ length: 800 - operators.length }, (_, index) => 1 / (index + 8));
  const rest = 1 - operators.reduce((sum, { share }) => sum + share, 0);
  const scale = rest / weights.reduce((sum, weight) => sum + weight, 0);
  const others = weights.map((weight, index): Operator => ({
    name: `validator-${index}`,
    share: weight * scale,
    troubles: massOutage && index % 4 === 0 ? [{ ...massOutage, down: true }] : [],
  }));
  return [...operators, ...others].map((operator, index) => ({
    ...operator,
    index,
    identity: toAddress(`identity of ${operator.name}`),
    vote: toAddress(`vote account of ${operator.name}`),
    troubles: [...incidents, ...(operator.troubles ?? [])],
    led: [],
    filled: [0],
  }));
};

export const createSolanaChain = (
  script: SolanaScript,
): Pick<SimulatedNetwork, 'validators' | 'respond'> => {
  const isAlpenglow = script.consensus === 'alpenglow';
  const clock = createBlockClock(slotMs, script.halt);
  /** Slots are counted from the start of the first epoch. */
  const toSlot = (atMs: number): number => slotsBeforeDay + clock.toBlocks(atMs);
  const getTrouble = ({ troubles }: Validator, slot: number): Partial<Trouble> => {
    if (troubles.length === 0) return {};
    const atMs = clock.toTime(slot - slotsBeforeDay);
    return Object.assign({}, ...troubles.filter((entry) => isWithin(entry, atMs))) as Trouble;
  };
  const all = listValidators(script);
  const byAddress = new Map(
    all.flatMap((entry) => [entry.identity, entry.vote].map((key) => [key, entry])),
  );

  let shareSum = 0;
  const bounds = all.map(({ share }) => (shareSum += share));
  /** The blocks of the first n turns. */
  const blockHeights = [0];
  for (let turn = 0; turn < turns; turn += 1) {
    const leader = all[countUpTo(bounds, draw(0, turn))] ?? all[0];
    if (!leader) break;
    const { down, excluded, skips = ordinarySkips } = getTrouble(leader, turn * 4);
    const isFilled = !down && !excluded && draw(1, turn) >= skips;
    leader.led.push(turn * 4);
    leader.filled.push((leader.filled.at(-1) ?? 0) + Number(isFilled));
    blockHeights.push((blockHeights.at(-1) ?? 0) + 4 * Number(isFilled));
  }
  /** Counts the turns that begin from `from` and are over by `to`. */
  const countLed = ({ led, filled }: Validator, from: number, to: number): [number, number] => {
    const start = countUpTo(led, from - 1);
    const end = Math.max(start, countUpTo(led, to - 3));
    return [4 * (end - start), 4 * ((filled[end] ?? 0) - (filled[start] ?? 0))];
  };
  const getBlockHeight = (slot: number): number => blockHeights[Math.floor((slot + 1) / 4)] ?? 0;
  /** The blocks from `from` to `to` that it voted on, each weighted by what its trouble leaves. */
  const countVotes = (
    { troubles }: Validator,
    [from, to]: readonly [number, number],
    getLoss: (trouble: Trouble) => number,
  ): number =>
    troubles.reduce(
      (votes, trouble) => {
        const start = Math.max(from, toSlot(trouble.fromMs));
        const end = Math.max(start, Math.min(to, toSlot(trouble.untilMs)));
        const loss = trouble.down || trouble.excluded ? 1 : getLoss(trouble);
        return votes - (getBlockHeight(end) - getBlockHeight(start)) * loss;
      },
      getBlockHeight(to) - getBlockHeight(from),
    );

  const getCredits = (validator: Validator, from: number, to: number): number => {
    const votes = countVotes(validator, [from, to], ({ creditLoss = 0 }) => creditLoss);
    const earned = votes * (0.99 + 0.01 * draw(2, validator.index));
    if (!isAlpenglow) return Math.floor(earned * 16);
    return Math.floor(
      ((earned * validator.share + countLed(validator, from, to)[1]) * slotReward) / 2,
    );
  };

  const toVoteAccount = (validator: Validator, slot: number): { lastVote: number } => {
    const { down, excluded, lag = 0, fromMs = 0 } = getTrouble(validator, slot);
    const lastVote =
      down || excluded
        ? toSlot(fromMs) - 1
        : slot - 1 - lag - Math.floor(2 * draw(validator.index, slot));
    const epoch = Math.floor(slot / epochSlots);
    let total = 500_000_000;
    const epochCredits = [4, 3, 2, 1, 0].map((age) => {
      const start = (epoch - age) * epochSlots;
      const before = total;
      total += start < 0 ? 0 : getCredits(validator, start, Math.min(slot, start + epochSlots));
      return [firstEpoch + epoch - age, total, before];
    });
    const account = {
      activatedStake: Math.round(validator.share * totalStake),
      commission: 5,
      epochCredits,
      epochVoteAccount: !excluded,
      inflationRewardsCommissionBps: 500,
      lastVote: firstSlot + lastVote,
      nodePubkey: validator.identity,
      rootSlot: firstSlot + lastVote - (isAlpenglow ? 0 : 31),
      votePubkey: validator.vote,
    };
    return account;
  };

  const getVoteAccounts = (slot: number, { votePubkey }: { votePubkey?: string }): object => {
    const accounts = all
      .filter(({ vote }) => votePubkey === undefined || vote === votePubkey)
      .map((validator) => toVoteAccount(validator, slot));
    const limit = firstSlot + slot - 128;
    return {
      current: accounts.filter(({ lastVote }) => lastVote > limit),
      delinquent: accounts.filter(({ lastVote }) => lastVote <= limit),
    };
  };

  const getLamports = (validator: Validator, slot: number): number => {
    const { sol = 50, fee = 5_000, transfers = [] } = validator;
    const fees = isAlpenglow ? 0 : fee * countVotes(validator, [slotsBeforeDay, slot], () => 0);
    const rewards = countLed(validator, slotsBeforeDay, slot)[1] * blockReward;
    const moved = transfers.reduce(
      (sum, entry) => sum + (toSlot(entry.atMs) <= slot ? entry.sol : 0),
      0,
    );
    return Math.max(890_880, Math.round((sol + moved) * 1e9 + rewards - fees));
  };

  const getAccount = (
    address: string,
    slot: number,
  ): { lamports: number; data: unknown } | null => {
    if (script.pendingGate && [script.pendingGate, admissionGate].includes(address)) {
      return { lamports: 953_520, data: ['AAAAAAAAAAAA', 'base64'] };
    }
    if (isAlpenglow && [alpenglowGates['4.4'], admissionGate].includes(address)) {
      return { lamports: 953_520, data: ['AQAAAAAAAAAA', 'base64'] };
    }
    const validator = byAddress.get(address);
    if (!validator) return null;
    if (address === validator.identity) {
      return { lamports: getLamports(validator, slot), data: ['', 'base64'] };
    }
    const { noBlsKey, voteSol = 20 } = getTrouble(validator, slot);
    const hasKey = (isAlpenglow || script.pendingGate) && !noBlsKey;
    const info = {
      nodePubkey: validator.identity,
      blsPubkeyCompressed: hasKey ? toAddress(address).repeat(2).slice(0, 66) : null,
      epochCredits: Array.from({ length: 64 }, (_, age) => ({
        credits: '506912000',
        epoch: firstEpoch - 63 + age,
        previousCredits: '500000000',
      })),
    };
    const data = { parsed: { info, type: 'vote' }, program: 'vote', space: 3_762 };
    return { lamports: voteSol * 1e9, data };
  };

  const getLeaderSchedule = (from: number, identity: string): object | null => {
    const start = from - firstSlot - (from % epochSlots);
    if (start >= 2 * epochSlots) return null;
    const slots = (byAddress.get(identity)?.led ?? [])
      .filter((slot) => slot >= start && slot < start + epochSlots)
      .flatMap((slot) => [0, 1, 2, 3].map((offset) => slot - start + offset));
    return slots.length === 0 ? {} : { [identity]: slots };
  };

  const getResult = (
    method: string,
    [first, second]: readonly unknown[],
    atMs: number,
  ): unknown => {
    const slot = toSlot(atMs);
    const start = slot - (slot % epochSlots);
    const context = { apiVersion: '4.2.2', slot: firstSlot + slot };
    const methods: Readonly<Record<string, () => unknown>> = {
      getGenesisHash: () => genesisHash,
      getHealth: () => 'ok',
      getSlot: () => firstSlot + slot,
      getAgGenesisCert: () => (isAlpenglow ? { block: { slot: 1 }, signature: {} } : null),
      getMinimumBalanceForRentExemption: () => ((first as number) + 128) * 6_960,
      getEpochInfo: () => ({
        absoluteSlot: firstSlot + slot,
        blockHeight: firstSlot - 20_000_000 + getBlockHeight(slot),
        epoch: firstEpoch + start / epochSlots,
        slotIndex: slot - start,
        slotsInEpoch: epochSlots,
      }),
      getRecentPerformanceSamples: () => [
        { numSlots: slot - toSlot(atMs - 60_000), samplePeriodSecs: 60, slot: context.slot },
      ],
      getVoteAccounts: () => getVoteAccounts(slot, first as { votePubkey?: string }),
      getBalance: () => ({ context, value: getAccount(first as string, slot)?.lamports ?? 0 }),
      getMultipleAccounts: () => ({
        context,
        value: (first as string[]).map((address) => getAccount(address, slot)),
      }),
      getLeaderSchedule: () =>
        getLeaderSchedule(first as number, (second as { identity: string }).identity),
      getBlockProduction: () => {
        const tallies = all.map((entry) => [entry.identity, countLed(entry, start, slot)] as const);
        const byIdentity = Object.fromEntries(tallies.filter(([, [slots]]) => slots > 0));
        const range = { firstSlot: firstSlot + start, lastSlot: context.slot };
        return { context, value: { byIdentity, range } };
      },
    };
    return script.minimalApi && !minimalMethods.includes(method) ? undefined : methods[method]?.();
  };

  return {
    validators: all.slice(0, script.operators.length).map(({ name, identity, vote }) => ({
      id: name,
      chain: { kind: 'solana', genesisHash, voteAccount: vote, identity },
    })),
    respond: (request, atMs) =>
      respondToRpc(request, (method, params) =>
        JSON.stringify(getResult(method, Array.isArray(params) ? params : [], atMs)),
      ),
  };
};
