import * as z from 'zod';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { RpcRefused, type RpcCall } from '../../shared/rpc/rpc.ts';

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
  <const T>(code: number, value: T) =>
  (error: unknown): T => {
    if (error instanceof RpcRefused && error.code === code) return value;
    throw error;
  };

export type SolanaConsensus = 'tower' | 'alpenglow';

/** A cluster has this certificate once it has migrated to Alpenglow. */
export const fetchCertifiedConsensus = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<SolanaConsensus> => {
  const certificate = await call(url, { method: 'getAgGenesisCert' }, signal);
  return z.object({}).nullable().parse(certificate) === null ? 'tower' : 'alpenglow';
};

/** For a node with `--full-rpc-api`, which lacks the method only if it predates Alpenglow. */
export const fetchConsensus = (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<SolanaConsensus> =>
  fetchCertifiedConsensus(call, url, signal).catch(onRpcError(noSuchMethod, 'tower'));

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

/** @throws Error if this vantage is on another cluster, or behind. */
export const requireCluster = async (endpoint: Endpoint, genesisHash: string): Promise<void> => {
  const { url, signal } = endpoint;
  const genesis = await fetchGenesisHash(cachedRpc(endpoint), url, signal);
  if (genesis !== genesisHash) throw new Error(`it is on the cluster ${genesis.slice(0, 44)}`);
  await requireHealthy(cachedRpc(endpoint), url, signal);
};

const epoch = z.looseObject({
  epoch: slot,
  absoluteSlot: slot,
  blockHeight: slot,
  slotIndex: slot,
  slotsInEpoch: slot,
});

export interface Epoch {
  readonly number: number;
  readonly head: number;
  /** The number of blocks up to the head. A skipped slot has none. */
  readonly blockHeight: number;
  /** The first slots of this epoch and of the next. */
  readonly start: number;
  readonly end: number;
}

export const fetchEpoch = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<Epoch> => {
  const info = epoch.parse(
    await call(url, { method: 'getEpochInfo', params: [{ commitment: 'confirmed' }] }, signal),
  );
  const start = info.absoluteSlot - info.slotIndex;
  const { epoch: number, absoluteSlot: head, blockHeight } = info;
  return { number, head, blockHeight, start, end: start + info.slotsInEpoch };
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
