import * as z from 'zod';
import type { MonitoredConfig } from '../core/config/config.ts';
import { rpcReply } from './cometbft/reply.ts';
import { beacon } from './ethereum/beacon.ts';
import { getJson } from './http.ts';
import { fetchStatus } from './near/node-rpc.ts';
import { fetchBlockHash } from './polkadot/node-rpc.ts';
import { createEndpoint } from './round-cache.ts';
import { callRpc } from './rpc.ts';
import { fetchGenesisHash } from './solana/node-rpc.ts';

/** Checks that an endpoint serves the network named in a configuration. */

interface NetworkId {
  /** The field of `chain` that names the network. */
  readonly field: string;
  readonly read: (url: string, signal: AbortSignal) => Promise<string>;
}

const cometbftStatus = rpcReply({ node_info: z.object({ network: z.string() }) });

const networkIds: Readonly<Record<string, NetworkId>> = {
  cometbft: {
    field: 'chainId',
    read: async (url, signal) =>
      cometbftStatus.parse(await getJson(url, '/status', signal)).node_info.network,
  },
  ethereum: {
    field: 'genesisValidatorsRoot',
    read: (url, signal) => beacon.genesisRoot(createEndpoint(url, signal)),
  },
  near: {
    field: 'chainId',
    read: async (url, signal) => (await fetchStatus(callRpc, url, signal)).chain_id,
  },
  polkadot: {
    field: 'genesisHash',
    read: (url, signal) => fetchBlockHash(callRpc, { url, height: 0 }, signal),
  },
  solana: { field: 'genesisHash', read: (url, signal) => fetchGenesisHash(callRpc, url, signal) },
};

export interface NetworkMismatch {
  readonly vantage: string;
  readonly field: string;
  readonly found: string;
}

/** The first vantage that reports another network. One that does not respond is no mismatch. */
export const findNetworkMismatch = async (
  { chain, vantages }: MonitoredConfig,
  signal: AbortSignal,
): Promise<NetworkMismatch | undefined> => {
  const id = networkIds[chain.kind];
  if (id === undefined) return undefined;
  const { field, read } = id;
  const results = await Promise.allSettled(
    vantages.map(async ({ name, url }) => ({
      vantage: name,
      field,
      found: await read(url, signal),
    })),
  );
  return results
    .filter((result) => result.status === 'fulfilled')
    .find(({ value }) => value.found !== chain[field])?.value;
};
