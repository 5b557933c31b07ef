import type { Distress } from '../../../core/guard/distress.ts';
import type { NodeDeps } from '../../shared/node/node.ts';
import type { RpcCall } from '../../shared/rpc/rpc.ts';
import type { PolkadotNode } from '../config.ts';
import { fetchHeader, fetchHealth, isAuthority } from '../protocol/node-rpc.ts';

/** What the drivers of both modes ask their node. */

export interface PolkadotOptions extends NodeDeps {
  readonly chain: PolkadotNode;
  readonly call?: RpcCall;
}

export const fetchProgress = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<{ synced: boolean; height: number }> => ({
  synced: !(await fetchHealth(call, url, signal)).isSyncing,
  height: (await fetchHeader(call, { url }, signal)).number,
});

/** A node without peers does not know that it is behind. */
export const followsChain = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<boolean> => {
  const { peers, shouldHavePeers, isSyncing } = await fetchHealth(call, url, signal);
  return !isSyncing && (peers > 0 || !shouldHavePeers);
};

export const checkRole = async (
  call: RpcCall,
  url: string,
  signal: AbortSignal,
): Promise<Distress | null> =>
  (await isAuthority(call, url, signal))
    ? null
    : { code: 'GuardRefused', message: 'the node was not started with --validator' };
