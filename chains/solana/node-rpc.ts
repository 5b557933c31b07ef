import * as z from 'zod';
import { RpcRefused, type RpcCall } from '../rpc.ts';
import type { SolanaConsensus } from './saved-votes.ts';

/** What a Solana RPC says, parsed. @throws Error when it says nothing that can be read. */

const slot = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const identity = z.object({ identity: z.string().max(44) });

export const identityAt = async (ask: RpcCall, url: string, signal: AbortSignal): Promise<string> =>
  identity.parse(await ask(url, { method: 'getIdentity' }, signal)).identity;

export const slotAt = async (
  ask: RpcCall,
  url: string,
  signal: AbortSignal,
  commitment: 'confirmed' | 'finalized' = 'confirmed',
): Promise<number> =>
  slot.parse(await ask(url, { method: 'getSlot', params: [{ commitment }] }, signal));

const noSuchMethod = -32601;
const noLeaderSlots = -32022;
const refusedAs =
  (code: number, value: unknown) =>
  (error: unknown): unknown => {
    if (error instanceof RpcRefused && error.code === code) return value;
    throw error;
  };

/** A cluster has this certificate once it has migrated. */
export const consensusAt = async (
  ask: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<SolanaConsensus> => {
  const told = await ask(url, { method: 'getAgGenesisCert' }, signal).catch(
    refusedAs(noSuchMethod, null),
  );
  return z.object({}).nullable().parse(told) === null ? 'tower' : 'alpenglow';
};

const samples = z.tuple([z.object({ numSlots: slot.min(1), samplePeriodSecs: slot.min(1) })]);

/** How long slots took in the last minute. */
export const slotMsAt = async (ask: RpcCall, url: string, signal: AbortSignal): Promise<number> => {
  const [last] = samples.parse(
    await ask(url, { method: 'getRecentPerformanceSamples', params: [1] }, signal),
  );
  return Math.ceil((last.samplePeriodSecs * 1_000) / last.numSlots);
};

/** @throws RpcRefused -32005 when the node is behind. */
export const healthAt = async (ask: RpcCall, url: string, signal: AbortSignal): Promise<void> => {
  z.literal('ok').parse(await ask(url, { method: 'getHealth' }, signal));
};

export const genesisAt = async (ask: RpcCall, url: string, signal: AbortSignal): Promise<string> =>
  z.string().parse(await ask(url, { method: 'getGenesisHash' }, signal));

const epoch = z.looseObject({ absoluteSlot: slot, slotIndex: slot, slotsInEpoch: slot });

/** The first slot of the present epoch, and of the next. */
export const epochAt = async (
  ask: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<{ head: number; start: number; end: number }> => {
  const told = epoch.parse(
    await ask(url, { method: 'getEpochInfo', params: [{ commitment: 'confirmed' }] }, signal),
  );
  const start = told.absoluteSlot - told.slotIndex;
  return { head: told.absoluteSlot, start, end: start + told.slotsInEpoch };
};

const schedule = z.record(z.string(), z.array(slot).max(500_000)).nullable();

/**
 * Slots in which this identity is the leader, in the epoch that begins with `start`; null when that
 * epoch is not planned yet.
 */
export const leaderSlotsAt = async (
  ask: RpcCall,
  of: { url: string; identity: string; start: number },
  signal: AbortSignal,
): Promise<number[] | null> => {
  const params = [of.start, { commitment: 'confirmed', identity: of.identity }];
  const told = schedule.parse(
    await ask(of.url, { method: 'getLeaderSchedule', params }, signal).catch(
      refusedAs(noLeaderSlots, {}),
    ),
  );
  return told === null ? null : (told[of.identity] ?? []).map((index) => of.start + index);
};

const balance = z.looseObject({ value: z.number().min(0) });

export const balanceAt = async (
  ask: RpcCall,
  of: { url: string; account: string },
  signal: AbortSignal,
): Promise<number> =>
  balance.parse(
    await ask(
      of.url,
      { method: 'getBalance', params: [of.account, { commitment: 'confirmed' }] },
      signal,
    ),
  ).value;

/** Stake is larger than a whole number of JavaScript can be; only whether there is any is used. */
const account = z.looseObject({
  votePubkey: z.string(),
  nodePubkey: z.string(),
  activatedStake: z.number().min(0),
  epochVoteAccount: z.boolean().prefault(true),
  lastVote: slot,
  /** An entry of 2^64 - 1 marks the migration to Alpenglow. */
  epochCredits: z.array(z.array(z.number().min(0)).length(3)).max(100),
});
const accounts = z.looseObject({
  current: z.array(account).max(10_000),
  delinquent: z.array(account).max(10_000),
});

export interface VoteAccount {
  readonly lastVote: number;
  readonly node: string;
  readonly staked: boolean;
  /** It is among the vote accounts of this epoch. */
  readonly admitted: boolean;
  readonly delinquent: boolean;
  /** All the credits it has ever earned. */
  readonly credits: number;
}

/** Null when the cluster knows no such vote account. */
export const voteAccountAt = async (
  ask: RpcCall,
  of: { url: string; vote: string },
  signal: AbortSignal,
): Promise<VoteAccount | null> => {
  const params = [{ commitment: 'confirmed', votePubkey: of.vote, keepUnstakedDelinquents: true }];
  const { current, delinquent } = accounts.parse(
    await ask(of.url, { method: 'getVoteAccounts', params }, signal),
  );
  const found = [...current, ...delinquent].filter(({ votePubkey }) => votePubkey === of.vote);
  if (found.length > 1) throw new Error(`${of.vote} is named ${found.length} times`);
  const [one] = found;
  if (one === undefined) return null;
  return {
    lastVote: one.lastVote,
    node: one.nodePubkey,
    staked: one.activatedStake > 0,
    admitted: one.epochVoteAccount,
    delinquent: current.every(({ votePubkey }) => votePubkey !== of.vote),
    credits: one.epochCredits.findLast(([epoch]) => Number.isSafeInteger(epoch))?.[1] ?? 0,
  };
};

const address = z.string().max(44);
const voteState = z.object({
  nodePubkey: address,
  authorizedVoters: z.array(z.object({ authorizedVoter: address })).max(10),
});
const parsedAccount = z.object({
  value: z.object({ data: z.object({ parsed: z.object({ info: voteState }) }) }),
});

/** The identity of a vote account, and its voters for this epoch and those already scheduled. */
export const voteAuthoritiesAt = async (
  ask: RpcCall,
  { url, vote }: { url: string; vote: string },
  signal: AbortSignal,
): Promise<{ node: string; voters: string[] }> => {
  const params = [vote, { commitment: 'confirmed', encoding: 'jsonParsed' }];
  const reply = parsedAccount.parse(await ask(url, { method: 'getAccountInfo', params }, signal));
  const { nodePubkey, authorizedVoters } = reply.value.data.parsed.info;
  return { node: nodePubkey, voters: authorizedVoters.map((entry) => entry.authorizedVoter) };
};
