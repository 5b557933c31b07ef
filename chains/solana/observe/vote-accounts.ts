import * as z from 'zod';
import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { HttpLimits } from '../../shared/rpc/http.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { createRpc, type RpcCall } from '../../shared/rpc/rpc.ts';
import { joinBatch } from './batch.ts';
import { fetchCertifiedConsensus, type SolanaConsensus } from '../protocol/node-rpc.ts';

/** Reads `getVoteAccounts`, for one account or for the whole cluster. */

/** For responses that cover the whole cluster. Mainnet's vote accounts take about 400 KB. */
export const largeResponse: HttpLimits = { requestMs: durationMs(10_000), maxBytes: 8_000_000 };
/** More validators than this in one round share the cluster's list. */
const maxSingleQueries = 8;

const slot = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
const amount = z.number().min(0);

/** Stake can exceed JavaScript's safe integers, so it is never compared exactly. */
const account = z.object({
  votePubkey: z.string(),
  nodePubkey: z.string(),
  activatedStake: amount,
  epochVoteAccount: z.boolean().prefault(true),
  lastVote: slot,
  rootSlot: slot.prefault(0),
  /** An entry of 2^64 - 1 marks the migration to Alpenglow. */
  epochCredits: z.array(z.tuple([amount, amount, amount])).max(100),
});
const response = z.object({
  current: z.array(account).max(20_000),
  delinquent: z.array(account).max(20_000),
});

export interface VoteAccount {
  readonly address: string;
  readonly lastVote: number;
  readonly rootSlot: number;
  readonly node: string;
  /** In lamports. */
  readonly stake: number;
  /** True if it is one of this epoch's vote accounts. */
  readonly admitted: boolean;
  readonly delinquent: boolean;
  /** The total credits that it has ever earned. */
  readonly credits: number;
  /** For its last epochs: the epoch, and the total credits at its end and at its start. */
  readonly epochCredits: readonly (readonly [number, number, number])[];
}

const fetchList = async (
  call: RpcCall,
  { url, signal }: Endpoint,
  filter: object,
): Promise<VoteAccount[]> => {
  const params = [{ commitment: 'confirmed', ...filter }];
  const { current, delinquent } = response.parse(
    await call(url, { method: 'getVoteAccounts', params }, signal),
  );
  return [...current, ...delinquent].map((entry, index) => ({
    address: entry.votePubkey,
    lastVote: entry.lastVote,
    rootSlot: entry.rootSlot,
    node: entry.nodePubkey,
    stake: entry.activatedStake,
    admitted: entry.epochVoteAccount,
    delinquent: index >= current.length,
    credits: entry.epochCredits.findLast(([epoch]) => Number.isSafeInteger(epoch))?.[1] ?? 0,
    epochCredits: entry.epochCredits,
  }));
};

const findAccount = (accounts: readonly VoteAccount[], vote: string): VoteAccount | null => {
  const matches = accounts.filter(({ address }) => address === vote);
  if (matches.length > 1) throw new Error(`${vote} is listed ${matches.length} times`);
  return matches[0] ?? null;
};

/** Returns null if the cluster has no such vote account. */
export const fetchVoteAccount = async (
  endpoint: Endpoint,
  vote: string,
): Promise<VoteAccount | null> => {
  const filter = { votePubkey: vote, keepUnstakedDelinquents: true };
  return findAccount(await fetchList(cachedRpc(endpoint), endpoint, filter), vote);
};

/**
 * Every vote account that votes or has stake.
 * @param limits the probes leave this out, because a verdict cannot wait as long as duty health.
 */
export const fetchVoteAccounts = (
  endpoint: Endpoint,
  limits?: HttpLimits,
): Promise<VoteAccount[]> =>
  endpoint.cache.once(`vote accounts within ${limits?.requestMs}`, () =>
    fetchList(createRpc(endpoint.request, limits), endpoint, {}),
  );

/** A tower's root is below its votes, whereas Alpenglow can root the slot of the last vote. */
export const showsAlpenglow = ({ lastVote, rootSlot }: VoteAccount): boolean =>
  lastVote > 0 && rootSlot >= lastVote;

/** A vantage without `--full-rpc-api` serves no certificate, under either consensus. */
export const detectConsensus = (
  endpoint: Endpoint,
  limits?: HttpLimits,
): Promise<SolanaConsensus> =>
  fetchCertifiedConsensus(cachedRpc(endpoint), endpoint.url, endpoint.signal).catch(
    async (error: unknown) => {
      logFailure("Reading Alpenglow's certificate", error);
      const accounts = await fetchVoteAccounts(endpoint, limits);
      return accounts.some(showsAlpenglow) ? 'alpenglow' : 'tower';
    },
  );

/** Call this before reading the head, and the function that it returns afterwards. */
export const queueVoteAccount = async (
  endpoint: Endpoint,
  vote: string,
): Promise<() => Promise<VoteAccount | null>> => {
  const batch = { name: 'vote accounts', keys: [vote], maxKeys: Infinity };
  const loadShared = await joinBatch<readonly VoteAccount[]>(endpoint, batch, async (keys) =>
    keys.length > maxSingleQueries
      ? fetchVoteAccounts(endpoint).catch(logAndReturn('Reading all vote accounts', []))
      : [],
  );
  return async () => findAccount(await loadShared(), vote) ?? fetchVoteAccount(endpoint, vote);
};

export const sumStake = (accounts: readonly VoteAccount[]): number =>
  accounts.reduce((sum, { stake }) => sum + stake, 0);

/** The vote account's share of all active stake. */
export const fetchStakeShare = async (endpoint: Endpoint, vote: string): Promise<number> => {
  const accounts = await fetchVoteAccounts(endpoint);
  return (findAccount(accounts, vote)?.stake ?? 0) / sumStake(accounts);
};
