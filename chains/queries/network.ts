import * as z from 'zod';
import type { MonitoredConfig, Vantage } from '../../core/config/config.ts';
import { rpcReply } from '../cometbft/protocol/reply.ts';
import { beacon } from '../ethereum/protocol/beacon.ts';
import { fetchStatus } from '../near/protocol/node-rpc.ts';
import { fetchBlockHash } from '../polkadot/protocol/node-rpc.ts';
import { cachedRpc, fetchJson, type Endpoint } from '../shared/rpc/round-cache.ts';
import { fetchGenesisHash } from '../solana/protocol/node-rpc.ts';

/** Checks that an endpoint serves the network named in a configuration. */

interface NetworkId {
  /** The field of `chain` that names the network. */
  readonly field: string;
  readonly read: (endpoint: Endpoint) => Promise<string>;
}

const cometbftStatus = rpcReply({ node_info: z.object({ network: z.string() }) });

const networkIds: Readonly<Record<string, NetworkId>> = {
  cometbft: {
    field: 'chainId',
    read: async (endpoint) =>
      cometbftStatus.parse(await fetchJson(endpoint, '/status')).node_info.network,
  },
  ethereum: {
    field: 'genesisValidatorsRoot',
    read: (endpoint) => beacon.genesisRoot(endpoint),
  },
  near: {
    field: 'chainId',
    read: async (endpoint) =>
      (await fetchStatus(cachedRpc(endpoint), endpoint.url, endpoint.signal)).chain_id,
  },
  polkadot: {
    field: 'genesisHash',
    read: (endpoint) =>
      fetchBlockHash(cachedRpc(endpoint), { url: endpoint.url, height: 0 }, endpoint.signal),
  },
  solana: {
    field: 'genesisHash',
    read: (endpoint) => fetchGenesisHash(cachedRpc(endpoint), endpoint.url, endpoint.signal),
  },
};

export interface NetworkMismatch {
  readonly vantage: string;
  readonly field: string;
  readonly found: string;
}

/** The first vantage that reports another network. One that does not respond is no mismatch. */
export const findNetworkMismatch = async (
  { chain, vantages }: Pick<MonitoredConfig, 'chain' | 'vantages'>,
  open: (vantage: Vantage) => Endpoint,
): Promise<NetworkMismatch | undefined> => {
  const id = networkIds[chain.kind];
  if (id === undefined) return undefined;
  const { field, read } = id;
  const results = await Promise.allSettled(
    vantages.map(async (vantage) => ({
      vantage: vantage.name,
      field,
      found: await read(open(vantage)),
    })),
  );
  return results
    .filter((result) => result.status === 'fulfilled')
    .find(({ value }) => value.found !== chain[field])?.value;
};
