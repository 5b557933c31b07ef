import * as z from 'zod';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { createRpc } from '../../shared/rpc/rpc.ts';
import { fetchVoteAccounts, largeResponse, sumStake, type VoteAccount } from './vote-accounts.ts';

/** What duty health reads about the whole cluster. The validators of a round share each result. */

const count = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);

export const median = (values: readonly number[]): number | undefined =>
  values.toSorted((left, right) => left - right)[Math.floor(values.length / 2)];

export interface ClusterVotes {
  readonly accounts: readonly VoteAccount[];
  readonly stake: number;
  readonly delinquentShare: number;
  /** The last vote of the typical validator that is not delinquent. */
  readonly medianLastVote: number;
}

export const fetchClusterVotes = (endpoint: Endpoint): Promise<ClusterVotes> =>
  endpoint.cache.once('cluster votes', async () => {
    const accounts = (await fetchVoteAccounts(endpoint, largeResponse)).filter(
      ({ stake, admitted }) => stake > 0 && admitted,
    );
    const stake = sumStake(accounts);
    if (stake === 0) throw new Error('it lists no staked vote account');
    const current = accounts.filter(({ delinquent }) => !delinquent);
    return {
      accounts,
      stake,
      delinquentShare: 1 - sumStake(current) / stake,
      medianLastVote: median(current.map(({ lastVote }) => lastVote)) ?? 0,
    };
  });

export interface LeaderTally {
  readonly slots: number;
  readonly blocks: number;
}

/** The epoch so far. */
export interface BlockProduction {
  readonly firstSlot: number;
  readonly lastSlot: number;
  readonly total: LeaderTally;
  readonly byIdentity: ReadonlyMap<string, LeaderTally>;
}

const production = z.object({
  value: z.object({
    byIdentity: z.record(
      z.string(),
      z.tuple([count, count]).refine(([slots, blocks]) => blocks <= slots),
    ),
    range: z.object({ firstSlot: count, lastSlot: count }),
  }),
});

export const fetchBlockProduction = (endpoint: Endpoint): Promise<BlockProduction> =>
  endpoint.cache.once('block production', async () => {
    const query = { method: 'getBlockProduction', params: [{ commitment: 'confirmed' }] };
    const call = createRpc(endpoint.request, largeResponse);
    const { value } = production.parse(await call(endpoint.url, query, endpoint.signal));
    const tallies = Object.entries(value.byIdentity).map(
      ([identity, [slots, blocks]]) => [identity, { slots, blocks }] as const,
    );
    const sum = (field: keyof LeaderTally): number =>
      tallies.reduce((total, [, tally]) => total + tally[field], 0);
    return {
      ...value.range,
      total: { slots: sum('slots'), blocks: sum('blocks') },
      byIdentity: new Map(tallies),
    };
  });

/** The limit of `getMultipleAccounts`. */
export const maxAccountsPerQuery = 100;

const accountList = z.object({
  context: z.object({ slot: count }),
  value: z
    .array(z.object({ lamports: z.number().min(0), data: z.unknown() }).nullable())
    .max(maxAccountsPerQuery),
});

export interface AccountStates {
  readonly slot: number;
  /** Null for an account that does not exist, which is the same as one without lamports. */
  readonly byAddress: ReadonlyMap<string, { lamports: number; data?: unknown } | null>;
}

export const fetchAccounts = async (
  endpoint: Endpoint,
  addresses: readonly string[],
  encoding: 'base64' | 'jsonParsed',
): Promise<AccountStates> => {
  const params = [addresses, { commitment: 'confirmed', encoding }];
  const call = createRpc(endpoint.request, largeResponse);
  const { context, value } = accountList.parse(
    await call(endpoint.url, { method: 'getMultipleAccounts', params }, endpoint.signal),
  );
  if (value.length !== addresses.length) {
    throw new Error(`it returned ${value.length} accounts for ${addresses.length} addresses`);
  }
  return {
    slot: context.slot,
    byAddress: new Map(addresses.map((address, index) => [address, value[index] ?? null])),
  };
};
