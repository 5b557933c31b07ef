import * as z from 'zod';
import { RpcRefused, type RpcCall } from '../rpc.ts';
import type { SolanaConsensus } from './saved-votes.ts';

/** Typed queries to a Solana RPC. Each throws if the response cannot be parsed. */

const slot = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const identity = z.object({ identity: z.string().max(44) });

export const fetchIdentity = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<string> => identity.parse(await call(url, { method: 'getIdentity' }, signal)).identity;

export const fetchSlot = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
  commitment: 'confirmed' | 'finalized' = 'confirmed',
): Promise<number> =>
  slot.parse(await call(url, { method: 'getSlot', params: [{ commitment }] }, signal));

const noSuchMethod = -32601;
const noLeaderSlots = -32022;
const onRpcError =
  (code: number, value: unknown) =>
  (error: unknown): unknown => {
    if (error instanceof RpcRefused && error.code === code) return value;
    throw error;
  };

/** A cluster has this certificate once it has migrated to Alpenglow. */
export const fetchConsensus = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<SolanaConsensus> => {
  const certificate = await call(url, { method: 'getAgGenesisCert' }, signal).catch(
    onRpcError(noSuchMethod, null),
  );
  return z.object({}).nullable().parse(certificate) === null ? 'tower' : 'alpenglow';
};

const samples = z.tuple([z.object({ numSlots: slot.min(1), samplePeriodSecs: slot.min(1) })]);

/** The average slot time over the last minute. */
export const fetchSlotMs = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<number> => {
  const [last] = samples.parse(
    await call(url, { method: 'getRecentPerformanceSamples', params: [1] }, signal),
  );
  return Math.ceil((last.samplePeriodSecs * 1_000) / last.numSlots);
};

/** @throws RpcRefused -32005 if the node is behind. */
export const requireHealthy = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<void> => {
  z.literal('ok').parse(await call(url, { method: 'getHealth' }, signal));
};

export const fetchGenesisHash = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<string> => z.string().parse(await call(url, { method: 'getGenesisHash' }, signal));

const epoch = z.looseObject({ absoluteSlot: slot, slotIndex: slot, slotsInEpoch: slot });

/** The head, and the first slots of the current and the next epoch. */
export const fetchEpoch = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<{ head: number; start: number; end: number }> => {
  const info = epoch.parse(
    await call(url, { method: 'getEpochInfo', params: [{ commitment: 'confirmed' }] }, signal),
  );
  const start = info.absoluteSlot - info.slotIndex;
  return { head: info.absoluteSlot, start, end: start + info.slotsInEpoch };
};

const schedule = z.record(z.string(), z.array(slot).max(500_000)).nullable();

/**
 * This identity's leader slots in the epoch that begins at `start`; null if that epoch is not
 * scheduled yet.
 */
export const fetchLeaderSlots = async (
  call: RpcCall,
  query: { url: string; identity: string; start: number },
  signal: AbortSignal,
): Promise<number[] | null> => {
  const params = [query.start, { commitment: 'confirmed', identity: query.identity }];
  const leaders = schedule.parse(
    await call(query.url, { method: 'getLeaderSchedule', params }, signal).catch(
      onRpcError(noLeaderSlots, {}),
    ),
  );
  return leaders === null
    ? null
    : (leaders[query.identity] ?? []).map((index) => query.start + index);
};

const balance = z.looseObject({ value: z.number().min(0) });

export const fetchBalance = async (
  call: RpcCall,
  query: { url: string; account: string },
  signal: AbortSignal,
): Promise<number> =>
  balance.parse(
    await call(
      query.url,
      { method: 'getBalance', params: [query.account, { commitment: 'confirmed' }] },
      signal,
    ),
  ).value;

/** Stake can exceed JavaScript's safe integers, so it is never compared exactly. */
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
  /** True if it is one of this epoch's vote accounts. */
  readonly admitted: boolean;
  readonly delinquent: boolean;
  /** The total credits that it has ever earned. */
  readonly credits: number;
}

/** Returns null if the cluster has no such vote account. */
export const fetchVoteAccount = async (
  call: RpcCall,
  query: { url: string; vote: string },
  signal: AbortSignal,
): Promise<VoteAccount | null> => {
  const params = [
    { commitment: 'confirmed', votePubkey: query.vote, keepUnstakedDelinquents: true },
  ];
  const { current, delinquent } = accounts.parse(
    await call(query.url, { method: 'getVoteAccounts', params }, signal),
  );
  const matches = [...current, ...delinquent].filter(({ votePubkey }) => votePubkey === query.vote);
  if (matches.length > 1) throw new Error(`${query.vote} is named ${matches.length} times`);
  const [entry] = matches;
  if (entry === undefined) return null;
  return {
    lastVote: entry.lastVote,
    node: entry.nodePubkey,
    staked: entry.activatedStake > 0,
    admitted: entry.epochVoteAccount,
    delinquent: current.every(({ votePubkey }) => votePubkey !== query.vote),
    credits: entry.epochCredits.findLast(([epoch]) => Number.isSafeInteger(epoch))?.[1] ?? 0,
  };
};

/** The vote account's share of all active stake. The response lists the whole cluster. */
export const fetchStakeShare = async (
  call: RpcCall,
  query: { url: string; vote: string },
  signal: AbortSignal,
): Promise<number> => {
  const params = [{ commitment: 'confirmed' }];
  const { current, delinquent } = accounts.parse(
    await call(query.url, { method: 'getVoteAccounts', params }, signal),
  );
  const all = [...current, ...delinquent];
  const own = all.find(({ votePubkey }) => votePubkey === query.vote)?.activatedStake ?? 0;
  return own / all.reduce((sum, { activatedStake }) => sum + activatedStake, 0);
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
export const fetchVoteAuthorities = async (
  call: RpcCall,
  { url, vote }: { url: string; vote: string },
  signal: AbortSignal,
): Promise<{ node: string; voters: string[] }> => {
  const params = [vote, { commitment: 'confirmed', encoding: 'jsonParsed' }];
  const reply = parsedAccount.parse(await call(url, { method: 'getAccountInfo', params }, signal));
  const { nodePubkey, authorizedVoters } = reply.value.data.parsed.info;
  return { node: nodePubkey, voters: authorizedVoters.map((entry) => entry.authorizedVoter) };
};
