import * as z from 'zod';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { RpcRefused, type RpcCall } from '../../shared/rpc/rpc.ts';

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

const block = z.looseObject({
  author: z.string(),
  header: z.looseObject({ height }),
  chunks: z
    .array(z.looseObject({ chunk_hash: z.string().max(100), height_included: height }))
    .max(1_000),
});
const chunk = z.looseObject({ author: z.string() });

/**
 * The authors of the block and new chunks at this height. A height may have no block. `whole` is
 * false if an author could not be read.
 */
export const fetchAuthors = async (
  call: RpcCall,
  query: { url: string; height: number },
  signal: AbortSignal,
): Promise<{ authors: string[]; whole: boolean }> => {
  let header: z.infer<typeof block>;
  try {
    header = block.parse(
      await call(query.url, { method: 'block', params: { block_id: query.height } }, signal),
    );
  } catch (error) {
    if (error instanceof RpcRefused) return { authors: [], whole: false };
    throw error;
  }
  if (header.header.height !== query.height) {
    throw new Error(`asked for block ${query.height}, got ${header.header.height}`);
  }
  const newChunks = header.chunks.filter(
    ({ height_included: included }) => included === query.height,
  );
  const chunks = await Promise.all(
    newChunks.map(async ({ chunk_hash: hash }) => {
      try {
        return chunk.parse(
          await call(query.url, { method: 'chunk', params: { chunk_id: hash } }, signal),
        ).author;
      } catch (error) {
        logFailure('Reading a chunk', error);
        return null;
      }
    }),
  );
  return {
    authors: [header.author, ...chunks.filter((author) => author !== null)],
    whole: !chunks.includes(null),
  };
};
