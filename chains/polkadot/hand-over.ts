import type { HandOverRules } from '../hand-over.ts';
import { callRpc } from '../rpc.ts';
import { parseNode } from './config.ts';
import { inspectLayout, isNode } from './layout.ts';
import { fetchHeader, fetchHealth } from './node-rpc.ts';

export const polkadotHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { rpc } = parseNode(chain);
    const { isSyncing } = await fetchHealth(callRpc, rpc, signal);
    const { number: height } = await fetchHeader(callRpc, { url: rpc }, signal);
    return { synced: !isSyncing, height };
  },
  inspectLayout,
  isClient: isNode,
  keepsOwnKeys: ({ chain }) => parseNode(chain).mode === 'distinct-keys',
  safeStart: 'finality is 10 blocks past the present head',
};
