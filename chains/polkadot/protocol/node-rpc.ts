import * as z from 'zod';
import type { RpcCall } from '../../shared/rpc/rpc.ts';

/** Typed queries to a Substrate RPC. Each throws if the response cannot be parsed. */

const hash = z.string().regex(/^0x[0-9a-f]{64}$/);
const number = z
  .string()
  .regex(/^0x[0-9a-f]{1,8}$/)
  .transform(Number);
const header = z.looseObject({
  number,
  parentHash: hash,
  digest: z.looseObject({
    logs: z
      .array(
        z
          .string()
          .regex(/^0x([0-9a-f]{2})*$/)
          .max(200_000),
      )
      .max(100),
  }),
});
export type Header = z.infer<typeof header>;
const health = z.looseObject({
  peers: z.number().int().min(0),
  isSyncing: z.boolean(),
  shouldHavePeers: z.boolean(),
});
const roles = z.array(z.string().max(50)).max(20);
const stored = z
  .string()
  .regex(/^0x[0-9a-f]*$/)
  .refine((hex) => hex.length % 2 === 0)
  .nullable();

export const fetchHealth = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<z.infer<typeof health>> =>
  health.parse(await call(url, { method: 'system_health', params: [] }, signal));

/** Roles are `Full`, `Authority` and so on. Older nodes write them in upper case. */
export const isAuthority = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<boolean> =>
  roles
    .parse(await call(url, { method: 'system_nodeRoles', params: [] }, signal))
    .some((role) => role.toLowerCase() === 'authority');

export const fetchBlockHash = async (
  call: RpcCall,
  query: { url: string; height: number },
  signal: AbortSignal,
): Promise<string> =>
  hash.parse(
    await call(query.url, { method: 'chain_getBlockHash', params: [query.height] }, signal),
  );

/** The header of the block with this hash, or of the best block. */
export const fetchHeader = async (
  call: RpcCall,
  query: { url: string; hash?: string },
  signal: AbortSignal,
): Promise<Header> =>
  header.parse(
    await call(
      query.url,
      { method: 'chain_getHeader', params: query.hash === undefined ? [] : [query.hash] },
      signal,
    ),
  );

export const fetchFinalizedHash = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<string> =>
  hash.parse(await call(url, { method: 'chain_getFinalizedHead', params: [] }, signal));

export const fetchFinalizedHeader = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<Header> =>
  fetchHeader(call, { url, hash: await fetchFinalizedHash(call, url, signal) }, signal);

/** Returns null if the key has no value. */
export const fetchStorage = async (
  call: RpcCall,
  query: { url: string; key: string; hash?: string },
  signal: AbortSignal,
): Promise<string | null> =>
  stored.parse(
    await call(
      query.url,
      {
        method: 'state_getStorage',
        params: query.hash === undefined ? [query.key] : [query.key, query.hash],
      },
      signal,
    ),
  );

export const hasSessionKeys = async (
  call: RpcCall,
  query: { url: string; keys: string },
  signal: AbortSignal,
): Promise<boolean> =>
  z
    .boolean()
    .parse(
      await call(query.url, { method: 'author_hasSessionKeys', params: [query.keys] }, signal),
    );
