import * as z from 'zod';
import { joinUrl, parseJsonResponse } from '../../shared/rpc/http.ts';
import { fetchJson, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { parseCommit, type Commit } from '../protocol/commit.ts';
import { digits, rpcReply, syncInfo, timeMs } from '../protocol/reply.ts';

/** Reads CometBFT's RPC at a vantage. All validators of a chain share each response in a round. */

/** Behind a load balancer, a request may reach a node that lacks the height and returns 500. */
const maxAttempts = 5;
const maxValidatorPages = 10;

const fetchWithRetry = async (
  { url, signal, request }: Endpoint,
  path: string,
): Promise<unknown> => {
  for (let attempt = 1; ; attempt += 1) {
    const reply = await request(joinUrl(url, path), {}, signal);
    if (reply.status !== 500 || !/height=/i.test(path) || attempt === maxAttempts) {
      return parseJsonResponse(reply);
    }
  }
};

/** Fetches and parses once per vantage and round. */
export const fetchCached = <T>(
  endpoint: Endpoint,
  path: string,
  read: (value: unknown) => T,
): Promise<T> => endpoint.cache.once(path, async () => read(await fetchWithRetry(endpoint, path)));

const statusReply = rpcReply({
  sync_info: syncInfo.extend({ latest_block_time: timeMs, earliest_block_height: digits.catch(1) }),
  node_info: z.object({ network: z.string() }),
});

export interface Status {
  readonly chainId: string;
  readonly isCatchingUp: boolean;
  readonly head: number;
  readonly headTimeMs: number | null;
  /** The oldest block that the node has kept. */
  readonly earliest: number;
}

/** @throws ZodError if the response has another shape. */
export const parseStatus = (value: unknown): Status => {
  const { sync_info: sync, node_info: node } = statusReply.parse(value);
  return {
    chainId: node.network,
    isCatchingUp: sync.catching_up,
    head: sync.latest_block_height,
    headTimeMs: sync.latest_block_time,
    earliest: sync.earliest_block_height,
  };
};

/** @throws Error unless the vantage follows this chain. */
export const readStatus = async (endpoint: Endpoint, chainId: string): Promise<Status> => {
  const status = await fetchCached(endpoint, '/status', parseStatus);
  if (status.chainId !== chainId) throw new Error(`it is on chain ${status.chainId}`);
  if (status.isCatchingUp) throw new Error('it is catching up');
  return status;
};

export const readCommit = (endpoint: Endpoint, height: number): Promise<Commit> =>
  fetchCached(endpoint, `/commit?height=${height}`, (value) => parseCommit(value, height));

/** For a commit that may not be canonical yet. Only a canonical one is shared with `readCommit`. */
export const peekCommit = (endpoint: Endpoint, height: number): Promise<Commit> =>
  endpoint.cache.once(`peek ${height}`, async () => {
    const path = `/commit?height=${height}`;
    const commit = parseCommit(await fetchJson(endpoint, path), height);
    return commit.isCanonical ? endpoint.cache.once(path, async () => commit) : commit;
  });

/** Oldest first, and one at a time, so that a public endpoint sees no burst. */
export const readCommits = (
  endpoint: Endpoint,
  from: number,
  to: number,
): Promise<readonly Commit[]> =>
  endpoint.cache.once(`commits ${from} ${to}`, async () => {
    const commits: Commit[] = [];
    for (let height = from; height <= to; height += 1) {
      commits.push(await readCommit(endpoint, height));
    }
    return commits;
  });

const member = z.object({
  address: z.string(),
  voting_power: z.coerce.number().optional(),
  proposer_priority: z.coerce.number().optional().catch(undefined),
  pub_key: z.object({ type: z.string(), value: z.string() }).optional().catch(undefined),
});
export type SetMember = z.infer<typeof member>;
const validatorsReply = rpcReply({ validators: z.array(member).max(100), total: digits });

const readSetPage = (
  endpoint: Endpoint,
  height: number,
  page: number,
): Promise<{ members: ReadonlyMap<string, SetMember>; count: number; total: number }> =>
  fetchCached(endpoint, `/validators?height=${height}&page=${page}&per_page=100`, (value) => {
    const { validators, total } = validatorsReply.parse(value);
    const members = new Map(validators.map((entry) => [entry.address, entry]));
    return { members, count: validators.length, total };
  });

/** The validator's entry in the consensus set at this height, or null if it has none. */
export const findSetMember = async (
  endpoint: Endpoint,
  height: number,
  address: string,
): Promise<SetMember | null> => {
  for (let page = 1, listed = 0; page <= maxValidatorPages; page += 1) {
    const { members, count, total } = await readSetPage(endpoint, height, page);
    const found = members.get(address);
    if (found) return found;
    listed += count;
    if (listed >= total || count === 0) return null;
  }
  return null;
};

/** The consensus set at this height, the largest validators first. */
export const readSet = async (endpoint: Endpoint, height: number): Promise<SetMember[]> => {
  const set: SetMember[] = [];
  for (let page = 1; page <= maxValidatorPages; page += 1) {
    const { members, count, total } = await readSetPage(endpoint, height, page);
    set.push(...members.values());
    if (set.length >= total || count === 0) break;
  }
  return set;
};

/** The validator's part of the voting power at the head, from 0 to 1. */
export const readPowerShare = async (
  endpoint: Endpoint,
  { chainId, address }: { readonly chainId: string; readonly address: string },
): Promise<number> => {
  const { head } = await readStatus(endpoint, chainId);
  const set = await readSet(endpoint, head);
  const totalPower = set.reduce((sum, { voting_power: power = 0 }) => sum + power, 0);
  if (totalPower === 0) throw new Error('it shows no voting power');
  return (set.find((entry) => entry.address === address)?.voting_power ?? 0) / totalPower;
};

/** A commit may lack a vote that came late, so one absence does not show that a validator is down. */
const offlineBlocks = 5;

/** The part of the voting power of the other validators that have signed no recent block. */
export const readOfflineShare: typeof readPowerShare = async (endpoint, { chainId, address }) => {
  const { head, earliest } = await readStatus(endpoint, chainId);
  const set = await readSet(endpoint, head);
  const commits = await readCommits(endpoint, Math.max(earliest, head - offlineBlocks), head - 1);
  const sumPower = (members: readonly SetMember[]): number =>
    members.reduce((sum, { voting_power: power = 0 }) => sum + power, 0);
  const others = set.filter((entry) => entry.address !== address);
  const offline = others.filter(
    (entry) => !commits.some(({ signers }) => signers.has(entry.address)),
  );
  const share = sumPower(offline) / sumPower(set);
  // No block is committed without two thirds of the power.
  if (!(share < 1 / 3)) throw new Error('its commits do not fit its validator set');
  return share;
};
