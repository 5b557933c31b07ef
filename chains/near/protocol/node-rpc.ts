import * as z from 'zod';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import type { RpcCall } from '../../shared/rpc/rpc.ts';

/** Typed queries to a NEAR RPC. Each throws if the response cannot be parsed. */

const height = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);

const status = z.looseObject({
  chain_id: z.string().max(100),
  sync_info: z.looseObject({ latest_block_height: height, syncing: z.boolean() }),
  validator_account_id: z.string().max(64).nullish(),
  validator_public_key: z.string().max(100).nullish(),
});
export type Status = z.infer<typeof status>;

/** Parses the result of JSON-RPC `status` or of GET /status. */
export const parseStatus = (value: unknown): Status => status.parse(value);

export const fetchStatus = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<Status> => parseStatus(await call(url, { method: 'status', params: [] }, signal));

/** @throws Error if this vantage is on another chain or is syncing. */
export const fetchSyncedStatus = async (endpoint: Endpoint, chainId: string): Promise<Status> => {
  const found = await fetchStatus(cachedRpc(endpoint), endpoint.url, endpoint.signal);
  if (found.chain_id !== chainId) throw new Error(`it is on chain ${found.chain_id}`);
  if (found.sync_info.syncing) throw new Error('it is syncing');
  return found;
};
